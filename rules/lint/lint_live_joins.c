// SPDX-License-Identifier: Apache-2.0
// The check many-to-many: a side of an operator has several series where it must have one.
//
// The datasource rejects such a query only while the other side has series to match. Where that
// side is filtered, as in (x > 5) * on (a) group_left y, the rule fails exactly when it should
// fire.
#include "base/text/metricsql/node.h"
#include "base/text/metricsql/words.h"
#include "rules/lint/flow.h"
#include "rules/lint/lint_live_internal.h"

static const char *const JOIN_ERRORS[] = {
    "many-to-many matching",
    "found duplicate series",
    "multiple matches for labels",  // Prometheus
    "duplicate time series on the", // VictoriaMetrics
};

struct side {
    const struct mql_binary *join;
    const char *name;
    const struct mql_expr *own, *other;
};

bool live_is_join_error(str error)
{
    for (size_t i = 0; i < ARRAY_LEN(JOIN_ERRORS); i++) {
        if (str_contains(error, str_c(JOIN_ERRORS[i])))
            return true;
    }
    return false;
}

// Returns the by(…) or without(…) that groups series as the join matches them. With with_copied, it
// also groups by the labels that group_left(…) copies, since VictoriaMetrics accepts duplicates
// that differ in those.
static str grouping_text(const struct mql_binary *b, bool with_copied, struct arena *mem)
{
    bool is_on = b->group.kind == MQL_MODIFIER_ON;
    size_t copied = with_copied ? b->join.count : 0;
    struct mql_names names = {0};
    for (size_t i = 0; i < b->group.count; i++) {
        if (is_on || !mql_names_has(b->join.names, copied, b->group.names[i]))
            mql_names_add(&names, mem, b->group.names[i]);
    }
    for (size_t i = 0; is_on && i < copied; i++)
        mql_names_add(&names, mem, b->join.names[i]);
    return live_modifier_text(&(struct mql_modifier){is_on ? MQL_MODIFIER_BY : MQL_MODIFIER_WITHOUT,
                                                     names.items, names.count},
                              mem);
}

static str duplicates_text(const struct side *s, bool with_copied, struct arena *mem)
{
    return arena_printf(mem, "(count %.*s (%.*s) > 1)",
                        STR(grouping_text(s->join, with_copied, mem)), STR(mql_text(s->own, mem)));
}

// Removes thresholds such as `> 90`, which several series may pass at once. `== 1` and `> 0` stay,
// since they often pick one series from a set of states.
static const struct mql_expr *without_limits(const struct mql_expr *e)
{
    struct flow_threshold t;
    while (flow_threshold_of(e, &t) && t.op != MQL_OP_EQ && t.number != 0 && t.number != 1)
        e = t.operand;
    return e;
}

// Looks for duplicate series on one side of a join that do not make the query fail yet. They match
// nothing now because a threshold filters their match out, or the other side has no series yet.
static const struct live_response *query_hidden(struct live_worker *w, const struct side *s)
{
    str duplicates = duplicates_text(s, true, &w->mem);
    const struct live_response *any = LIVE_QUERY(w, "topk(1, %.*s)", STR(duplicates));
    if (!any || any->series_count == 0)
        return NULL;
    str on = live_modifier_text(&s->join->group, &w->mem), other = mql_text(s->other, &w->mem);
    str unfiltered = mql_text(live_without_thresholds(s->other), &w->mem);
    const struct live_response *others = LIVE_QUERY(w, "count(%.*s)", STR(unfiltered));
    if (!others || others->series_count == 0)
        return others ? any : NULL;
    return LIVE_QUERY(w, "topk(1, %.*s and %.*s (%.*s) unless %.*s (%.*s))", STR(duplicates),
                      STR(on), STR(unfiltered), STR(on), STR(other));
}

// Looks for duplicate series that the side's own threshold hides, as in (x > 90) / on (a) y.
static const struct live_response *query_below_limit(struct live_worker *w, const struct side *s)
{
    struct side all = *s;
    all.own = without_limits(s->own);
    if (all.own == s->own || live_is_stopped(w))
        return NULL;
    return LIVE_TRY_QUERY(w, "topk(1, %.*s and %.*s (%.*s))",
                          STR(duplicates_text(&all, true, &w->mem)),
                          STR(live_modifier_text(&s->join->group, &w->mem)),
                          STR(mql_text(live_without_thresholds(s->other), &w->mem)));
}

