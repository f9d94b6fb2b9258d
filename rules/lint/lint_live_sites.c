// SPDX-License-Identifier: Apache-2.0
// Finds the parts of an expression that the live checks look at, and formats them for queries.
#include "base/text/metricsql/node.h"
#include "base/text/unicode.h"
#include "rules/lint/flow.h"
#include "rules/lint/lint_live_internal.h"

struct walk {
    dur_ns interval;
    struct sites *selectors, *joins;
};

static void visit(struct walk *walk, const struct mql_expr *e, struct site around);

static void add_site(struct sites *sites, const struct mql_expr *e, struct site around)
{
    around.expr = e;
    if (sites->count < LIVE_SITES_MAX)
        sites->items[sites->count++] = around;
}

static void visit_rollup(struct walk *walk, const struct mql_rollup *r, struct site around,
                         const struct mql_expr *call)
{
    dur_ns range = flow_duration_of(r->window, walk->interval);
    around.lookback = add_saturated(
        around.lookback, add_saturated(range, flow_duration_of(r->offset, walk->interval)));
    if (r->expr->kind == MQL_SELECTOR && !r->step && !r->inherits_step && range > 0 &&
        r->edges == MQL_EDGES_PLAIN) {
        around.call = call;
        around.range = range;
    }
    visit(walk, r->expr, around);
}

static void visit_call(struct walk *walk, const struct mql_expr *e, struct site around)
{
    const struct mql_func *func = e->call.func;
    if (flow_is_absent(e) || func->name.n == 0 || str_eq(func->name, S("union")))
        around.role = SITE_OPTIONAL;
    for (size_t i = 0; i < e->call.count; i++) {
        if (e->call.args[i]->kind == MQL_ROLLUP)
            visit_rollup(walk, &e->call.args[i]->rollup, around, e);
        else
            visit(walk, e->call.args[i], around);
    }
}

// Returns whether the result's labels come from series. Otherwise it may be a scalar.
static bool reads_series(const struct mql_expr *e)
{
    if (e->kind == MQL_BINARY)
        return reads_series(e->binary.right) || reads_series(e->binary.left);
    if (e->kind == MQL_SELECTOR)
        return true;
    return !flow_is_call_of(e, S("scalar")) && flow_input_of(e) && reads_series(flow_input_of(e));
}

static void visit_binary(struct walk *walk, const struct mql_expr *e, struct site around)
{
    const struct mql_binary *b = &e->binary;
    struct site left = around, right = around;
    bool has_fallback = b->op == MQL_OP_OR || b->op == MQL_OP_DEFAULT;
    if (has_fallback && around.role != SITE_OPTIONAL) {
        left.role = SITE_ALTERNATIVE;
        left.fallback = around.fallback ? around.fallback : b->right;
    }
    if (has_fallback || b->op == MQL_OP_UNLESS || b->op == MQL_OP_IFNOT || b->fill_right)
        right.role = SITE_OPTIONAL;
    if (b->fill_left)
        left.role = SITE_OPTIONAL;
    visit(walk, b->left, left);
    visit(walk, b->right, right);
    if ((b->op == MQL_OP_AND || !flow_op_selects(b->op)) &&
        (b->group.kind != MQL_MODIFIER_NONE || (reads_series(b->right) && reads_series(b->left))))
        add_site(walk->joins, e, around);
}

static void visit(struct walk *walk, const struct mql_expr *e, struct site around)
{
    switch (e->kind) {
    case MQL_SELECTOR:
        if (e->selector.count)
            add_site(walk->selectors, e, around);
        return;
    case MQL_ROLLUP:
        visit_rollup(walk, &e->rollup, around, NULL);
        return;
    case MQL_CALL:
    case MQL_AGGREGATE:
        visit_call(walk, e, around);
        return;
    case MQL_BINARY:
        visit_binary(walk, e, around);
        return;
    case MQL_NUMBER:
    case MQL_STRING:
    case MQL_DURATION:
    case MQL_PARENS:
    case MQL_WITH:
        return;
    }
}

void live_find_sites(const struct mql_expr *root, dur_ns interval, struct arena *mem,
                     struct sites *ret_selectors, struct sites *ret_joins)
{
    *ret_selectors = (struct sites){.items = arena_array(mem, struct site, LIVE_SITES_MAX)};
    *ret_joins = (struct sites){.items = arena_array(mem, struct site, LIVE_SITES_MAX)};
    visit(&(struct walk){interval, ret_selectors, ret_joins}, root, (struct site){0});
}

str live_metric_name(const struct mql_expr *selector)
{
    return mql_selector_name(&selector->selector);
}

// ---- texts -------------------------------------------------------------------------------------

static bool is_plain_name(str name, bool may_have_colons)
{
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];
        if (!char_is_letter(c) && c != '_' && !(c == ':' && may_have_colons) &&
            !(i && char_is_digit(c)))
            return false;
    }
    return name.n > 0;
}

static void put_filter(struct buf *b, const struct mql_filter *f)
{
    if (is_plain_name(f->label, false))
        buf_put(b, f->label);
    else
        buf_put_quoted(b, f->label);
    if (f->is_negative)
        buf_put(b, f->is_regexp ? S("!~") : S("!="));
    else
        buf_put(b, f->is_regexp ? S("=~") : S("="));
    buf_put_quoted(b, f->value);
}

str live_filter_text(const struct mql_filter *filter, struct arena *mem)
{
    struct buf text = {.mem = mem};
    put_filter(&text, filter);
    return buf_str(&text);
}

str live_filters_text(const struct mql_filter *filters, size_t count, struct arena *mem)
{
    struct buf text = {.mem = mem};
    size_t first = count && mql_filter_is_name(filters) && is_plain_name(filters->value, true);
    if (first)
        buf_put(&text, filters->value);
    if (first && count == 1)
        return buf_str(&text);
    buf_put_c(&text, '{');
    for (size_t i = first; i < count; i++) {
        if (i > first)
            buf_put_c(&text, ',');
        put_filter(&text, &filters[i]);
    }
    buf_put_c(&text, '}');
    return buf_str(&text);
}

str live_selector_text(const struct mql_expr *selector, struct arena *mem)
{
    const struct mql_filters *only = selector->selector.alternatives;
    return selector->selector.count == 1 ? live_filters_text(only->items, only->count, mem)
                                         : mql_text(selector, mem);
}

str live_duration_text(dur_ns d, struct arena *mem)
{
    struct buf text = {.mem = mem};
    buf_put_dur_prometheus(&text, d);
    return buf_str(&text);
}

str live_modifier_text(const struct mql_modifier *m, struct arena *mem)
{
    struct buf text = {.mem = mem};
    buf_put_mql_modifier(&text, m);
    return buf_str(&text);
}
