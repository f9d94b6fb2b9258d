// SPDX-License-Identifier: Apache-2.0
// Derives the labels of function calls and aggregates.
#include "base/text/metricsql/funcs.h"
#include "base/text/regex/regex.h"
#include "rules/lint/flow.h"

struct call {
    struct arena *mem;
    const struct mql_expr *e;
    const str *texts; // the string literals among the arguments, in order
    size_t text_count;
};

// Changes *s from the labels of an argument's series to the labels of the call's result.
typedef void edit_fn(const struct call *c, struct shape *s);

// ---- aggregates --------------------------------------------------------------------------------

static void group(const struct call *c, struct shape *s)
{
    const struct mql_modifier *m = &c->e->call.modifier;
    if (m->kind == MQL_MODIFIER_WITHOUT)
        shape_remove(s, c->mem, m->names, m->count, c->e);
    else
        shape_keep_only(s, c->mem, m->names, m->count, c->e);
}

static void group_and_add_label(const struct call *c, struct shape *s)
{
    group(c, s);
    shape_put(s, c->mem, (struct label_fact){.name = c->texts[0], .presence = LABEL_EXPECTED});
}

static void keep(UNUSED const struct call *c, UNUSED struct shape *s)
{
}

static void forget_all(UNUSED const struct call *c, struct shape *s)
{
    *s = SHAPE_UNKNOWN;
}

// topk_avg() and similar functions keep the labels. With a third argument they add a series with
// the sum of the rest, so the labels are unknown.
static void keep_ranked(const struct call *c, struct shape *s)
{
    if (c->e->call.count > 2)
        forget_all(c, s);
}

// ---- histograms and rollups --------------------------------------------------------------------

static void forget_named(const struct call *c, struct shape *s)
{
    if (c->text_count)
        shape_forget(s, c->mem, c->texts[0]);
}

static void forget_buckets(const struct call *c, struct shape *s)
{
    shape_forget(s, c->mem, S("le"));
    shape_forget(s, c->mem, S("vmrange"));
}

static void group_into_buckets(const struct call *c, struct shape *s)
{
    group(c, s);
    forget_buckets(c, s);
}

static void merge_buckets(const struct call *c, struct shape *s)
{
    shape_remove(s, c->mem, (str[]){S("le"), S("vmrange")}, 2, c->e);
    forget_named(c, s);
}

// histogram_quantiles() takes the series as its first argument in Prometheus, and as its last in
// MetricsQL. Only the MetricsQL form is analyzed; otherwise the labels are unknown.
static void histogram_quantiles(const struct call *c, struct shape *s)
{
    if (c->e->call.args[0]->kind == MQL_STRING)
        merge_buckets(c, s);
    else
        forget_all(c, s);
}

static void forget_rollup(const struct call *c, struct shape *s)
{
    shape_forget(s, c->mem, S("rollup"));
}

// ---- label functions ---------------------------------------------------------------------------

static void label_set(const struct call *c, struct shape *s)
{
    for (size_t i = 0; i + 1 < c->text_count; i += 2)
        shape_set(s, c->mem, c->texts[i], c->texts[i + 1], c->e);
}

static void label_del(const struct call *c, struct shape *s)
{
    shape_remove(s, c->mem, c->texts, c->text_count, c->e);
}

static void label_keep(const struct call *c, struct shape *s)
{
    shape_keep_only(s, c->mem, c->texts, c->text_count, c->e);
}

// Handles label_copy and label_move. If the source label is absent, the target is unchanged.
static void label_copy(const struct call *c, struct shape *s)
{
    bool moves = flow_is_call_of(c->e, S("label_move"));
    for (size_t i = 0; i + 1 < c->text_count; i += 2) {
        struct label_fact fact = shape_get(s, c->texts[i]);
        if (fact.presence == LABEL_ABSENT || str_eq(c->texts[i], c->texts[i + 1]))
            continue;
        fact.name = c->texts[i + 1];
        if (fact.presence == LABEL_PRESENT)
            shape_put(s, c->mem, fact);
        else
            shape_forget(s, c->mem, fact.name);
        if (moves)
            shape_set(s, c->mem, c->texts[i], S(""), c->e);
    }
}