static void report_side(struct live_worker *w, const struct side *s, const char *effect,
                        enum diagnostic_level severity, const struct live_response *example)
{
    str on = live_modifier_text(&s->join->group, &w->mem);
    bool is_one_to_one = s->join->join.kind == MQL_MODIFIER_NONE;
    str message = arena_printf(&w->mem, "the %s side of %.*s %.*s has %.0f series for %.*s, so %s",
                               s->name, STR(mql_op_text(s->join->op)), STR(on), example->value,
                               STR(example->labels), effect);
    str advice =
        arena_printf(&w->mem, "%saggregate this side: max %.*s (...)",
                     is_one_to_one ? arena_printf(&w->mem, "add group_%s, or ", s->name).p : "",
                     STR(grouping_text(s->join, true, &w->mem)));
    live_report_at(w, LINT_MANY_TO_MANY, severity, s->own, message, advice);
}

// Returns false if the caller must stop: a finding was reported, or the worker is stopped.
static bool check_side(struct live_worker *w, const struct side *s, bool is_failing)
{
    const struct live_response *example =
        is_failing ? LIVE_QUERY(w, "topk(1, %.*s)", STR(duplicates_text(s, false, &w->mem)))
                   : query_hidden(w, s);
    const char *effect =
        is_failing ? "the query fails" : "the query will fail when the other side matches them";
    if (!is_failing && (!example || example->series_count == 0)) {
        example = query_below_limit(w, s);
        effect = "the query will fail when two of them pass the threshold";
    }
    if (!example || example->series_count == 0)
        return !live_is_stopped(w);
    report_side(w, s, effect, is_failing ? DIAGNOSTIC_ERROR : DIAGNOSTIC_WARNING, example);
    return false;
}

static bool has_join_error(const struct live_response *own)
{
    return own->state == RESPONSE_REJECTED && live_is_join_error(own->error);
}

void live_check_join(struct live_worker *w, const struct site *join)
{
    const struct mql_binary *b = &join->expr->binary;
    if (b->op == MQL_OP_AND || b->group.kind == MQL_MODIFIER_NONE)
        return;
    const struct live_response *own = live_fetch_rule(w);
    if (!own || (own->state != RESPONSE_COMPLETE && !has_join_error(own)))
        return;
    bool is_failing = has_join_error(own);
    if (is_failing && w->joins.count > 1) { // find out whether this join is the failing one
        str count = arena_printf(&w->mem, "count(%.*s)", STR(mql_text(join->expr, &w->mem)));
        const struct live_response *part =
            live_fetch(w, &(struct live_request){PURPOSE_DETAIL, .expr = count});
        if (!part)
            return;
        is_failing = has_join_error(part);
    }
    if (b->join.kind != MQL_MODIFIER_GROUP_RIGHT &&
        !check_side(w, &(struct side){b, "right", b->right, b->left}, is_failing))
        return;
    if (b->join.kind != MQL_MODIFIER_GROUP_LEFT)
        check_side(w, &(struct side){b, "left", b->left, b->right}, is_failing);
}

// Reports a join error of the rule's query that live_check_join has not attributed to an operator.
void live_check_join_error(struct live_worker *w, UNUSED const struct site *none)
{
    for (const struct live_note *n = w->rule->notes; n; n = n->next) {
        if (n->finding.check == LINT_MANY_TO_MANY && n->finding.severity == DIAGNOSTIC_ERROR)
            return;
    }
    const struct live_response *own = live_fetch_rule(w);
    if (own && has_join_error(own))
        live_report_at(w, LINT_MANY_TO_MANY, DIAGNOSTIC_ERROR, NULL,
                       arena_printf(&w->mem,
                                    "an operator matches several series with several: %.*s",
                                    STR(own->error)),
                       S("aggregate one side, or match on more labels"));
}
