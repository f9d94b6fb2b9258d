// SPDX-License-Identifier: Apache-2.0
// eval_internal.h: the state of one evaluation, private to rules/metricsql/eval.
#pragma once
#include "base/text/metricsql/node.h"
#include "rules/metricsql/eval/eval.h"
#include "rules/metricsql/eval/stats.h"

struct eval {
    const struct mql_query *query;
    struct mql_limits limits; // with the defaults applied
    struct mql_cache *cache;
    struct arena *mem;
    size_t bytes_at_start;
    uint64_t samples;           // samples read so far
    struct mql_scratch scratch; // for statistics
    struct mql_scratch values;  // samples of the series being rolled up, or one point of a group
    VEC(int64_t) timestamps;    // the timestamps of `values`; heap
    struct err *err;
};

// The points at which a node is evaluated. Timestamps stay within ±MQL_TIME_MS_MAX.
struct range {
    int64_t start, end, step; // ms
    size_t points;            // at least 1
    size_t points_max;
};

static inline int64_t range_at(const struct range *r, size_t point)
{
    return r->start + (int64_t)point * r->step;
}

// Errors: ERR_LIMIT for too many points, ERR_INVALID for an invalid start, end or step.
bool range_init(struct range *r, int64_t start, int64_t end, int64_t step, size_t points_max,
                struct err *err);

bool eval_expr(struct eval *q, const struct range *r, const struct mql_expr *e,
               struct mql_vec *ret);
bool eval_binary(struct eval *q, const struct range *r, const struct mql_expr *e,
                 struct mql_vec *ret);
bool eval_aggregate(struct eval *q, const struct range *r, const struct mql_expr *e,
                    struct mql_vec *ret);
bool eval_transform(struct eval *q, const struct range *r, const struct mql_expr *e,
                    struct mql_vec *ret);

// Evaluates all arguments. Returns an array of c->count results, or NULL on failure.
struct mql_vec *eval_args(struct eval *q, const struct range *r, const struct mql_call *c);

// ---- making series -----------------------------------------------------------------------------

// These return NULL with ERR_LIMIT if memory is exhausted.
struct mql_series *eval_copy(struct eval *q, const struct mql_series *s, size_t points);
// Returns a series with the name and labels of s, and v at every point.
struct mql_series *eval_like(struct eval *q, const struct mql_series *s, size_t points, double v);
// Adds a series without labels that has v at every point, and returns its values.
double *eval_constant(struct eval *q, const struct range *r, double v, struct mql_vec *ret);
// Checks that `bytes` more stay within the memory limit. Errors: ERR_LIMIT.
bool eval_has_room(struct eval *q, size_t bytes);
// Counts samples against the limit. Errors: ERR_LIMIT.
bool eval_spend(struct eval *q, uint64_t samples);

// ---- arguments ---------------------------------------------------------------------------------

// `index` counts from 0. It is only used for errors such as "arg #1 must be a scalar".
bool arg_scalar(struct eval *q, const struct mql_vec *arg, size_t index, const double **ret);
bool arg_string(struct eval *q, const struct range *r, const struct mql_vec *arg, size_t index,
                str *ret);

#define ARGS_ANY SIZE_MAX
// Errors: "unexpected number of args; got 1; want 2".
bool args_check(struct eval *q, size_t count, size_t min, size_t max);

// Finds a function in a table whose rows begin with a `const char *name` and are sorted by it.
#define EVAL_FIND(name, rows) eval_find_row(name, rows, ARRAY_LEN(rows), sizeof((rows)[0]))
const void *eval_find_row(str name, const void *rows, size_t count, size_t row_bytes);

// Prefixes the error with `cannot evaluate "rate(x)"`. Always returns false.
bool eval_fail(struct eval *q, const struct mql_expr *e);
// Sets the error for a feature that only Prometheus can evaluate. Always returns false.
bool eval_unsupported(struct eval *q, str name);
// Formats v as Go's %g does.
str eval_number_text(struct eval *q, double v);
