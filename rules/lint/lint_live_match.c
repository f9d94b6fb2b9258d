// SPDX-License-Identifier: Apache-2.0
// The check no-match: both sides of an operator have series, but none with the same labels.
//
// Sides that do not match now are the normal state of an alert. The check therefore widens them to
// all series that they could have in an outage, and reports only if those do not match either.
#include "base/text/metricsql/node.h"
#include "base/text/metricsql/words.h"
#include "base/text/unicode.h"
#include "rules/lint/flow.h"
#include "rules/lint/lint_live_internal.h"

#define LABELS_MAX 16 // the most labels of one operator that are tested individually

struct side {
    const struct mql_expr *expr; // widened
    str text;
    struct mql_filters example; // the labels of one of its series
};

struct suspect {
    struct live_worker *w;
    const struct mql_expr *operation;
    struct side left, right;
};

// ---- queries -----------------------------------------------------------------------------------

// Returns false unless the sides are known to have no match.
static bool lacks_match(struct live_worker *w, str left, const struct mql_modifier *by, str right)
{
    str modifier = by->kind == MQL_MODIFIER_NONE ? S("") : live_modifier_text(by, &w->mem);
    const struct live_response *r =
        LIVE_TRY_QUERY(w, "count((%.*s) and %.*s (%.*s))", STR(left), STR(modifier), STR(right));
    return r && r->series_count == 0;
}

// Returns false if the side has no series, or the response is missing.
static bool read_side(struct live_worker *w, const struct mql_expr *e, struct side *ret)
{
    ret->expr = live_widen(e, &w->mem);
    ret->text = mql_text(ret->expr, &w->mem);
    const struct live_response *r = LIVE_TRY_QUERY(w, "topk(1, %.*s)", STR(ret->text));
    const struct mql_expr *labels =
        r && r->series_count ? mql_parse(r->labels, &w->mem, NULL) : NULL;
    if (!labels || labels->kind != MQL_SELECTOR)
        return false;
    if (labels->selector.count)
        ret->example = labels->selector.alternatives[0];
    return true;
}

// Lists the label's values in the side's first selector for the last week. Returns NULL if the
// response is missing.
static const struct live_response *list_values(struct live_worker *w, const struct side *side,
                                               str label)
{
    struct sites selectors, joins;
    live_find_sites(side->expr, w->rule->group->interval, &w->mem, &selectors, &joins);
    if (selectors.count == 0)
        return NULL;
    str selector = live_selector_text(selectors.items->expr, &w->mem);
    return live_fetch(w, &(struct live_request){PURPOSE_OPTIONAL, QUERY_LABEL_VALUES,
                                                .expr = selector, .label = label});
}

// Series that exist only during an outage may have had a match earlier.
static bool had_common_value(const struct suspect *s, str label)
{
    const struct live_response *left = list_values(s->w, &s->left, label);
    const struct live_response *right = left ? list_values(s->w, &s->right, label) : NULL;
    if (!right || left->name_count == 0)
        return false;
    str *sorted = arena_copy(&s->w->mem, left->names, left->name_count);
    qsort(sorted, left->name_count, sizeof(*sorted), str_cmp_items);
    for (size_t i = 0; i < right->name_count; i++) {
        if (bsearch(&right->names[i], sorted, left->name_count, sizeof(*sorted), str_cmp_items))
            return true;
    }
    return false;
}

// ---- the label that differs --------------------------------------------------------------------

static str value_of(const struct side *side, str label)
{
    for (size_t i = 0; i < side->example.count; i++) {
        if (str_eq(side->example.items[i].label, label))
            return side->example.items[i].value;
    }
    return S("");
}

static bool has_labels(const struct side *side)
{
    return side->example.count > (value_of(side, METRIC_NAME_LABEL).n ? 1 : 0);
}

static bool is_matched_by(const struct mql_modifier *m, str label)
{
    return !str_eq(label, METRIC_NAME_LABEL) &&
           mql_names_has(m->names, m->count, label) == (m->kind == MQL_MODIFIER_ON);
}

