// SPDX-License-Identifier: Apache-2.0
#include "rules/syntax/graph_query.h"

#include <math.h>
#include <stdlib.h>

#include "base/text/metricsql/words.h"
#include "base/text/unicode.h"
#include "rules/syntax/threshold.h"

// Metrics that differ only in their names match the same chosen series, so the queries leave room.
#define WHOLE_SERIES_MAX (4 * GRAPH_SERIES_MAX)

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
        put_labelled(&out, S("vector(1)"), only, only_count);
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
    *ret = (struct graph_query){.expr = expr};
    for (const struct mql_expr *operand; (operand = filtered_operand(part, ret)) != NULL;)
        part = operand;
    const struct graph_threshold *t = ret->thresholds;
    ret->is_low_bad =
        t->op == MQL_OP_LT || t->op == MQL_OP_LE || (t->op == MQL_OP_EQ && t->value <= 0);
    const char *limit = ret->is_low_bad ? "bottomk" : "topk";
    ret->plotted = part == root ? expr : threshold_operand_text(expr, part, mem);
    ret->values = limited(limit, ret->plotted, only, only_count, mem);
    ret->condition = limited(limit, expr, only, only_count, mem);
    return true;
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

static str whole(const struct graph_query *q, str expr, const struct graph_choice *c,
                 struct arena *mem)
{
    defer(buf_done) struct buf each = {0};
    for (size_t i = 0; i < c->count; i++) {
        buf_put(&each, i ? S(" or ") : S(""));
        put_labels_of(&each, S("vector(1)"), c, c->series[i], false);
    }
    struct buf out = {.mem = mem};
    buf_printf(&out, "%s(%d, (%.*s\n) and (", q->is_low_bad ? "bottomk" : "topk", WHOLE_SERIES_MAX,
               STR(expr));
    put_labels_of(&out, buf_str(&each), c, c->series[0], true);
    buf_put(&out, S("))"));
    return buf_str(&out);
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
        return (struct graph_choice){.values = q->values, .condition = q->condition};
    while (c.count > 1 && whole(q, q->expr, &c, &scratch).n > GRAPH_QUERY_BYTES_MAX)
        c.count--;
    c.values = whole(q, q->plotted, &c, mem);
    c.condition = whole(q, q->expr, &c, mem);
    return c;
}
