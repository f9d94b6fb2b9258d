// SPDX-License-Identifier: Apache-2.0
// The checks of a threshold that lies outside the values of its operand: never-true and
// ratio-as-percent.
#include "base/text/metricsql/metricsql.h"
#include "rules/lint/ratio.h"
#include "rules/lint/subject.h"

#define COMPARISONS_MAX 64 // the most thresholds that are checked per rule
// A ratio that is known only by its names may exceed 1, as with an overcommitted quota.
#define NAMED_RATIO_THRESHOLD_MIN 5

// What is known about the values of an expression.
struct values {
    enum {
        VALUES_UNKNOWN,
        VALUES_ONE,
        VALUES_FROM_ONE,
        VALUES_RATIO,
        VALUES_NAMED_RATIO,
    } kind;
    const struct mql_expr *source; // the call or division that decides them
};

struct search {
    const struct subject *subject;
    size_t comparison_count;
    bool has_absent; // the rule calls absent() somewhere
    bool has_or;
};

// ---- values ------------------------------------------------------------------------------------

static struct values values_of(const struct mql_expr *e);

static bool is_ratio(struct values v)
{
    return v.kind == VALUES_RATIO || v.kind == VALUES_NAMED_RATIO;
}

static struct values values_of_binary(const struct mql_expr *e)
{
    const struct mql_binary *b = &e->binary;
    if (b->fill_left || b->fill_right)
        return (struct values){0};
    if (flow_is_threshold(e) || b->op == MQL_OP_AND || b->op == MQL_OP_UNLESS)
        return values_of(b->left);
    if (b->op == MQL_OP_SUB && b->left->kind == MQL_NUMBER && b->left->number.value == 1) {
        struct values rest = values_of(b->right);
        return is_ratio(rest) ? rest : (struct values){0};
    }
    enum ratio ratio = b->op == MQL_OP_DIV ? ratio_of(b->left, b->right) : RATIO_NONE;
    if (ratio == RATIO_NONE)
        return (struct values){0};
    return (struct values){ratio == RATIO_BY_FORM ? VALUES_RATIO : VALUES_NAMED_RATIO, e};
}

static struct values values_of(const struct mql_expr *e)
{
    if (e->kind == MQL_BINARY)
        return values_of_binary(e);
    if (flow_is_one_of(e, "absent absent_over_time present_over_time group"))
        return (struct values){VALUES_ONE, e};
    if (flow_is_one_of(e, "count count_values count_over_time"))
        return (struct values){VALUES_FROM_ONE, e};
    const struct mql_expr *input = flow_input_of(e);
    bool has_more_inputs = // as in max(a, b)
        e->kind == MQL_AGGREGATE && e->call.count > 1 && !flow_is_one_of(e, "topk bottomk");
    if (!input || has_more_inputs)
        return (struct values){0};
    if (e->kind == MQL_ROLLUP ||
        flow_is_one_of(e, "min max avg topk bottomk min_over_time max_over_time avg_over_time "
                          "last_over_time label_replace label_join"))
        return values_of(input);
    struct values v =
        flow_is_one_of(e, "sum sum_over_time") ? values_of(input) : (struct values){0};
    return v.kind == VALUES_ONE || v.kind == VALUES_FROM_ONE
               ? (struct values){VALUES_FROM_ONE, v.source}
               : (struct values){0};
}

// ---- never-true --------------------------------------------------------------------------------

static bool can_hold(const struct flow_threshold *t, struct values v)
{
    bool can_exceed_one = v.kind == VALUES_FROM_ONE;
    if (t->op == MQL_OP_LT)
        return t->number > 1;
    if (t->op == MQL_OP_LE)
        return t->number >= 1;
    if (t->op == MQL_OP_EQ)
        return can_exceed_one ? t->number >= 1 : t->number == 1;
    if (t->op == MQL_OP_NE)
        return can_exceed_one || t->number != 1;
    return can_exceed_one || (t->op == MQL_OP_GT ? t->number < 1 : t->number <= 1);
}

static void report_never_true(const struct subject *s, const struct mql_expr *e, struct values v)
{
    bool is_absent = flow_is_absent(v.source);
    const char *values = flow_is_one_of(v.source, "count count_values count_over_time")
                             ? "nothing instead of 0 if there are no series"
                             : "either 1 or nothing";
    subject_warn_at(
        s, LINT_NEVER_TRUE, e,
        arena_printf(s->mem, "the comparison is never true: %.*s() returns %s",
                     STR(v.source->call.func->name), values),
        is_absent ? S("remove the comparison to alert when there are no series")
                  : S("use absent(...), or \"expected unless present\" to alert for each group"));
}

// ---- ratio-as-percent --------------------------------------------------------------------------

static void check_ratio(const struct subject *s, const struct mql_expr *e,
                        const struct flow_threshold *t, struct values v)
{
    bool is_beyond = v.kind == VALUES_NAMED_RATIO
                         ? t->number >= NAMED_RATIO_THRESHOLD_MIN
                         : t->number > 1 || (t->number == 1 && t->op == MQL_OP_GT);
    if (!is_beyond || t->number > 100 || t->op == MQL_OP_NE)
        return;
    bool is_always = t->op == MQL_OP_LT || t->op == MQL_OP_LE;
    subject_warn_at(
        s, LINT_RATIO_AS_PERCENT, e,
        arena_printf(s->mem, "a ratio from 0 to 1 is compared with %g, which is %s true", t->number,
                     is_always ? "always" : "never"),
        arena_printf(s->mem, "compare with %g, or multiply the ratio by 100", t->number / 100));
}

// ---- the checks --------------------------------------------------------------------------------

static void note_node(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    struct search *search = owner;
    search->has_absent |= e && flow_is_absent(e);
    search->has_or |= e && e->kind == MQL_BINARY && e->binary.op == MQL_OP_OR;
}

static void check_node(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    struct search *search = owner;
    struct flow_threshold t;
    if (!e || !flow_threshold_of(e, &t) || search->comparison_count++ >= COMPARISONS_MAX)
        return;
    struct values v = values_of(t.operand);
    if (is_ratio(v)) {
        check_ratio(search->subject, e, &t, v);
    } else if (v.kind != VALUES_UNKNOWN && !can_hold(&t, v)) {
        // `count(a) == 0 or absent(a)` works as intended.
        bool is_covered = search->has_or && search->has_absent && !flow_is_absent(v.source);
        if (!is_covered)
            report_never_true(search->subject, e, v);
    }
}

void lint_comparisons(const struct subject *s)
{
    struct search search = {.subject = s};
    mql_visit(s->expr, note_node, &search);
    mql_visit(s->expr, check_node, &search);
}
