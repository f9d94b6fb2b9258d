// SPDX-License-Identifier: Apache-2.0
#include "rules/syntax/graph_query.h"

#include <math.h>
#include <stdlib.h>

#include "base/text/metricsql/words.h"
#include "base/text/unicode.h"
#include "rules/syntax/threshold.h"

// The newline after an expression in these texts ends a trailing comment in it.

// Returns the limit of a comparison, with the labels of each series of its operand.
static str limits_of(const struct comparison *c, str operand, str limit, struct arena *mem)
{
    struct buf out = {.mem = mem};
    buf_printf(&out, "(%.*s\n) * 0 + ", STR(operand));
    if (c->node->group.kind != MQL_MODIFIER_NONE) {
        buf_put_mql_modifier(&out, &c->node->group);
        buf_put(&out, S(" group_left() "));
    }
    buf_printf(&out, "(%.*s\n)", STR(limit));
    return buf_str(&out);
}

// A join changes the labels of the result, which would then match no plotted series.
static str condition_of(const struct condition *c, str expr, str operand, struct arena *mem)
{
    struct mql_modifier matching = condition_matching(c, mem);
    if (matching.kind == MQL_MODIFIER_NONE)
        return expr;
    struct buf out = {.mem = mem};
    buf_printf(&out, "(%.*s\n) and ", STR(operand));
    buf_put_mql_modifier(&out, &matching);
    buf_printf(&out, " (%.*s\n)", STR(expr));
    return buf_str(&out);
}

static bool is_lower_bound(const struct comparison *c)
{
    if (c->op == MQL_OP_EQ) // as in `up == 0`
        return c->is_constant && c->value <= 0;
    return c->op == MQL_OP_LT || c->op == MQL_OP_LE;
}

static struct comparison find_other_side(const struct condition *c, bool is_low_bad)
{
    for (size_t i = 0; i < c->threshold_count; i++) {
        const struct comparison *t = &c->thresholds[i];
        if (t->op == MQL_OP_NE)
            return *t;
        if (t->is_alternative && is_lower_bound(t) != is_low_bad)
            return *t;
    }
    return (struct comparison){0};
}

static void note_range_function(void *owner, const struct mql_expr *e, const struct mql_modifier *m)
{
    (void)m;
    bool *is_found = owner;
    if (!e || (e->kind != MQL_CALL && e->kind != MQL_AGGREGATE))
        return;
    const struct mql_func *f = e->call.func;
    if (!f || f->class == MQL_FUNC_ROLLUP) // range_over_time has a window of its own
        return;
    *is_found |= str_test_words(f->name, str_starts, "range_ running_ topk_ bottomk_ outliers") ||
                 str_is_one_of(f->name, "keep_last_value keep_next_value interpolate remove_resets "
                                        "smooth_exponential start end");
}

static void note_filter(void *owner, const struct mql_expr *e, UNUSED const struct mql_modifier *m)
{
    bool *is_found = owner;
    if (e && e->kind == MQL_BINARY) {
        enum mql_op op = e->binary.op;
        *is_found |= mql_op_is_comparison(op) && !e->binary.is_bool;
        *is_found |=
            op == MQL_OP_AND || op == MQL_OP_UNLESS || op == MQL_OP_IF || op == MQL_OP_IFNOT;
    } else if (e && e->kind == MQL_AGGREGATE && e->call.func) {
        *is_found |= str_test_words(e->call.func->name, str_starts, "topk bottomk limitk outliers");
    } else if (e && e->kind == MQL_CALL && e->call.func) {
        *is_found |= str_starts(e->call.func->name, S("absent"));
    }
}

