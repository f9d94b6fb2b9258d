// SPDX-License-Identifier: Apache-2.0
// Aggregates that turn a group into several series, or relate each series to its group.
#include <math.h>

#include "base/text/go/gofmt.h"
#include "rules/metricsql/eval/aggr.h"
#include "rules/metricsql/eval/histogram.h"

bool aggr_share(struct aggr *a, struct mql_vec *group, struct mql_vec *ret)
{
    for (size_t i = 0; i < a->range->points; i++) {
        double sum = 0;
        for (size_t j = 0; j < group->count; j++) {
            double v = group->items[j]->values[i];
            sum += v >= 0 ? v : 0;
        }
        for (size_t j = 0; j < group->count; j++) {
            double *v = &group->items[j]->values[i];
            *v = *v >= 0 ? *v / sum : NAN;
        }
    }
    mql_vec_add_all(ret, a->q->mem, group);
    return true;
}

bool aggr_zscore(struct aggr *a, struct mql_vec *group, struct mql_vec *ret)
{
    for (size_t i = 0; i < a->range->points; i++) {
        double mean = 0, count = 0, squares = 0; // Welford's method, to match upstream's rounding
        for (size_t j = 0; j < group->count; j++) {
            double v = group->items[j]->values[i];
            if (isnan(v))
                continue;
            count++;
            double next = mean + (v - mean) / count;
            squares += (v - mean) * (v - next);
            mean = next;
        }
        double deviation = sqrt(squares / count);
        for (size_t j = 0; j < group->count; j++) {
            double *v = &group->items[j]->values[i];
            *v = (*v - mean) / deviation;
        }
    }
    mql_vec_add_all(ret, a->q->mem, group);
    return true;
}

bool aggr_quantiles(struct aggr *a, struct mql_vec *group, struct mql_vec *ret)
{
    const double *phis = a->given.phis.items;
    size_t first = ret->count;
    for (size_t i = 0; i < a->given.phis.count; i++) {
        struct mql_series *s = eval_like(a->q, group->items[0], a->range->points, NAN);
        if (!s)
            return false;
        mql_series_set(s, a->q->mem, a->given.label, eval_number_text(a->q, phis[i]));
        mql_vec_add(ret, a->q->mem, s);
    }
    for (size_t i = 0; i < a->range->points; i++) {
        struct rollup_window column = aggr_column(a, group, i);
        const double *sorted = mql_sorted(column.scratch, column.values, &column.count);
        for (size_t j = 0; j < a->given.phis.count; j++)
            ret->items[first + j]->values[i] = mql_quantile_sorted(phis[j], sorted, column.count);
    }
    return true;
}

// ---- one series per value ----------------------------------------------------------------------

bool aggr_count_values(struct aggr *a, struct mql_vec *group, struct mql_vec *ret)
{
    defer(buf_done) struct buf text = {0};
    struct rollup_map map = {
        .q = a->q, .origin = group->items[0], .points = a->range->points, .series.mem = a->q->mem};
    for (size_t i = 0; i < group->count; i++) {
        for (size_t point = 0; point < a->range->points && !map.failed; point++) {
            double v = group->items[i]->values[point];
            if (isnan(v))
                continue;
            buf_clear(&text);
            buf_put_f64(&text, v == 0 ? 0 : v, 'f', -1);
            rollup_map_count(&map, a->given.label, buf_str(&text), point);
        }
    }
    return rollup_map_finish(&map, ret);
}

bool aggr_histogram(struct aggr *a, struct mql_vec *group, struct mql_vec *ret)
{
    struct rollup_map map = {
        .q = a->q, .origin = group->items[0], .points = a->range->points, .series.mem = a->q->mem};
    for (size_t i = 0; i < a->range->points && !map.failed; i++) {
        struct rollup_window column = aggr_column(a, group, i);
        column.map = &map;
        rollup_histogram(&column);
    }
    struct mql_vec made = {0};
    return rollup_map_finish(&map, &made) && histogram_to_le(a->q, a->range->points, &made, ret);
}
