// SPDX-License-Identifier: Apache-2.0
// The check always-true: a condition that returns its series whether or not it holds. An alert
// fires for each series of its result, also for one with the value 0.
#include "base/model/name_words.h"
#include "base/text/metricsql/words.h"
#include "rules/lint/subject.h"

#define IGNORING_VALUES "count group absent count_over_time present_over_time absent_over_time"
// These return a series whatever the values of their input are.
#define PASSING_VALUES                                                                             \
    "sum min max avg sum_over_time min_over_time max_over_time avg_over_time last_over_time "      \
    "label_replace label_join abs ceil floor round clamp clamp_min clamp_max sort sort_desc "      \
    "vector scalar topk bottomk"

// `is_value_read` says whether anything around `e` distinguishes its 0 from its 1.
static void find_bool(const struct subject *s, const struct mql_expr *e, bool is_value_read);

static void find_bool_in_binary(const struct subject *s, const struct mql_expr *e,
                                bool is_value_read)
{
    const struct mql_binary *b = &e->binary;
    if (b->is_bool && !is_value_read && !flow_is_absent(b->left))
        subject_warn_at(s, LINT_ALWAYS_TRUE, e,
                        S("the condition always holds: with bool, a comparison returns every "
                          "series, with the value 0 or 1"),
                        S("remove bool"));
    if (flow_op_selects(b->op) && b->op != MQL_OP_OR && b->op != MQL_OP_DEFAULT) {
        // In `sum(up == bool 0) and a > 1`, the sum may be meant for $value.
        find_bool(s, b->left, is_value_read || b->left->kind != MQL_BINARY);
        find_bool(s, b->right, false);
        return;
    }
    is_value_read |= mql_op_is_comparison(b->op);
    find_bool(s, b->left, is_value_read);
    find_bool(s, b->right, is_value_read || b->op == MQL_OP_DIV); // VictoriaMetrics drops 0 / 0
}

static void find_bool(const struct subject *s, const struct mql_expr *e, bool is_value_read)
{
    const struct mql_expr *input = flow_input_of(e);
    if (e->kind == MQL_BINARY)
        find_bool_in_binary(s, e, is_value_read);
    else if (input && (e->kind == MQL_ROLLUP || flow_is_one_of(e, PASSING_VALUES)))
        find_bool(s, input, is_value_read);
    else if (input)
        find_bool(s, input, !flow_is_one_of(e, IGNORING_VALUES));
}

static bool has_constant_fallback(const struct mql_expr *e)
{
    return e->kind == MQL_BINARY && (e->binary.op == MQL_OP_OR || e->binary.op == MQL_OP_DEFAULT) &&
           (e->binary.right->kind == MQL_NUMBER || flow_is_call_of(e->binary.right, S("vector")));
}

static bool is_never_negative(const struct mql_expr *e)
{
    while (e && flow_is_one_of(e, "sum min max avg") && e->call.count == 1)
        e = flow_input_of(e);
    return e && (flow_is_one_of(e, "rate irate increase changes resets abs") ||
                 (e->kind == MQL_BINARY && e->binary.is_bool));
}

void lint_always_true(const struct subject *s)
{
    if (name_has_word(s->rule->name, HEARTBEAT_WORDS))
        return;
    find_bool(s, s->expr, s->rule->is_recording);
    if (s->rule->is_recording)
        return;
    struct flow_threshold t;
    if (has_constant_fallback(s->expr))
        subject_warn_at(s, LINT_ALWAYS_TRUE, s->expr->binary.right,
                        S("the alert always fires: this fallback is a result too"),
                        S("remove it, or compare afterwards, as in \"(a or vector(0)) < 1\""));
    else if (flow_threshold_of(s->expr, &t) && t.op == MQL_OP_GE && t.number == 0 &&
             is_never_negative(t.operand))
        subject_warn_at(s, LINT_ALWAYS_TRUE, s->expr,
                        S("the alert always fires: the value is never below 0"),
                        S("compare with > 0"));
}
