// SPDX-License-Identifier: Apache-2.0
#include "base/text/metricsql/metricsql.h"

#include "base/text/metricsql/parser.h"

// PromQL passes the buckets of histogram_quantiles() first. This moves them last, as in MetricsQL.
static void reorder_quantile_args(struct mql_call *c, struct arena *mem)
{
    if (!str_eq_nocase(c->name, S("histogram_quantiles")) || c->count < 3 ||
        c->args[0]->kind == MQL_STRING || c->args[1]->kind != MQL_STRING)
        return;
    struct mql_expr **args = arena_array(mem, struct mql_expr *, c->count);
    for (size_t i = 0; i < c->count; i++)
        args[i] = c->args[(i + 1) % c->count];
    c->args = args;
    c->had_buckets_first = true;
}

// Looks up the function of every call, in the order of mql_visit.
static bool resolve(struct mql_expr *e, struct arena *mem, struct err *err)
{
    if (e->kind == MQL_ROLLUP)
        return resolve(e->rollup.expr, mem, err) &&
               (!e->rollup.at || resolve(e->rollup.at, mem, err));
    if (e->kind == MQL_BINARY)
        return resolve(e->binary.left, mem, err) && resolve(e->binary.right, mem, err);
    if (e->kind != MQL_CALL && e->kind != MQL_AGGREGATE)
        return true;
    for (size_t i = 0; i < e->call.count; i++) {
        if (!resolve(e->call.args[i], mem, err))
            return false;
    }
    reorder_quantile_args(&e->call, mem);
    e->call.func = mql_func_find(e->call.name);
    return e->call.func || err_set(err, ERR_INVALID, "unsupported function %.*s",
                                   STR(mql_quote(mem, e->call.name)));
}

const struct mql_expr *mql_parse(str text, struct arena *mem, struct err *err)
{
    struct mql_expr *e = mql_parse_text(text, mem, err);
    if (!e)
        return NULL;
    e = mql_expand(mem, e, err);
    if (!e) {
        err_wrap(err, "cannot expand WITH expressions");
        return NULL;
    }
    e = mql_simplify(mem, e);
    return resolve(e, mem, err) ? e : NULL;
}

// ---- walks -------------------------------------------------------------------------------------

static void visit_if(const struct mql_expr *e, mql_visit_fn *fn, void *owner)
{
    if (e)
        mql_visit(e, fn, owner);
}

void mql_visit(const struct mql_expr *e, mql_visit_fn *fn, void *owner)
{
    switch (e->kind) {
    case MQL_NUMBER:
    case MQL_STRING:
    case MQL_DURATION:
    case MQL_SELECTOR:
        break;
    case MQL_ROLLUP:
        visit_if(e->rollup.expr, fn, owner);
        visit_if(e->rollup.window, fn, owner);
        visit_if(e->rollup.step, fn, owner);
        visit_if(e->rollup.offset, fn, owner);
        visit_if(e->rollup.at, fn, owner);
        break;
    case MQL_CALL:
    case MQL_AGGREGATE:
    case MQL_PARENS:
        for (size_t i = 0; i < e->call.count; i++)
            mql_visit(e->call.args[i], fn, owner);
        if (e->kind == MQL_AGGREGATE)
            fn(owner, NULL, &e->call.modifier);
        break;
    case MQL_BINARY:
        mql_visit(e->binary.left, fn, owner);
        mql_visit(e->binary.right, fn, owner);
        fn(owner, NULL, &e->binary.group);
        fn(owner, NULL, &e->binary.join);
        visit_if(e->binary.prefix, fn, owner);
        visit_if(e->binary.fill_left, fn, owner);
        visit_if(e->binary.fill_right, fn, owner);
        break;
    case MQL_WITH:
        for (size_t i = 0; i < e->with.count; i++)
            mql_visit(e->with.templates[i].body, fn, owner);
        mql_visit(e->with.body, fn, owner);
        break;
    }
    fn(owner, e, NULL);
}

str mql_text(const struct mql_expr *e, struct arena *mem)
{
    struct buf text = {.mem = mem};
    buf_put_mql(&text, e);
    return buf_str(&text);
}
