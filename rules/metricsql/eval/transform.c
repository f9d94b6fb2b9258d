// SPDX-License-Identifier: Apache-2.0
#include "rules/metricsql/eval/transform.h"

#include <math.h>

// ---- element by element ------------------------------------------------------------------------

static double to_degrees(double v)
{
    return v * 180 / M_PI;
}

static double to_radians(double v)
{
    return v * M_PI / 180;
}

static double sign(double v) // 0 for NaN
{
    return (v > 0) - (v < 0);
}

void transform_drop_name(const struct transform *t, struct mql_series *s)
{
    if (!t->expr->call.keep_metric_names)
        s->name = S("");
}

// If t->func->flag is set, the result keeps the metric name.
static void each_number(struct transform *t, struct mql_series *s)
{
    if (!t->func->flag)
        transform_drop_name(t, s);
    for (size_t i = 0; i < t->range->points; i++)
        s->values[i] = t->func->number(s->values[i]);
}

// Implements clamp, clamp_min and, if t->func->flag is set, clamp_max.
static void each_clamp(struct transform *t, struct mql_series *s)
{
    const double *lower = t->func->flag ? NULL : t->scalars[1];
    const double *upper = t->scalars[t->func->flag ? 1 : 2];
    for (size_t i = 0; i < t->range->points; i++) {
        if (upper && s->values[i] > upper[i])
            s->values[i] = upper[i];
        else if (lower && s->values[i] < lower[i])
            s->values[i] = lower[i];
    }
}

static bool transform_extreme(struct transform *t, struct mql_vec *ret)
{
    const double *a = t->scalars[0], *b = t->scalars[1];
    double *values = eval_constant(t->q, t->range, NAN, ret);
    for (size_t i = 0; values && i < t->range->points; i++) {
        if (!isnan(a[i]) && !isnan(b[i]))
            values[i] = t->func->pair(a[i], b[i], i);
    }
    return values;
}

#define ROUND_DIGITS_MAX 18

// Returns 10 to the power of the number of decimal places of x, as VictoriaMetrics counts them.
static double power_of_places(double x)
{
    double power = 1;
    if (isnan(x) || isinf(x) || x == 0)
        return power;
    for (int i = 0; i < ROUND_DIGITS_MAX; i++, power *= 10) {
        double scaled = x * power;
        if (fabs(scaled - nearbyint(scaled)) <= fabs(scaled) * 1e-15)
            return power;
    }
    return power;
}

static void each_round(struct transform *t, struct mql_series *s)
{
    const double *nearest = t->scalars[1];
    double n = 1, power = 1;
    for (size_t i = 0; i < t->range->points; i++) {
        if (nearest && nearest[i] != n) {
            n = nearest[i];
            power = power_of_places(n);
        }
        double v = s->values[i] + 0.5 * copysign(n, s->values[i]);
        v -= fmod(v, n);
        s->values[i] = trunc(v * power) / power;
    }
}

static uint64_t to_bits(double v) // negative numbers become two's complement
{
    if (v >= 0x1p63)
        return v >= 0x1p64 ? UINT64_MAX : (uint64_t)v;
    return (uint64_t)mql_to_int(v);
}

static void each_bitmap(struct transform *t, struct mql_series *s)
{
    const double *mask = t->scalars[1];
    char op = t->func->variant;
    transform_drop_name(t, s);
    for (size_t i = 0; i < t->range->points; i++) {
        uint64_t a = to_bits(s->values[i]), b = to_bits(mask[i]);
        uint64_t bits = op == '&' ? a & b : op == '|' ? a | b : a ^ b;
        s->values[i] = isnan(s->values[i]) || isnan(mask[i]) ? NAN : (double)bits;
    }
}

// ---- kinds -------------------------------------------------------------------------------------

static bool transform_absent(struct transform *t, struct mql_vec *ret)
{
    return eval_absent(t->q, t->range, t->expr->call.args[0], &t->args[0], false, ret);
}

