// SPDX-License-Identifier: Apache-2.0
// Decides whether a query can have an empty result.
#include "base/text/metricsql/words.h"
#include "rules/lint/flow.h"

#define STEPS_MAX 10000 // after this many steps, the query is assumed to have a result

struct search {
    size_t steps;
};

static bool is_either(const struct mql_expr *e)
{
    return e->kind == MQL_BINARY && (e->binary.op == MQL_OP_OR || e->binary.op == MQL_OP_DEFAULT);
}

// Returns whether `query` is `given` with fewer or filled-in filters.
static bool repeats(struct search *s, const struct mql_expr *query, const struct mql_expr *given)
{
    if (++s->steps >= STEPS_MAX)
        return true;
    if (query->kind != given->kind)
        return false;
    if (query->kind == MQL_SELECTOR)
        return flow_selects_within(given, query);
    if (query->kind == MQL_NUMBER)
        return query->number.value == given->number.value;
    if (query->kind == MQL_BINARY)
        return query->binary.op == given->binary.op &&
               query->binary.is_bool == given->binary.is_bool &&
               repeats(s, query->binary.left, given->binary.left) &&
               repeats(s, query->binary.right, given->binary.right);
    return flow_is_same_step(query, given) && flow_input_of(query) &&
           repeats(s, flow_input_of(query), flow_input_of(given));
}

// Returns whether `given` can have a result only if it has one for a part that `query` repeats.
static bool needs(struct search *s, const struct mql_expr *given, const struct mql_expr *query)
{
    if (repeats(s, query, given))
        return true;
    if (given->kind != MQL_BINARY)
        return !flow_is_absent(given) && flow_input_of(given) &&
               needs(s, flow_input_of(given), query);
    const struct mql_binary *b = &given->binary;
    if (is_either(given))
        return needs(s, b->left, query) && needs(s, b->right, query);
    bool needs_right = b->op != MQL_OP_UNLESS && b->op != MQL_OP_IFNOT;
    return needs(s, b->left, query) || (needs_right && needs(s, b->right, query));
}

static bool has_result(struct search *s, const struct mql_expr *e, const struct mql_expr *given)
{
    if (e->kind == MQL_NUMBER || (given && needs(s, given, e)))
        return true;
    if (e->kind != MQL_BINARY)
        return e->kind != MQL_SELECTOR && !flow_is_absent(e) &&
               (!flow_input_of(e) || has_result(s, flow_input_of(e), given));
    const struct mql_binary *b = &e->binary;
    if (is_either(e))
        return flow_is_absent(b->right) || has_result(s, b->left, given) ||
               has_result(s, b->right, given);
    bool filters = flow_op_selects(b->op) || (mql_op_is_comparison(b->op) && !b->is_bool);
    return !filters && has_result(s, b->left, given) && has_result(s, b->right, given);
}

// Tries each alternative of `given` on its own, so that `a or b` follows from `(a or b) > 1`.
static bool has_result_in_each_case(struct search *s, const struct mql_expr *query,
                                    const struct mql_expr *given)
{
    if (has_result(s, query, given))
        return true;
    if (given->kind != MQL_BINARY)
        return !flow_is_absent(given) && flow_input_of(given) &&
               has_result_in_each_case(s, query, flow_input_of(given));
    const struct mql_binary *b = &given->binary;
    if (is_either(given))
        return has_result_in_each_case(s, query, b->left) &&
               has_result_in_each_case(s, query, b->right);
    return has_result_in_each_case(s, query, b->left);
}

bool flow_has_result(const struct mql_expr *query, const struct mql_expr *given)
{
    struct search s = {0};
    return given ? has_result_in_each_case(&s, query, given) : has_result(&s, query, NULL);
}