// Returns a label of the side's example for which the sides have no common value, or nothing.
static str find_label(const struct suspect *s, const struct side *side)
{
    for (size_t i = 0; i < MIN(side->example.count, (size_t)LABELS_MAX); i++) {
        str label = side->example.items[i].label;
        if (live_is_stopped(s->w) || !is_matched_by(&s->operation->binary.group, label) ||
            str_eq(value_of(&s->left, label), value_of(&s->right, label)))
            continue;
        struct mql_modifier on = {MQL_MODIFIER_ON, &label, 1};
        if (lacks_match(s->w, s->left.text, &on, s->right.text))
            return label;
    }
    return S("");
}

// ---- the check ---------------------------------------------------------------------------------

static str explain(const struct suspect *s, str label)
{
    struct buf text = {.mem = &s->w->mem};
    str left = value_of(&s->left, label), right = value_of(&s->right, label);
    if (left.n && right.n) {
        buf_printf(&text, "label \"%.*s\" has values such as ", STR(label));
        buf_put_quoted(&text, left);
        buf_put(&text, S(" on the left and "));
        buf_put_quoted(&text, right);
        buf_put(&text, S(" on the right"));
    } else {
        buf_printf(&text, "only the %s side has label \"%.*s\"", left.n ? "left" : "right",
                   STR(label));
    }
    return buf_str(&text);
}

static str advise(const struct suspect *s, str label)
{
    const struct mql_binary *b = &s->operation->binary;
    bool is_left = value_of(&s->left, label).n, is_right = value_of(&s->right, label).n;
    if (b->group.kind == MQL_MODIFIER_ON)
        return S("match on another label, or give both sides the same one with label_replace()");
    if (is_left == is_right || b->op == MQL_OP_AND || b->join.kind != MQL_MODIFIER_NONE)
        return S("name the labels to match with on(...) or ignoring(...)");
    return arena_printf(&s->w->mem, "aggregate that side, or add ignoring(%.*s) group_%s",
                        STR(label), is_left ? "left" : "right");
}

static bool is_reported_offline(const struct mql_expr *operation)
{
    defer(arena_done) struct arena mem = {0};
    struct flow flow = {.mem = &mem};
    flow_follow(&flow, operation);
    return flow.mismatch_count > 0;
}

void live_check_match(struct live_worker *w, const struct site *join)
{
    const struct mql_binary *b = &join->expr->binary;
    struct suspect s = {.w = w, .operation = join->expr};
    if (join->role != SITE_REQUIRED || b->fill_left || b->fill_right)
        return;
    const struct live_response *own = live_fetch_rule(w);
    if (!own || own->state != RESPONSE_COMPLETE || own->series_count ||
        is_reported_offline(join->expr))
        return;
    // The sides as written are cheaper to query than the widened ones, and mostly match.
    if (!lacks_match(w, mql_text(live_without_thresholds(b->left), &w->mem), &b->group,
                     mql_text(live_without_thresholds(b->right), &w->mem)) ||
        !read_side(w, b->left, &s.left) || !read_side(w, b->right, &s.right))
        return;
    // In VictoriaMetrics, a series without labels matches every series.
    bool has_scalar = b->op != MQL_OP_AND && b->group.kind == MQL_MODIFIER_NONE &&
                      !(has_labels(&s.left) && has_labels(&s.right));
    if (has_scalar || !lacks_match(w, s.left.text, &b->group, s.right.text))
        return;
    str label = find_label(&s, &s.left);
    label = label.n ? label : find_label(&s, &s.right);
    bool differs_in_value = value_of(&s.left, label).n && value_of(&s.right, label).n;
    if (label.n && !(differs_in_value && had_common_value(&s, label)) && !live_is_stopped(w))
        live_report_at(w, LINT_NO_MATCH, DIAGNOSTIC_WARNING, join->expr,
                       arena_printf(&w->mem,
                                    "both sides of \"%.*s\" have series, but none match: %.*s",
                                    STR(mql_op_text(b->op)), STR(explain(&s, label))),
                       advise(&s, label));
}