static bool transform_scalar_of(struct transform *t, struct mql_vec *ret)
{
    const struct mql_expr *arg = t->expr->call.args[0];
    double v = NAN;
    if (arg->kind == MQL_STRING) {
        if (!str_to_f64(arg->string.value, &v))
            v = NAN;
        return eval_constant(t->q, t->range, v, ret);
    }
    if (t->args[0].count != 1)
        return eval_constant(t->q, t->range, NAN, ret);
    t->args[0].items[0]->name = S("");
    t->args[0].items[0]->label_count = 0;
    return transform_add_arg(t, 0, ret);
}

static bool transform_vector(struct transform *t, struct mql_vec *ret)
{
    return transform_add_arg(t, 0, ret);
}

static bool transform_drop_empty(struct transform *t, struct mql_vec *ret)
{
    mql_vec_remove_empty(&t->args[0], t->range->points);
    return transform_add_arg(t, 0, ret);
}

static bool are_scalars(const struct transform *t)
{
    for (size_t i = 0; i < t->count; i++) {
        if (!mql_vec_is_scalar(&t->args[i]))
            return false;
    }
    return true;
}

// Keeps the first of several series with the same name and labels. A list of scalars is kept whole.
static bool transform_union(struct transform *t, struct mql_vec *ret)
{
    if (t->count == 0)
        return eval_constant(t->q, t->range, NAN, ret);
    bool keeps_all = are_scalars(t);
    defer(mql_groups_done) struct mql_groups seen = {.mem = t->q->mem};
    for (size_t i = 0; i < t->count; i++) {
        for (size_t j = 0; j < t->args[i].count; j++) {
            str key = mql_series_key(t->args[i].items[j], t->q->mem);
            if (!keeps_all && mql_groups_find(&seen, key))
                continue;
            mql_groups_get(&seen, key);
            mql_vec_add(ret, t->q->mem, t->args[i].items[j]);
        }
    }
    return true;
}

// ---- the table ---------------------------------------------------------------------------------

#define ROW(text, min, max, letters, ...)                                                          \
    {.name = text, .args_min = min, .args_max = max, .kinds = letters, __VA_ARGS__}
#define T(text, min, max, kinds, ...)    ROW(text, min, max, kinds, .fn = __VA_ARGS__)
#define EACH(text, min, max, kinds, ...) ROW(text, min, max, kinds, .each = __VA_ARGS__)
#define SERIES(text, ...)                EACH(text, 1, 1, "v", __VA_ARGS__)
#define NUMBER(text, ...)                SERIES(text, each_number, .number = __VA_ARGS__)
#define RUNNING(text, f, is_range)       SERIES(text, each_running, .pair = f, .flag = is_range)
#define DATE(text, field)                T(text, 0, 1, "v", transform_date, .variant = field)
#define ANY                              ARGS_ANY