static void label_change_case(const struct call *c, struct shape *s)
{
    for (size_t i = 0; i < c->text_count; i++) {
        struct label_fact fact = shape_get(s, c->texts[i]);
        fact.value = S("");
        fact.filter = NULL;
        shape_put(s, c->mem, fact);
    }
}

// The target label gets a known value only if the source label's value is known. For example,
// label_replace(q, "a", "b", "", "") sets a="b".
static void label_replace(const struct call *c, struct shape *s)
{
    str target = c->texts[0], replacement = c->texts[1];
    struct label_fact source = shape_get(s, c->texts[2]);
    bool is_known = source.name.n == 0 || source.presence == LABEL_ABSENT || source.value.n;
    struct regex *r = is_known && str_find(source.value, '\n') == STR_NONE
                          ? regex_new(c->texts[3], REGEX_WHOLE, NULL)
                          : NULL;
    struct buf value = {.mem = c->mem, .max = 1024};
    bool matches = r && regex_matches(r, source.value);
    if (matches)
        regex_replace_all(r, source.value, replacement, &value);
    if (!r || value.is_full)
        shape_forget(s, c->mem, target);
    else if (matches)
        shape_set(s, c->mem, target, buf_str(&value), source.cause ? source.cause : c->e);
    regex_free(r);
}

static void drop_common_labels(const struct call *c, struct shape *s)
{
    struct shape none = {.closed_by = c->e};
    *s = shape_merge(s, &none, c->mem);
}

// ---- functions whose labels are not those of an argument ---------------------------------------

static size_t count_filters_on(const struct mql_filters *filters, str label)
{
    size_t count = 0;
    for (size_t i = 0; i < filters->count; i++)
        count += str_eq(filters->items[i].label, label);
    return count;
}

// absent() turns the equality filters of its selector into labels. Prometheus and VictoriaMetrics
// differ if a label has several filters or the selector has an offset, so the label is unknown
// then.
static void absent(const struct call *c, struct shape *s)
{
    if (c->e->call.count != 1)
        return;
    const struct mql_expr *arg = c->e->call.args[0];
    bool is_certain = arg->kind == MQL_SELECTOR;
    if (arg->kind == MQL_ROLLUP) {
        is_certain = c->e->call.func->class == MQL_FUNC_ROLLUP && !arg->rollup.step &&
                     !arg->rollup.inherits_step;
        arg = arg->rollup.expr;
    }
    if (arg->kind != MQL_SELECTOR || arg->selector.count != 1)
        return;
    const struct mql_filters *filters = &arg->selector.alternatives[0];
    if (filters->count > SHAPE_FACTS_MAX) {
        forget_all(c, s);
        return;
    }
    for (size_t i = 0; i < filters->count; i++) {
        const struct mql_filter *filter = &filters->items[i];
        if (filter->is_negative || filter->is_regexp)
            continue;
        if (is_certain && filter->value.n && count_filters_on(filters, filter->label) == 1)
            shape_set(s, c->mem, filter->label, filter->value, c->e);
        else
            shape_forget(s, c->mem, filter->label);
    }
}

// ---- the effect of each function on labels ------------------------------------------------------

enum input {
    FROM_SERIES,  // the argument that holds the series, or all of them
    FROM_LABELED, // the first argument; the others must be string literals
    FROM_NOTHING, // one series without labels
};

struct effect {
    const char *names; // of functions, separated by spaces
    edit_fn *edit;
    enum input input;
    size_t texts_min;
};