static bool make_query(str expr, typeof(condition_of_alert) *read_condition, struct arena *mem,
                       struct graph_query *ret, struct err *err)
{
    const struct mql_expr *root = mql_parse(expr, mem, err);
    if (!root)
        return false;
    *ret = (struct graph_query){.condition = read_condition(root, mem)};
    const struct condition *c = &ret->condition;
    str operand = c->operand == root ? expr : threshold_operand_text(expr, c->operand, mem);
    ret->all =
        (struct graph_expressions){operand, .condition = condition_of(c, expr, operand, mem)};
    ret->is_low_bad = is_lower_bound(c->with_series.node ? &c->with_series : c->thresholds);
    ret->other_side = find_other_side(c, ret->is_low_bad);
    mql_visit(root, note_range_function, &ret->depends_on_range);
    mql_visit(c->operand, note_filter, &ret->has_filter);
    if (c->with_series.node) {
        ret->limit = threshold_operand_text(expr, c->with_series.limit, mem);
        ret->all.limits = limits_of(&c->with_series, operand, ret->limit, mem);
    }
    return true;
}

bool graph_query_of_alert(str expr, struct arena *mem, struct graph_query *ret, struct err *err)
{
    return make_query(expr, condition_of_alert, mem, ret, err);
}

bool graph_query_of_record(str expr, struct arena *mem, struct graph_query *ret, struct err *err)
{
    return make_query(expr, condition_of_record, mem, ret, err);
}

// Writes an expression that adds the labels to each series of `inner`.
static void put_labelled(struct buf *out, str inner, const struct label *labels, size_t count)
{
    for (size_t i = 0; i < count; i++)
        buf_put(out, S("label_replace("));
    buf_put(out, inner);
    for (size_t i = 0; i < count; i++) {
        defer(buf_done) struct buf replacement = {0};
        for (size_t k = 0; k < labels[i].value.n; k++)
            buf_put_fill(&replacement, labels[i].value.p[k], labels[i].value.p[k] == '$' ? 2 : 1);
        buf_put(out, S(", "));
        buf_put_quoted(out, labels[i].name);
        buf_put(out, S(", "));
        buf_put_quoted(out, buf_str(&replacement));
        buf_put(out, S(", \"\", \"\")"));
    }
}

static str filtered(str expr, str filter, struct arena *mem)
{
    return expr.n ? arena_printf(mem, "(%.*s\n) and %.*s", STR(expr), STR(filter)) : expr;
}

// `filter` is the text after `and`.
static struct graph_expressions filter_all(const struct graph_query *q, str filter,
                                           struct arena *mem)
{
    return (struct graph_expressions){filtered(q->all.values, filter, mem),
                                      filtered(q->all.condition, filter, mem),
                                      filtered(q->all.limits, filter, mem)};
}

struct graph_expressions graph_restrict(const struct graph_query *q, struct label_view labels,
                                        struct arena *mem)
{
    struct label *only = arena_array(mem, struct label, labels.count + 1);
    struct mql_modifier on = {MQL_MODIFIER_ON, .names = arena_array(mem, str, labels.count + 1)};
    bool are_names_classic = true;
    for (size_t i = 0; i < labels.count; i++) {
        const struct label *l = &labels.items[i];
        if (!condition_keeps_label(&q->condition, l->name))
            continue;
        are_names_classic &= label_name_is_valid(NAME_CLASSIC, l->name);
        only[on.count] = *l;
        on.names[on.count++] = l->name;
    }
    if (on.count == 0)
        return q->all;
    // Datasources disagree about how `on` spells service.name. Matching by all labels names none.
    struct mql_modifier matching = are_names_classic ? on : condition_matching(&q->condition, mem);
    struct buf filter = {.mem = mem};
    if (matching.kind != MQL_MODIFIER_NONE) {
        buf_put_mql_modifier(&filter, &matching);
        buf_put_c(&filter, ' ');
    }
    put_labelled(&filter, S("vector(1)"), only, on.count);
    return filter_all(q, buf_str(&filter), mem);
}