// Sorted by name.
static const struct transform_func FUNCS[] = {
    T("", 0, ANY, "v", transform_union),
    NUMBER("abs", fabs),
    T("absent", 1, 1, "v", transform_absent),
    NUMBER("acos", acos),
    NUMBER("acosh", acosh),
    NUMBER("asin", asin),
    NUMBER("asinh", asinh),
    NUMBER("atan", atan),
    NUMBER("atanh", atanh),
    EACH("bitmap_and", 2, 2, "vn", each_bitmap, .variant = '&'),
    EACH("bitmap_or", 2, 2, "vn", each_bitmap, .variant = '|'),
    EACH("bitmap_xor", 2, 2, "vn", each_bitmap, .variant = '^'),
    T("buckets_limit", 2, 2, "nv", transform_buckets_limit),
    NUMBER("ceil", ceil, .flag = true),
    EACH("clamp", 3, 3, "vn", each_clamp),
    EACH("clamp_max", 2, 2, "vn", each_clamp, .flag = true),
    EACH("clamp_min", 2, 2, "vn", each_clamp),
    NUMBER("cos", cos),
    NUMBER("cosh", cosh),
    DATE("day_of_month", 'd'),
    DATE("day_of_week", 'w'),
    DATE("day_of_year", 'j'),
    DATE("days_in_month", 'n'),
    NUMBER("deg", to_degrees),
    T("drop_common_labels", 1, ANY, "v", transform_drop_common_labels),
    T("drop_empty_series", 1, 1, "v", transform_drop_empty),
    T("end", 0, 0, "v", transform_constant),
    NUMBER("exp", exp),
    NUMBER("floor", floor, .flag = true),
    T("histogram_avg", 1, 1, "v", transform_histogram_avg),
    T("histogram_fraction", 3, 3, "nnv", transform_histogram_fraction),
    T("histogram_quantile", 2, 3, "nvs", transform_histogram_estimate),
    T("histogram_quantiles", 3, ANY, "sv", transform_histogram_quantiles),
    T("histogram_share", 2, 3, "nvs", transform_histogram_estimate, .flag = true),
    T("histogram_stddev", 1, 1, "v", transform_histogram_stddev),
    T("histogram_stdvar", 1, 1, "v", transform_histogram_stdvar),
    DATE("hour", 'H'),
    SERIES("interpolate", each_interpolate),
    SERIES("keep_last_value", each_keep_last),
    SERIES("keep_next_value", each_keep_next),
    EACH("label_copy", 1, ANY, "vp", each_label_copy),
    EACH("label_del", 1, ANY, "vs", each_label_del),
    EACH("label_graphite_group", 2, ANY, "vn", each_label_graphite_group),
    EACH("label_join", 3, ANY, "vs", each_label_join),
    EACH("label_keep", 1, ANY, "vs", each_label_keep),
    EACH("label_lowercase", 2, ANY, "vs", each_label_case),
    EACH("label_map", 2, ANY, "vsp", each_label_map),
    T("label_match", 3, 3, "vs", transform_label_match, .flag = true),
    T("label_mismatch", 3, 3, "vs", transform_label_match),
    EACH("label_move", 1, ANY, "vp", each_label_copy, .flag = true),
    T("label_replace", 5, 5, "vs", transform_label_replace),
    EACH("label_set", 1, ANY, "vp", each_label_set),
    T("label_transform", 4, 4, "vs", transform_label_transform),
    EACH("label_uppercase", 2, ANY, "vs", each_label_case, .flag = true),
    EACH("label_value", 2, 2, "vs", each_label_value),
    T("labels_equal", 3, ANY, "vs", transform_labels_equal),
    T("limit_offset", 3, 3, "v", transform_limit_offset),
    NUMBER("ln", log),
    NUMBER("log10", log10),
    NUMBER("log2", log2),
    T("max_of", 2, 2, "n", transform_extreme, .pair = running_max),
    T("min_of", 2, 2, "n", transform_extreme, .pair = running_min),
    DATE("minute", 'M'),
    DATE("month", 'm'),
    T("now", 0, 0, "v", transform_constant),
    T("pi", 0, 0, "v", transform_constant),
    T("prometheus_buckets", 1, 1, "v", transform_prometheus_buckets),
    NUMBER("rad", to_radians),
    T("rand", 0, 1, "n", transform_rand, .draw = gorand_unit),
    T("rand_exponential", 0, 1, "n", transform_rand, .draw = gorand_exponential),
    T("rand_normal", 0, 1, "n", transform_rand, .draw = gorand_normal),
    T("range", 0, 0, "v", transform_constant),
    RUNNING("range_avg", running_avg, true),
    SERIES("range_first", each_first),
    SERIES("range_last", each_last),
    SERIES("range_linear_regression", each_linear_regression),
    SERIES("range_mad", each_statistic, .statistic = rollup_mad),
    RUNNING("range_max", running_max, true),
    RUNNING("range_min", running_min, true),
    T("range_normalize", 0, ANY, "v", transform_range_normalize),
    EACH("range_quantile", 2, 2, "nv", each_quantile),
    SERIES("range_stddev", each_statistic, .statistic = rollup_stddev),
    SERIES("range_stdvar", each_statistic, .statistic = rollup_stdvar),
    RUNNING("range_sum", running_sum, true),
    EACH("range_trim_outliers", 2, 2, "nv", each_trim_outliers),
    EACH("range_trim_spikes", 2, 2, "nv", each_trim_spikes),
    EACH("range_trim_zscore", 2, 2, "nv", each_trim_zscore),
    SERIES("range_zscore", each_zscore),
    SERIES("remove_resets", each_remove_resets),
    EACH("round", 1, 2, "vn", each_round),
    RUNNING("running_avg", running_avg, false),
    RUNNING("running_max", running_max, false),
    RUNNING("running_min", running_min, false),
    RUNNING("running_sum", running_sum, false),
    T("scalar", 1, 1, "v", transform_scalar_of),
    NUMBER("sgn", sign),
    NUMBER("sin", sin),
    NUMBER("sinh", sinh),
    EACH("smooth_exponential", 2, 2, "vn", each_smooth_exponential),
    T("sort", 1, 1, "v", transform_sort),
    T("sort_by_label", 2, ANY, "v", transform_sort_by_label),
    T("sort_by_label_desc", 2, ANY, "v", transform_sort_by_label, .flag = true),
    T("sort_by_label_numeric", 2, ANY, "v", transform_sort_by_label_numeric),
    T("sort_by_label_numeric_desc", 2, ANY, "v", transform_sort_by_label_numeric, .flag = true),
    T("sort_desc", 1, 1, "v", transform_sort, .flag = true),
    NUMBER("sqrt", sqrt),
    T("start", 0, 0, "v", transform_constant),
    T("step", 0, 0, "v", transform_constant),
    NUMBER("tan", tan),
    NUMBER("tanh", tanh),
    T("time", 0, 0, "v", transform_time),
    T("timezone_offset", 1, 1, "v", transform_timezone_offset),
    T("union", 0, ANY, "v", transform_union),
    T("vector", 1, 1, "v", transform_vector),
    DATE("year", 'Y'),
};

