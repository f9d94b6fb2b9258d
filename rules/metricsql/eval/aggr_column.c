// SPDX-License-Identifier: Apache-2.0
// Aggregates that reduce a group to one series, point by point.
#include <math.h>

#include "rules/metricsql/eval/aggr.h"

double aggr_sum(UNUSED struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    double sum = 0;
    for (size_t i = 0; i < count; i++)
        sum += values[i];
    return sum;
}

double aggr_sum2(UNUSED struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    double sum = 0;
    for (size_t i = 0; i < count; i++)
        sum += values[i] * values[i];
    return sum;
}

double aggr_min(UNUSED struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    double min = values[0];
    for (size_t i = 1; i < count; i++)
        min = MIN(values[i], min);
    return min;
}

double aggr_max(UNUSED struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    double max = values[0];
    for (size_t i = 1; i < count; i++)
        max = MAX(values[i], max);
    return max;
}

double aggr_avg(struct aggr *a, size_t point, const double *values, size_t count)
{
    return aggr_sum(a, point, values, count) / (double)count;
}

double aggr_count(UNUSED struct aggr *a, UNUSED size_t point, UNUSED const double *values,
                  size_t count)
{
    return (double)count;
}

double aggr_group(UNUSED struct aggr *a, UNUSED size_t point, UNUSED const double *values,
                  UNUSED size_t count)
{
    return 1;
}

double aggr_stdvar(UNUSED struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    return mql_stdvar(values, count);
}

double aggr_stddev(UNUSED struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    return sqrt(mql_stdvar(values, count));
}

double aggr_geomean(UNUSED struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    double product = 1;
    for (size_t i = 0; i < count; i++)
        product *= values[i];
    return pow(product, 1 / (double)count);
}

double aggr_distinct(struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    size_t distinct = 0;
    const double *sorted = mql_sorted(&a->q->scratch, values, &count);
    for (size_t i = 0; i < count; i++)
        distinct += i == 0 || sorted[i] != sorted[i - 1];
    return (double)distinct;
}

double aggr_mode(struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    double *sorted = mql_sorted(&a->q->scratch, values, &count);
    return mql_mode(NAN, sorted, count);
}

double aggr_mad(struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    return mql_mad(&a->q->scratch, values, count);
}

double aggr_median(struct aggr *a, UNUSED size_t point, const double *values, size_t count)
{
    return mql_quantile(&a->q->scratch, 0.5, values, count);
}

double aggr_quantile(struct aggr *a, size_t point, const double *values, size_t count)
{
    return mql_quantile(&a->q->scratch, a->scalar[point], values, count);
}