str graph_extremes(const struct graph_query *q, str expr, int count, struct arena *mem)
{
    return arena_printf(mem, "%s(%d, %.*s\n)", q->is_low_bad ? "bottomk" : "topk", count,
                        STR(expr));
}

str graph_with_peaks(const struct graph_query *q, str expr, dur_ns window, dur_ns resolution,
                     struct arena *mem)
{
    str subquery =
        arena_printf(mem, "(%.*s\n)[%llds:%llds]", STR(expr), (long long)(window / DUR_SECONDS(1)),
                     (long long)(resolution / DUR_SECONDS(1)));
    struct buf out = {.mem = mem};
    // `x > 90 or x < 5` shows its highest values, except in a step in which it has dipped below 5.
    if (q->other_side.node)
        buf_printf(&out, "%s_over_time(%.*s) %.*s %.17g or ", q->is_low_bad ? "max" : "min",
                   STR(subquery), STR(mql_op_text(q->other_side.op)), q->other_side.value);
    buf_printf(&out, "%s_over_time(%.*s)", q->is_low_bad ? "min" : "max", STR(subquery));
    return buf_str(&out);
}

str graph_count_query(str expr, struct arena *mem)
{
    return arena_printf(mem, "count((%.*s\n))", STR(expr));
}

// ---- the lookback -------------------------------------------------------------------------------

struct widening {
    struct arena *mem;
    struct mql_expr window;
    bool has_changed;
};

// Returns a copy of e in which the selectors have the window.
static struct mql_expr *widened(struct widening *w, const struct mql_expr *e)
{
    struct mql_expr *copy = arena_copy(w->mem, e, 1);
    if (e->kind == MQL_SELECTOR) {
        struct mql_expr *rollup = arena_new(w->mem, struct mql_expr);
        *rollup =
            (struct mql_expr){.kind = MQL_ROLLUP, .rollup = {.expr = copy, .window = &w->window}};
        w->has_changed = true;
        return rollup;
    }
    if (e->kind == MQL_ROLLUP && e->rollup.expr->kind == MQL_SELECTOR && !e->rollup.window) {
        copy->rollup.window = &w->window; // it has only an offset or @
        w->has_changed = true;
    } else if (e->kind == MQL_BINARY) {
        copy->binary.left = widened(w, e->binary.left);
        copy->binary.right = widened(w, e->binary.right);
    } else if (e->kind == MQL_CALL || e->kind == MQL_AGGREGATE) {
        if (str_eq_nocase(e->call.name, S("absent"))) // only a bare selector gives it its labels
            return copy;
        copy->call.args = arena_array(w->mem, struct mql_expr *, e->call.count + 1);
        for (size_t i = 0; i < e->call.count; i++)
            copy->call.args[i] = widened(w, e->call.args[i]);
    }
    return copy;
}

str graph_with_lookback(str query, dur_ns lookback, struct arena *mem)
{
    defer(arena_done) struct arena scratch = {0};
    struct err err = ERR_INIT;
    str window = arena_printf(&scratch, "%llds", (long long)(lookback / DUR_SECONDS(1)));
    struct widening w = {&scratch, {.kind = MQL_DURATION, .duration = {.text = window}}, false};
    const struct mql_expr *root = mql_parse(query, &scratch, &err);
    const struct mql_expr *changed = root ? widened(&w, root) : NULL;
    return w.has_changed ? mql_text(changed, mem) : S("");
}

// ---- choosing series ----------------------------------------------------------------------------

static bool is_metric_name(const struct label *l)
{
    return str_eq(l->name, S("__name__"));
}

static bool has_label(const struct series *s, const struct label *l)
{
    const struct label *own = label_find(s->labels, s->label_count, l->name);
    return own && str_eq(own->value, l->value);
}

static bool has_labels_of(const struct series *s, const struct series *other)
{
    for (size_t i = 0; i < other->label_count; i++) {
        if (!is_metric_name(&other->labels[i]) && !has_label(s, &other->labels[i]))
            return false;
    }
    return true;
}