static bool read_args(struct transform *t)
{
    t->scalars = arena_array(t->q->mem, const double *, t->count + 1);
    t->strings = arena_array(t->q->mem, str, t->count + 1);
    const char *kind = t->func->kinds;
    for (size_t i = 0; i < t->count; i++, kind += kind[1] != '\0') {
        bool is_first_pair = *kind == 'p' && t->func->kinds + i == kind;
        if (is_first_pair && (t->count - i) % 2 != 0)
            return err_set(t->q->err, ERR_INVALID,
                           "the number of string args must be even; got %zu", t->count - i);
        if (*kind == 'n' && !arg_scalar(t->q, &t->args[i], i, &t->scalars[i]))
            return false;
        if (char_is_one_of(*kind, "sp") &&
            !arg_string(t->q, t->range, &t->args[i], i, &t->strings[i]))
            return false;
    }
    return true;
}

static bool run(struct transform *t, struct mql_vec *ret)
{
    if (!args_check(t->q, t->count, t->func->args_min, t->func->args_max) || !read_args(t))
        return false;
    if (t->func->fn)
        return t->func->fn(t, ret);
    size_t at = strcspn(t->func->kinds, "v");
    for (size_t i = 0; i < t->args[at].count; i++) {
        t->func->each(t, t->args[at].items[i]);
        if (!eval_has_room(t->q, 0))
            return false;
    }
    return transform_add_arg(t, at, ret);
}

bool eval_transform(struct eval *q, const struct range *r, const struct mql_expr *e,
                    struct mql_vec *ret)
{
    struct transform t = {.q = q,
                          .range = r,
                          .expr = e,
                          .func = EVAL_FIND(e->call.func->name, FUNCS),
                          .count = e->call.count};
    if (!t.func)
        return eval_unsupported(q, e->call.name);
    t.args = eval_args(q, r, &e->call);
    return t.args && (run(&t, ret) || eval_fail(q, e));
}
