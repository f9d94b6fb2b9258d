// SPDX-License-Identifier: Apache-2.0
#include "rules/syntax/graph_query.h"

#include "base/text/unicode.h"
#include "rules/metricsql/words.h"
#include "rules/syntax/threshold.h"

// If e filters series, returns the operand that it passes through and records any threshold.
// Otherwise returns NULL.
static const struct mql_expr *filtered_operand(const struct mql_expr *e, struct graph_query *q)
{
    const struct mql_binary *b = &e->binary;
    if (e->kind != MQL_BINARY || b->is_bool || q->threshold_count == GRAPH_THRESHOLDS_MAX)
        return NULL;
    if (b->op == MQL_OP_AND || b->op == MQL_OP_UNLESS || b->op == MQL_OP_IF ||
        b->op == MQL_OP_IFNOT)
        return b->left;
    if (!mql_op_is_comparison(b->op) || b->group.kind != MQL_MODIFIER_NONE)
        return NULL;
    if (b->left->kind == MQL_NUMBER) {
        q->thresholds[q->threshold_count++] =
            (struct graph_threshold){threshold_mirrored(b->op), b->left->number.value};
        return b->right;
    }
    if (b->right->kind == MQL_NUMBER)
        q->thresholds[q->threshold_count++] =
            (struct graph_threshold){b->op, b->right->number.value};
    return b->left;
}

// Writes an expression for one series with exactly these labels.
static void put_series(struct buf *out, const struct label *labels, size_t count)
{
    for (size_t i = 0; i < count; i++)
        buf_put(out, S("label_replace("));
    buf_put(out, S("vector(1)"));
    for (size_t i = 0; i < count; i++) {
        defer(buf_done) struct buf replacement = {0};
        for (size_t k = 0; k < labels[i].value.n; k++)
            buf_put_fill(&replacement, labels[i].value.p[k], labels[i].value.p[k] == '$' ? 2 : 1);
        buf_printf(out, ", \"%.*s\", ", STR(labels[i].name));
        buf_put_quoted(out, buf_str(&replacement));
        buf_put(out, S(", \"\", \"\")"));
    }
}

// The newline after `expr` ends a trailing comment in it.
static str limited(const char *limit, str expr, const struct label *only, size_t only_count,
                   struct arena *mem)
{
    struct buf out = {.mem = mem};
    buf_printf(&out, "%s(%d, (%.*s\n)", limit, GRAPH_SERIES_MAX, STR(expr));
    for (size_t i = 0; i < only_count; i++)
        buf_printf(&out, "%s%.*s", i ? ", " : " and on (", STR(only[i].name));
    if (only_count > 0) {
        buf_put(&out, S(") "));
        put_series(&out, only, only_count);
    }
    buf_put_c(&out, ')');
    return buf_str(&out);
}

bool graph_query_make(str expr, const struct label *only, size_t only_count, struct arena *mem,
                      struct graph_query *ret, struct err *err)
{
    const struct mql_expr *root = mql_parse(expr, mem, err), *part = root;
    if (!root)
        return false;
    *ret = (struct graph_query){0};
    for (const struct mql_expr *operand; (operand = filtered_operand(part, ret)) != NULL;)
        part = operand;
    const struct graph_threshold *t = ret->thresholds;
    bool is_low_bad =
        t->op == MQL_OP_LT || t->op == MQL_OP_LE || (t->op == MQL_OP_EQ && t->value <= 0);
    const char *limit = is_low_bad ? "bottomk" : "topk";
    ret->plotted = part == root ? expr : threshold_operand_text(expr, part, mem);
    ret->values = limited(limit, ret->plotted, only, only_count, mem);
    ret->condition = limited(limit, expr, only, only_count, mem);
    return true;
}
