// SPDX-License-Identifier: Apache-2.0
// Finds what only Prometheus has, and calls that lack an argument.
#include "base/text/metricsql/metricsql.h"
#include "base/text/metricsql/words.h"
#include "rules/metricsql/dialect.h"

struct search {
    struct arena *mem;
    struct mql_objection found;
};

static bool is_call(const struct mql_expr *e)
{
    return e->kind == MQL_CALL || e->kind == MQL_AGGREGATE;
}

// Returns the name of what VictoriaMetrics lacks in this node, or an empty text.
static str find_addition(const struct mql_expr *e, struct arena *mem)
{
    if (is_call(e) && e->call.func->is_promql_only)
        return arena_printf(mem, "the function %.*s", STR(e->call.func->name));
    if (is_call(e) && e->call.had_buckets_first)
        return S("histogram_quantiles with the buckets as its first argument");
    if (e->kind == MQL_DURATION && e->duration.is_computed)
        return S("arithmetic on durations");
    if (e->kind == MQL_BINARY && mql_op_is_trim(e->binary.op))
        return arena_printf(mem, "the operator %.*s", STR(mql_op_text(e->binary.op)));
    if (e->kind != MQL_ROLLUP)
        return S("");
    if (e->rollup.edges != MQL_EDGES_PLAIN)
        return arena_printf(mem, "the modifier %.*s", STR(mql_edges_text(e->rollup.edges)));
    if (e->rollup.expr->kind == MQL_ROLLUP && e->rollup.expr->begin == e->begin)
        return S("a subquery after offset or @ without parentheses");
    return S("");
}

static str find_reason(const struct mql_expr *e, struct arena *mem)
{
    str addition = find_addition(e, mem);
    if (addition.n)
        return arena_printf(mem, "only Prometheus has %.*s", STR(addition));
    if (is_call(e) && e->call.count < mql_promql_args_min(e->call.func->name))
        return arena_printf(mem, "%.*s has too few arguments", STR(e->call.func->name));
    return S("");
}

static void visit(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    struct search *s = owner;
    str reason = e && s->found.text.n == 0 ? find_reason(e, s->mem) : S("");
    if (reason.n)
        s->found = (struct mql_objection){
            e->begin, e->end,
            arena_printf(s->mem, "VictoriaMetrics cannot run this: %.*s", STR(reason))};
}

struct mql_objection mql_check_for_victoriametrics(const struct mql_expr *tree, struct arena *mem)
{
    struct search s = {.mem = mem};
    mql_visit(tree, visit, &s);
    return s.found;
}
