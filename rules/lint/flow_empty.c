// SPDX-License-Identifier: Apache-2.0
// Decides whether a query can have an empty result.
#include "rules/lint/flow.h"
#include "rules/metricsql/funcs.h"
#include "rules/metricsql/node.h"
#include "rules/metricsql/words.h"

#define STEPS_MAX 10000 // after this many steps, the query is assumed to have a result

struct search {
    const struct mql_expr *given;
    size_t steps;
};

// Returns the expression whose series a rollup or function passes through, or NULL.
static const struct mql_expr *input_of(const struct mql_expr *e)
{
    if (e->kind == MQL_ROLLUP)
        return e->rollup.expr;
    if (e->kind != MQL_CALL && e->kind != MQL_AGGREGATE)
        return NULL;
    size_t at = mql_func_series_arg(e->call.func, e->call.count);
    return at < e->call.count ? e->call.args[at] : NULL;
}

static bool implies(struct search *s, const struct mql_filters *given,
                    const struct mql_filters *wanted)
{
    for (size_t i = 0; i < wanted->count && s->steps < STEPS_MAX; i++) {
        bool holds = str_find(wanted->items[i].value, '%') != STR_NONE;
        for (size_t j = 0; j < given->count && !holds; j++, s->steps++)
            holds = mql_filter_eq(&given->items[j], &wanted->items[i]);
        if (!holds)
            return false;
    }
    return true;
}

// Returns whether `e` can have a result only if some series passes the filters `wanted`.
static bool needs(struct search *s, const struct mql_expr *e, const struct mql_filters *wanted)
{
    if (++s->steps >= STEPS_MAX)
        return true;
    if (e->kind == MQL_SELECTOR)
        return e->selector.count == 1 && implies(s, &e->selector.alternatives[0], wanted);
    if (e->kind != MQL_BINARY)
        return !flow_is_absent(e) && input_of(e) && needs(s, input_of(e), wanted);
    const struct mql_binary *b = &e->binary;
    if (b->op == MQL_OP_OR || b->op == MQL_OP_DEFAULT)
        return needs(s, b->left, wanted) && needs(s, b->right, wanted);
    bool needs_right = b->op != MQL_OP_UNLESS && b->op != MQL_OP_IFNOT;
    return needs(s, b->left, wanted) || (needs_right && needs(s, b->right, wanted));
}

static bool has_result(struct search *s, const struct mql_expr *e)
{
    if (e->kind == MQL_SELECTOR)
        return s->given && e->selector.count && needs(s, s->given, &e->selector.alternatives[0]);
    if (e->kind != MQL_BINARY)
        return !flow_is_absent(e) && (!input_of(e) || has_result(s, input_of(e)));
    const struct mql_binary *b = &e->binary;
    if (b->op == MQL_OP_OR || b->op == MQL_OP_DEFAULT)
        return flow_is_absent(b->right) || has_result(s, b->left) || has_result(s, b->right);
    bool filters = flow_op_selects(b->op) || (mql_op_is_comparison(b->op) && !b->is_bool);
    return !filters && has_result(s, b->left) && has_result(s, b->right);
}

bool flow_has_result(const struct mql_expr *query, const struct mql_expr *given)
{
    return has_result(&(struct search){.given = given}, query);
}