// A function that is not listed here keeps its argument's labels if filters can be pushed through
// it (funcs.h). The labels of other unlisted functions and aggregates are unknown.
static const struct effect EFFECTS[] = {
    {"sum avg count min max group quantile stddev stdvar distinct geomean mad median mode sum2",
     .edit = group},
    {"count_values quantiles", .edit = group_and_add_label, .texts_min = 1},
    {"histogram", .edit = group_into_buckets},
    {"topk bottomk limitk limit_ratio any share zscore outliersk outliers_iqr outliers_mad",
     .edit = keep},
    {"topk_avg topk_last topk_max topk_median topk_min bottomk_avg bottomk_last bottomk_max "
     "bottomk_median bottomk_min",
     .edit = keep_ranked},
    {"histogram_quantile histogram_share histogram_fraction", .edit = merge_buckets},
    {"histogram_quantiles", .edit = histogram_quantiles},
    {"histogram_avg histogram_stddev histogram_stdvar histogram_over_time prometheus_buckets "
     "buckets_limit",
     .edit = forget_buckets},
    {"count_values_over_time quantiles_over_time", .edit = forget_named, .texts_min = 1},
    {"aggr_over_time rollup rollup_candlestick rollup_delta rollup_deriv rollup_increase "
     "rollup_rate rollup_scrape_interval",
     .edit = forget_rollup},
    {"label_set", .edit = label_set, .input = FROM_LABELED},
    {"label_del", .edit = label_del, .input = FROM_LABELED},
    {"label_keep", .edit = label_keep, .input = FROM_LABELED},
    {"label_copy label_move", .edit = label_copy, .input = FROM_LABELED},
    {"label_lowercase label_uppercase", .edit = label_change_case, .input = FROM_LABELED},
    {"label_replace", .edit = label_replace, .input = FROM_LABELED, .texts_min = 4},
    {"label_join label_map label_transform", .edit = forget_named, .input = FROM_LABELED},
    {"label_match label_mismatch labels_equal", .edit = keep},
    {"drop_common_labels", .edit = drop_common_labels},
    {"info", .edit = forget_all},
    {"absent absent_over_time", .edit = absent, .input = FROM_NOTHING},
    {"scalar timezone_offset rand rand_exponential rand_normal", .edit = keep,
     .input = FROM_NOTHING},
};

static struct effect effect_of(const struct mql_call *call)
{
    const struct mql_func *func = call->func;
    if (call->count == 0) // time(), hour(), …
        return (struct effect){.edit = keep, .input = FROM_NOTHING};
    for (size_t i = 0; i < ARRAY_LEN(EFFECTS); i++) {
        if (str_is_one_of(func->name, EFFECTS[i].names))
            return EFFECTS[i];
    }
    bool keeps = func->class != MQL_FUNC_AGGREGATE &&
                 (func->push == MQL_PUSH_SERIES || func->push == MQL_PUSH_ALL);
    return (struct effect){.edit = keeps ? keep : forget_all};
}

// Returns the possible labels of the arguments that hold the call's series. The other arguments are
// analyzed too, since each may contain an operator whose sides cannot match.
static struct shapes follow_args(struct flow *f, const struct mql_call *call)
{
    struct shapes series = {0};
    bool takes_all = call->func->push == MQL_PUSH_ALL || call->func->push == MQL_PUSH_NONE;
    size_t at = mql_func_series_arg(call->func, call->count);
    if (!takes_all && (at >= call->count || call->args[at]->kind == MQL_STRING))
        shapes_add(&series, f->mem, SHAPE_UNKNOWN);
    for (size_t i = 0; i < call->count && !flow_is_full(f); i++) {
        struct shapes arg = flow_expr(f, call->args[i]);
        if (takes_all || i == at)
            shapes_add_all(&series, f->mem, arg);
    }
    return series;
}

struct shapes flow_call(struct flow *f, const struct mql_expr *e)
{
    const struct mql_call *call = &e->call;
    struct shapes result = follow_args(f, call);
    str *texts = arena_array(f->mem, str, call->count + 1);
    struct call c = {.mem = f->mem, .e = e, .texts = texts};
    for (size_t i = 0; i < call->count; i++) {
        if (call->args[i]->kind == MQL_STRING)
            texts[c.text_count++] = call->args[i]->string.value;
    }
    struct effect effect = effect_of(call);
    if (flow_is_full(f) || c.text_count < effect.texts_min || c.text_count > SHAPE_FACTS_MAX ||
        (effect.input == FROM_LABELED && c.text_count != call->count - 1))
        return shapes_of(f->mem, SHAPE_UNKNOWN);
    if (effect.input == FROM_NOTHING)
        result = shapes_of(f->mem, (struct shape){.closed_by = e});
    for (size_t i = 0; i < result.count; i++)
        effect.edit(&c, &result.items[i]);
    return result;
}
