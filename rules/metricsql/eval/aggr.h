// SPDX-License-Identifier: Apache-2.0
// aggr.h: aggregate functions, which group series and compute a result for each group.
#pragma once
#include "rules/metricsql/eval/eval_internal.h"

struct aggr {
    struct eval *q;
    const struct range *range;
    const struct mql_call *call;
    const struct mql_vec *args;
    const struct aggr_func *func;
    struct mql_modifier modifier; // the call's modifier; count_values changes it
    // The function's arguments other than its series.
    const double *scalar; // one value per point
    int64_t number;
    str label;
    const double *phis;
    size_t phi_count;
};

// Reduces the values that a group has at one point. NaNs are already removed.
typedef double aggr_column_fn(struct aggr *a, size_t point, const double *values, size_t count);
// Adds the result series of one group to `ret`. The group is never empty.
typedef bool aggr_group_fn(struct aggr *a, struct mql_vec *group, struct mql_vec *ret);

struct aggr_func {
    const char *name;
    aggr_column_fn *column; // if NULL, `group` is used instead
    aggr_group_fn *group;
    bool (*read)(struct aggr *a); // reads the other arguments; NULL if all are series
    size_t args_min, args_max;
    bool keeps_labels; // results keep their own labels, instead of the group's
    // Upstream computes it incrementally, which keeps series without values (takes_empty in
    // aggr.c).
    bool is_incremental;
    double (*statistic)(struct aggr *a, const double *values); // what topk_avg and the like rank by
    bool is_bottom;
};

// Returns the group's values at one point, without NaNs. Valid until the next call.
const double *aggr_column(struct aggr *a, const struct mql_vec *group, size_t point,
                          size_t *ret_count);
// Removes the labels that are not part of the grouping.
void aggr_group_labels(const struct aggr *a, struct mql_series *s);

aggr_column_fn aggr_sum, aggr_sum2, aggr_min, aggr_max, aggr_avg, aggr_count, aggr_group;
aggr_column_fn aggr_stddev, aggr_stdvar, aggr_geomean, aggr_distinct, aggr_mode, aggr_mad;
aggr_column_fn aggr_median, aggr_quantile;
aggr_group_fn aggr_any, aggr_share, aggr_zscore, aggr_histogram, aggr_count_values, aggr_quantiles;
aggr_group_fn aggr_topk, aggr_topk_range, aggr_limitk, aggr_outliersk, aggr_outliers_mad;
aggr_group_fn aggr_outliers_iqr;

double aggr_stat_min(struct aggr *a, const double *values);
double aggr_stat_max(struct aggr *a, const double *values);
double aggr_stat_avg(struct aggr *a, const double *values);
double aggr_stat_median(struct aggr *a, const double *values);
double aggr_stat_last(struct aggr *a, const double *values);