bool graph_series_match(const struct series *a, const struct series *b)
{
    return has_labels_of(a, b) && has_labels_of(b, a);
}

struct candidate {
    const struct series *series;
    double extreme; // negated if low values are bad
    int64_t last_ms;
    uint64_t fingerprint; // breaks ties, so that a refresh chooses the same series
};

static int compare_candidates(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->extreme != b->extreme)
        return a->extreme > b->extreme ? -1 : 1;
    if (a->last_ms != b->last_ms)
        return a->last_ms > b->last_ms ? -1 : 1;
    return (a->fingerprint > b->fingerprint) - (a->fingerprint < b->fingerprint);
}

// Returns result->count candidates, the most extreme first.
static struct candidate *rank(const struct query_result *result, bool is_low_bad, struct arena *mem)
{
    struct candidate *all = arena_array(mem, struct candidate, result->count + 1);
    for (size_t i = 0; i < result->count; i++) {
        const struct series *s = &result->series[i];
        all[i] = (struct candidate){s, -INFINITY, s->samples[s->sample_count - 1].ts_ms,
                                    label_fingerprint(s->labels, s->label_count)};
        for (size_t k = 0; k < s->sample_count; k++)
            all[i].extreme = fmax(all[i].extreme, s->samples[k].value * (is_low_bad ? -1 : 1));
    }
    qsort(all, result->count, sizeof(*all), compare_candidates);
    return all;
}

static void choose(struct graph_choice *c, const struct series *s)
{
    for (size_t i = 0; i < c->count; i++) {
        if (graph_series_match(c->series[i], s))
            return;
    }
    c->series[c->count++] = s;
}

// Adds the labels of `s` that all chosen series share, or those that they do not share.
static void put_labels_of(struct buf *out, str inner, const struct graph_choice *c,
                          const struct series *s, bool wants_shared)
{
    defer(arena_done) struct arena mem = {0};
    struct label *labels = arena_array(&mem, struct label, s->label_count + 1);
    size_t count = 0;
    for (size_t i = 0; i < s->label_count; i++) {
        bool is_shared = true;
        for (size_t k = 0; k < c->count; k++)
            is_shared = is_shared && has_label(c->series[k], &s->labels[i]);
        if (is_shared == wants_shared && !is_metric_name(&s->labels[i]))
            labels[count++] = s->labels[i];
    }
    put_labelled(out, inner, labels, count);
}

static struct graph_expressions of_chosen(const struct graph_query *q, const struct graph_choice *c,
                                          struct arena *mem)
{
    defer(buf_done) struct buf each = {0}, filter = {0};
    for (size_t i = 0; i < c->count; i++) {
        buf_put(&each, i ? S(" or ") : S(""));
        put_labels_of(&each, S("vector(1)"), c, c->series[i], false);
    }
    buf_put_c(&filter, '(');
    put_labels_of(&filter, buf_str(&each), c, c->series[0], true);
    buf_put_c(&filter, ')');
    return filter_all(q, buf_str(&filter), mem);
}

struct graph_choice graph_choose(const struct graph_query *q, const struct query_result *now,
                                 const struct query_result *condition,
                                 const struct query_result *values, struct arena *mem)
{
    defer(arena_done) struct arena scratch = {0};
    const struct query_result *kinds[] = {now, condition, values};
    struct graph_choice c = {0};
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        const struct candidate *ranked = rank(kinds[k], q->is_low_bad, &scratch);
        for (size_t i = 0; i < kinds[k]->count && c.count < GRAPH_SERIES_MAX; i++)
            choose(&c, ranked[i].series);
    }
    if (c.count == 0)
        return c;
    while (c.count > 1 && of_chosen(q, &c, &scratch).condition.n > GRAPH_QUERY_BYTES_MAX)
        c.count--;
    c.expressions = of_chosen(q, &c, mem);
    return c;
}
