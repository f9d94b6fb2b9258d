// SPDX-License-Identifier: Apache-2.0
// Removes from an expression what selects series by their state.
#include "base/text/metricsql/node.h"
#include "base/text/metricsql/words.h"
#include "rules/lint/flow.h"
#include "rules/lint/lint_live_internal.h"

const struct mql_expr *live_without_thresholds(const struct mql_expr *e)
{
    for (struct flow_threshold t; flow_threshold_of(e, &t);)
        e = t.operand;
    return e;
}

static void widen_selector(struct mql_selector *selector, struct arena *mem)
{
    if (selector->count != 1 || mql_selector_name(selector).n == 0)
        return;
    const struct mql_filters *all = selector->alternatives;
    struct mql_filter_list kept = {0};
    for (const struct mql_filter *f = all->items; f < all->items + all->count; f++) {
        if (mql_filter_is_name(f) || str_eq(f->label, S("job")))
            mql_filter_add(&kept, mem, *f);
    }
    selector->alternatives = arena_new(mem, struct mql_filters);
    *selector->alternatives = (struct mql_filters){kept.items, kept.count};
}

static struct mql_expr *widen_binary(struct mql_expr *copy, struct arena *mem)
{
    struct mql_binary *b = &copy->binary;
    if (flow_op_selects(b->op) && b->op != MQL_OP_OR && b->op != MQL_OP_DEFAULT)
        return live_widen(b->left, mem);
    // A sum has the labels of a comparison, and drops no series.
    if (mql_op_is_comparison(b->op) || b->op == MQL_OP_DIV) {
        b->op = MQL_OP_ADD;
        b->is_bool = false;
    }
    b->left = live_widen(b->left, mem);
    b->right = live_widen(b->right, mem);
    return copy;
}

struct mql_expr *live_widen(const struct mql_expr *e, struct arena *mem)
{
    e = live_without_thresholds(e);
    if (e->kind == MQL_AGGREGATE && e->call.count > 1 &&
        (str_starts(e->call.name, S("topk")) || flow_is_one_of(e, "bottomk limitk")))
        return live_widen(e->call.args[1], mem);
    struct mql_expr *copy = mql_node_copy(mem, e);
    if (flow_is_absent(e)) // its filters become its labels
        return copy;
    if (e->kind == MQL_BINARY)
        return widen_binary(copy, mem);
    if (e->kind == MQL_SELECTOR) {
        widen_selector(&copy->selector, mem);
    } else if (e->kind == MQL_ROLLUP) {
        copy->rollup.expr = live_widen(e->rollup.expr, mem);
    } else if (e->kind == MQL_CALL || e->kind == MQL_AGGREGATE) {
        copy->call.args = arena_array(mem, struct mql_expr *, e->call.count + 1);
        for (size_t i = 0; i < e->call.count; i++)
            copy->call.args[i] = live_widen(e->call.args[i], mem);
    }
    return copy;
}
