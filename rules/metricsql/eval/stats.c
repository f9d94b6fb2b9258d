// SPDX-License-Identifier: Apache-2.0
#include "rules/metricsql/eval/stats.h"

#include <math.h>

static int cmp_numbers(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

void mql_sort_numbers(double *values, size_t count)
{
    if (count > 1)
        qsort(values, count, sizeof(*values), cmp_numbers);
}

double *mql_without_gaps(struct mql_scratch *s, const double *values, size_t *count)
{
    vec_reserve(s, *count + 1);
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        if (!isnan(values[i]))
            s->items[kept++] = values[i];
    }
    *count = kept;
    return s->items;
}

double *mql_sorted(struct mql_scratch *s, const double *values, size_t *count)
{
    double *copy = mql_without_gaps(s, values, count);
    mql_sort_numbers(copy, *count);
    return copy;
}

double mql_quantile_sorted(double phi, const double *sorted, size_t count)
{
    if (count == 0 || isnan(phi))
        return NAN;
    if (phi < 0)
        return -INFINITY;
    if (phi > 1)
        return INFINITY;
    double rank = phi * (double)(count - 1);
    double weight = rank - floor(rank);
    size_t lower = (size_t)floor(rank);
    size_t upper = MIN(count - 1, lower + 1);
    return sorted[lower] * (1 - weight) + sorted[upper] * weight;
}

double mql_quantile(struct mql_scratch *s, double phi, const double *values, size_t count)
{
    const double *sorted = mql_sorted(s, values, &count);
    return mql_quantile_sorted(phi, sorted, count);
}

double mql_mad(struct mql_scratch *s, const double *values, size_t count)
{
    double *copy = mql_sorted(s, values, &count), median = mql_quantile_sorted(0.5, copy, count);
    for (size_t i = 0; i < count; i++)
        copy[i] = fabs(copy[i] - median);
    return mql_quantile(s, 0.5, copy, count); // The buffer has room, so it does not move.
}

// An outlier is this many interquartile ranges beyond a quartile (Tukey's fences).
#define IQR_FENCE 1.5

struct mql_fence mql_iqr_fence(struct mql_scratch *s, const double *values, size_t count)
{
    const double *sorted = mql_sorted(s, values, &count);
    double lower = mql_quantile_sorted(0.25, sorted, count);
    double upper = mql_quantile_sorted(0.75, sorted, count);
    double width = IQR_FENCE * (upper - lower);
    return (struct mql_fence){lower - width, upper + width};
}

// Uses Welford's method in the order of the values, to match upstream's rounding.
double mql_stdvar(const double *values, size_t count)
{
    if (count == 1)
        return 0;
    double mean = 0, n = 0, squares = 0;
    for (size_t i = 0; i < count; i++) {
        double v = values[i];
        if (isnan(v))
            continue;
        n++;
        double next = mean + (v - mean) / n;
        squares += (v - mean) * (v - next);
        mean = next;
    }
    return n > 0 ? squares / n : NAN;
}

double mql_mean(const double *values, size_t count)
{
    double sum = 0, n = 0;
    for (size_t i = 0; i < count; i++) {
        if (!isnan(values[i])) {
            sum += values[i];
            n++;
        }
    }
    return sum / n;
}

double mql_mode(double previous, double *values, size_t count)
{
    if (count == 0)
        return previous;
    mql_sort_numbers(values, count);
    double mode = previous, current = previous;
    ptrdiff_t longest = 0, start = -1; // `previous` acts as the value at index -1
    for (size_t i = 0; i <= count; i++) {
        if (i < count && values[i] == current)
            continue;
        ptrdiff_t run = (ptrdiff_t)i - start;
        if (run > longest || isnan(mode)) {
            longest = run;
            mode = current;
        }
        start = (ptrdiff_t)i;
        current = i < count ? values[i] : current;
    }
    return mode;
}

static bool are_equal(const double *values, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (values[i] != values[i - 1])
            return false;
    }
    return true;
}

#define REGRESSION_SPREAD_MIN 1e-6 // in s²; timestamps closer than this give no slope

struct mql_line mql_regression(const double *values, const int64_t *timestamps, size_t count,
                               int64_t at)
{
    if (count == 0)
        return (struct mql_line){NAN, NAN};
    if (are_equal(values, count))
        return (struct mql_line){values[0], 0};
    double n = 0, v_sum = 0, t_sum = 0, tv_sum = 0, tt_sum = 0;
    for (size_t i = 0; i < count; i++) {
        if (isnan(values[i]))
            continue;
        double t = (double)(timestamps[i] - at) / 1e3;
        v_sum += values[i];
        t_sum += t;
        tv_sum += t * values[i];
        tt_sum += t * t;
        n++;
    }
    if (n == 0)
        return (struct mql_line){NAN, NAN};
    double spread = tt_sum - t_sum * t_sum / n;
    double slope = 0;
    if (fabs(spread) >= REGRESSION_SPREAD_MIN)
        slope = (tv_sum - t_sum * v_sum / n) / spread;
    return (struct mql_line){v_sum / n - slope * t_sum / n, slope};
}

int64_t mql_to_int(double x)
{
    if (isnan(x))
        return 0;
    if (x >= 0x1p63)
        return INT64_MAX;
    if (x <= -0x1p63)
        return INT64_MIN;
    return (int64_t)x;
}
