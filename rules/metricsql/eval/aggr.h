// SPDX-License-Identifier: Apache-2.0
// aggr.h: aggregate functions, which group series and compute a result for each group.
#pragma once
#include "rules/metricsql/eval/rollup.h"

struct aggr {
    struct eval *q;
    const struct range *range;
    const struct mql_call *call;
    const struct mql_vec *args;
    const struct aggr_func *func;
    struct mql_modifier modifier; // the call's modifier; count_values changes it
    struct rollup_args given;     // the function's arguments other than its series
};

// Adds the result series of one group to `ret`. The group is never empty.
typedef bool aggr_group_fn(struct aggr *a, struct mql_vec *group, struct mql_vec *ret);

struct aggr_func {
    const char *name;
    aggr_group_fn *group;
    // Reduces the values that a group has at one point, or for topk_avg and the like, the values of
    // one series. NaNs are already removed.
    rollup_fn *reduce;
    bool (*read)(struct aggr *a); // reads the other arguments; NULL if all are series
    size_t args_min, args_max;
    bool keeps_labels; // results keep their own labels, instead of the group's
    // Upstream computes it incrementally, which keeps series without values (takes_empty in
    // aggr.c).
    bool is_incremental;
    bool is_bottom;
};

// Returns the group's values at one point, without NaNs. Valid until the next call.
struct rollup_window aggr_column(struct aggr *a, const struct mql_vec *group, size_t point);
// Removes the labels that are not part of the grouping.
void aggr_group_labels(const struct aggr *a, struct mql_series *s);

aggr_group_fn aggr_any, aggr_share, aggr_zscore, aggr_histogram, aggr_count_values, aggr_quantiles;
aggr_group_fn aggr_topk, aggr_topk_range, aggr_limitk, aggr_outliersk, aggr_outliers;
