// SPDX-License-Identifier: Apache-2.0
#include "rules/metricsql/funcs.h"

#define FUNC(text, class, push, arg)                                                               \
    {                                                                                              \
        {"" text, sizeof(text) - 1}, class, push, arg                                              \
    }
#define ROLLUP(text, push, arg)    FUNC(text, MQL_FUNC_ROLLUP, MQL_PUSH_##push, arg)
#define TRANSFORM(text, push, arg) FUNC(text, MQL_FUNC_TRANSFORM, MQL_PUSH_##push, arg)
#define AGGREGATE(text, push, arg) FUNC(text, MQL_FUNC_AGGREGATE, MQL_PUSH_##push, arg)

// Sorted by name. The empty name is union, written as (a, b). Functions marked "PromQL" exist in
// Prometheus but not in VictoriaMetrics.
static const struct mql_func FUNCS[] = {
    TRANSFORM("", ALL, 0),
    TRANSFORM("abs", SERIES, 0),
    TRANSFORM("absent", NONE, 0),
    ROLLUP("absent_over_time", NONE, 0),
    TRANSFORM("acos", SERIES, 0),
    TRANSFORM("acosh", SERIES, 0),
    ROLLUP("aggr_over_time", SERIES, 1),
    AGGREGATE("any", ALL, 0),
    ROLLUP("ascent_over_time", SERIES, 0),
    TRANSFORM("asin", SERIES, 0),
    TRANSFORM("asinh", SERIES, 0),
    TRANSFORM("atan", SERIES, 0),
    TRANSFORM("atanh", SERIES, 0),
    AGGREGATE("avg", ALL, 0),
    ROLLUP("avg_over_time", SERIES, 0),
    TRANSFORM("bitmap_and", SERIES, 0),
    TRANSFORM("bitmap_or", SERIES, 0),
    TRANSFORM("bitmap_xor", SERIES, 0),
    AGGREGATE("bottomk", SERIES, 1),
    AGGREGATE("bottomk_avg", SERIES, 1),
    AGGREGATE("bottomk_last", SERIES, 1),
    AGGREGATE("bottomk_max", SERIES, 1),
    AGGREGATE("bottomk_median", SERIES, 1),
    AGGREGATE("bottomk_min", SERIES, 1),
    TRANSFORM("buckets_limit", SERIES, 1),
    TRANSFORM("ceil", SERIES, 0),
    ROLLUP("changes", SERIES, 0),
    ROLLUP("changes_prometheus", SERIES, 0),
    TRANSFORM("clamp", SERIES, 0),
    TRANSFORM("clamp_max", SERIES, 0),
    TRANSFORM("clamp_min", SERIES, 0),
    TRANSFORM("cos", SERIES, 0),
    TRANSFORM("cosh", SERIES, 0),
    AGGREGATE("count", ALL, 0),
    ROLLUP("count_eq_over_time", SERIES, 0),
    ROLLUP("count_gt_over_time", SERIES, 0),
    ROLLUP("count_le_over_time", SERIES, 0),
    ROLLUP("count_ne_over_time", SERIES, 0),
    ROLLUP("count_over_time", SERIES, 0),
    AGGREGATE("count_values", COUNT_VALUES, 1),
    ROLLUP("count_values_over_time", COUNT_VALUES, 1),
    TRANSFORM("day_of_month", SERIES, 0),
    TRANSFORM("day_of_week", SERIES, 0),
    TRANSFORM("day_of_year", SERIES, 0),
    TRANSFORM("days_in_month", SERIES, 0),
    ROLLUP("decreases_over_time", SERIES, 0),
    ROLLUP("default_rollup", SERIES, 0),
    TRANSFORM("deg", SERIES, 0),
    ROLLUP("delta", SERIES, 0),
    ROLLUP("delta_prometheus", SERIES, 0),
    ROLLUP("deriv", SERIES, 0),
    ROLLUP("deriv_fast", SERIES, 0),
    ROLLUP("descent_over_time", SERIES, 0),
    AGGREGATE("distinct", ALL, 0),
    ROLLUP("distinct_over_time", SERIES, 0),
    ROLLUP("double_exponential_smoothing", SERIES, 0), // PromQL
    TRANSFORM("drop_common_labels", NONE, 0),
    TRANSFORM("drop_empty_series", SERIES, 0),
    ROLLUP("duration_over_time", SERIES, 0),
    TRANSFORM("end", NONE, 0),
    TRANSFORM("exp", SERIES, 0),
    ROLLUP("first_over_time", SERIES, 0),
    TRANSFORM("floor", SERIES, 0),
    AGGREGATE("geomean", ALL, 0),
    ROLLUP("geomean_over_time", SERIES, 0),
    AGGREGATE("group", ALL, 0),
    AGGREGATE("histogram", ALL, 0),
    TRANSFORM("histogram_avg", SERIES, 0),
    TRANSFORM("histogram_count", SERIES, 0), // PromQL
    TRANSFORM("histogram_fraction", SERIES, 2),
    ROLLUP("histogram_over_time", SERIES, 0),
    TRANSFORM("histogram_quantile", SERIES, 1),
    TRANSFORM("histogram_quantiles", SERIES, MQL_ARG_LAST),
    TRANSFORM("histogram_share", SERIES, 1),
    TRANSFORM("histogram_stddev", SERIES, 0),
    TRANSFORM("histogram_stdvar", SERIES, 0),
    TRANSFORM("histogram_sum", SERIES, 0), // PromQL
    ROLLUP("hoeffding_bound_lower", SERIES, 1),
    ROLLUP("hoeffding_bound_upper", SERIES, 1),
    ROLLUP("holt_winters", SERIES, 0),
    TRANSFORM("hour", SERIES, 0),
    ROLLUP("idelta", SERIES, 0),
    ROLLUP("ideriv", SERIES, 0),
    ROLLUP("increase", SERIES, 0),
    ROLLUP("increase_prometheus", SERIES, 0),
    ROLLUP("increase_pure", SERIES, 0),
    ROLLUP("increases_over_time", SERIES, 0),
    TRANSFORM("info", NONE, 0), // PromQL
    ROLLUP("integrate", SERIES, 0),
    TRANSFORM("interpolate", SERIES, 0),
    ROLLUP("irate", SERIES, 0),
    TRANSFORM("keep_last_value", SERIES, 0),
    TRANSFORM("keep_next_value", SERIES, 0),
    TRANSFORM("label_copy", LABEL_COPY, 0),
    TRANSFORM("label_del", LABEL_DEL, 0),
    TRANSFORM("label_graphite_group", SERIES, 0),
    TRANSFORM("label_join", LABEL_REPLACE, 0),
    TRANSFORM("label_keep", LABEL_KEEP, 0),
    TRANSFORM("label_lowercase", LABEL_DEL, 0),
    TRANSFORM("label_map", LABEL_REPLACE, 0),
    TRANSFORM("label_match", LABEL_REPLACE, 0),
    TRANSFORM("label_mismatch", LABEL_REPLACE, 0),
    TRANSFORM("label_move", LABEL_COPY, 0),
    TRANSFORM("label_replace", LABEL_REPLACE, 0),
    TRANSFORM("label_set", LABEL_SET, 0),
    TRANSFORM("label_transform", LABEL_REPLACE, 0),
    TRANSFORM("label_uppercase", LABEL_DEL, 0),
    TRANSFORM("label_value", SERIES, 0),
    TRANSFORM("labels_equal", LABEL_DEL, 0),
    ROLLUP("lag", SERIES, 0),
    ROLLUP("last_over_time", SERIES, 0),
    ROLLUP("lifetime", SERIES, 0),
    TRANSFORM("limit_offset", SERIES, 2),
    AGGREGATE("limit_ratio", SERIES, 1), // PromQL
    AGGREGATE("limitk", SERIES, 1),
    TRANSFORM("ln", SERIES, 0),
    TRANSFORM("log10", SERIES, 0),
    TRANSFORM("log2", SERIES, 0),
    AGGREGATE("mad", ALL, 0),
    ROLLUP("mad_over_time", SERIES, 0),
    AGGREGATE("max", ALL, 0),
    TRANSFORM("max_of", NONE, 0), // PromQL
    ROLLUP("max_over_time", SERIES, 0),
    AGGREGATE("median", ALL, 0),
    ROLLUP("median_over_time", SERIES, 0),
    AGGREGATE("min", ALL, 0),
    TRANSFORM("min_of", NONE, 0), // PromQL
    ROLLUP("min_over_time", SERIES, 0),
    TRANSFORM("minute", SERIES, 0),
    AGGREGATE("mode", ALL, 0),
    ROLLUP("mode_over_time", SERIES, 0),
    TRANSFORM("month", SERIES, 0),
    TRANSFORM("now", NONE, 0),
    ROLLUP("outlier_iqr_over_time", SERIES, 0),
    AGGREGATE("outliers_iqr", SERIES, 0),
    AGGREGATE("outliers_mad", SERIES, 1),
    AGGREGATE("outliersk", SERIES, 1),
    TRANSFORM("pi", NONE, 0),
    ROLLUP("predict_linear", SERIES, 0),
    ROLLUP("present_over_time", SERIES, 0),
    TRANSFORM("prometheus_buckets", SERIES, 0),
    AGGREGATE("quantile", SERIES, 1),
    ROLLUP("quantile_over_time", SERIES, 1),
    AGGREGATE("quantiles", SERIES, MQL_ARG_LAST),
    ROLLUP("quantiles_over_time", SERIES, MQL_ARG_LAST),
    TRANSFORM("rad", SERIES, 0),
    TRANSFORM("rand", SERIES, 0),
    TRANSFORM("rand_exponential", SERIES, 0),
    TRANSFORM("rand_normal", SERIES, 0),
    TRANSFORM("range", NONE, 0), // PromQL
    TRANSFORM("range_avg", SERIES, 0),
    TRANSFORM("range_first", SERIES, 0),
    TRANSFORM("range_last", SERIES, 0),
    TRANSFORM("range_linear_regression", SERIES, 0),
    TRANSFORM("range_mad", SERIES, 0),
    TRANSFORM("range_max", SERIES, 0),
    TRANSFORM("range_min", SERIES, 0),
    TRANSFORM("range_normalize", ALL, 0),
    ROLLUP("range_over_time", SERIES, 0),
    TRANSFORM("range_quantile", SERIES, 1),
    TRANSFORM("range_stddev", SERIES, 0),
    TRANSFORM("range_stdvar", SERIES, 0),
    TRANSFORM("range_sum", SERIES, 0),
    TRANSFORM("range_trim_outliers", SERIES, 1),
    TRANSFORM("range_trim_spikes", SERIES, 1),
    TRANSFORM("range_trim_zscore", SERIES, 1),
    TRANSFORM("range_zscore", SERIES, 0),
    ROLLUP("rate", SERIES, 0),
    ROLLUP("rate_over_sum", SERIES, 0),
    ROLLUP("rate_prometheus", SERIES, 0),
    TRANSFORM("remove_resets", SERIES, 0),
    ROLLUP("resets", SERIES, 0),
    ROLLUP("rollup", SERIES, 0),
    ROLLUP("rollup_candlestick", SERIES, 0),
    ROLLUP("rollup_delta", SERIES, 0),
    ROLLUP("rollup_deriv", SERIES, 0),
    ROLLUP("rollup_increase", SERIES, 0),
    ROLLUP("rollup_rate", SERIES, 0),
    ROLLUP("rollup_scrape_interval", SERIES, 0),
    TRANSFORM("round", SERIES, 0),
    TRANSFORM("running_avg", SERIES, 0),
    TRANSFORM("running_max", SERIES, 0),
    TRANSFORM("running_min", SERIES, 0),
    TRANSFORM("running_sum", SERIES, 0),
    TRANSFORM("scalar", NONE, 0),
    ROLLUP("scrape_interval", SERIES, 0),
    TRANSFORM("sgn", SERIES, 0),
    AGGREGATE("share", ALL, 0),
    ROLLUP("share_eq_over_time", SERIES, 0),
    ROLLUP("share_gt_over_time", SERIES, 0),
    ROLLUP("share_le_over_time", SERIES, 0),
    TRANSFORM("sin", SERIES, 0),
    TRANSFORM("sinh", SERIES, 0),
    TRANSFORM("smooth_exponential", SERIES, 0),
    TRANSFORM("sort", SERIES, 0),
    TRANSFORM("sort_by_label", SERIES, 0),
    TRANSFORM("sort_by_label_desc", SERIES, 0),
    TRANSFORM("sort_by_label_numeric", SERIES, 0),
    TRANSFORM("sort_by_label_numeric_desc", SERIES, 0),
    TRANSFORM("sort_desc", SERIES, 0),
    TRANSFORM("sqrt", SERIES, 0),
    ROLLUP("stale_samples_over_time", SERIES, 0),
    TRANSFORM("start", NONE, 0),
    TRANSFORM("start_timestamp", SERIES, 0), // PromQL
    AGGREGATE("stddev", ALL, 0),
    ROLLUP("stddev_over_time", SERIES, 0),
    AGGREGATE("stdvar", ALL, 0),
    ROLLUP("stdvar_over_time", SERIES, 0),
    TRANSFORM("step", NONE, 0),
    AGGREGATE("sum", ALL, 0),
    AGGREGATE("sum2", ALL, 0),
    ROLLUP("sum2_over_time", SERIES, 0),
    ROLLUP("sum_eq_over_time", SERIES, 0),
    ROLLUP("sum_gt_over_time", SERIES, 0),
    ROLLUP("sum_le_over_time", SERIES, 0),
    ROLLUP("sum_over_time", SERIES, 0),
    TRANSFORM("tan", SERIES, 0),
    TRANSFORM("tanh", SERIES, 0),
    ROLLUP("tfirst_over_time", SERIES, 0),
    TRANSFORM("time", NONE, 0),
    ROLLUP("timestamp", SERIES, 0),
    ROLLUP("timestamp_with_name", SERIES, 0),
    TRANSFORM("timezone_offset", SERIES, 0),
    ROLLUP("tlast_change_over_time", SERIES, 0),
    ROLLUP("tlast_over_time", SERIES, 0),
    ROLLUP("tmax_over_time", SERIES, 0),
    ROLLUP("tmin_over_time", SERIES, 0),
    AGGREGATE("topk", SERIES, 1),
    AGGREGATE("topk_avg", SERIES, 1),
    AGGREGATE("topk_last", SERIES, 1),
    AGGREGATE("topk_max", SERIES, 1),
    AGGREGATE("topk_median", SERIES, 1),
    AGGREGATE("topk_min", SERIES, 1),
    ROLLUP("ts_of_first_over_time", SERIES, 0), // PromQL
    ROLLUP("ts_of_last_over_time", SERIES, 0),  // PromQL
    ROLLUP("ts_of_max_over_time", SERIES, 0),   // PromQL
    ROLLUP("ts_of_min_over_time", SERIES, 0),   // PromQL
    TRANSFORM("union", ALL, 0),
    TRANSFORM("vector", SERIES, 0),
    TRANSFORM("year", SERIES, 0),
    AGGREGATE("zscore", ALL, 0),
    ROLLUP("zscore_over_time", SERIES, 0),
};

#define FUNC_BYTES_MAX 28

const struct mql_func *mql_func_find(str name)
{
    char text[FUNC_BYTES_MAX];
    if (name.n > sizeof(text))
        return NULL;
    for (size_t i = 0; i < name.n; i++) {
        text[i] = name.p[i];
        if (text[i] >= 'A' && text[i] <= 'Z')
            text[i] = (char)(text[i] | 0x20);
    }
    size_t low = 0, high = ARRAY_LEN(FUNCS);
    while (low < high) {
        size_t middle = (low + high) / 2;
        int order = str_cmp(FUNCS[middle].name, str_from(text, name.n));
        if (order == 0)
            return &FUNCS[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

bool mql_func_is_aggregate(str name)
{
    const struct mql_func *f = mql_func_find(name);
    return f && f->class == MQL_FUNC_AGGREGATE;
}

size_t mql_func_series_arg(const struct mql_func *f, size_t count)
{
    if (f->series_arg == MQL_ARG_LAST)
        return count > 0 ? count - 1 : 0;
    return (size_t)f->series_arg;
}
