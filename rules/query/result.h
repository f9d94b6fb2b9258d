// SPDX-License-Identifier: Apache-2.0
// result.h: the answer to a query: series with labels and samples, in an arena.
#pragma once
#include "base/core/arena.h"
#include "base/core/err.h"
#include "base/model/labels.h"
#include "rules/query/quota.h"

#define RESULT_SERIES_MAX     10000000
#define RESULT_NOTES_MAX      20 // warnings, and as many infos; of more the first ones are read
#define RESULT_NOTE_BYTES_MAX 1024

struct sample {
    double value;
    int64_t ts_ms; // Unix milliseconds
};

struct series {
    struct label *labels; // sorted by name, `__name__` among them
    size_t label_count;
    const struct sample *samples; // one for instant queries; never none
    size_t sample_count;
};

// Makes the texts of its labels live in mem. Most are those of a neighbour, which do so already.
void series_keep_texts(struct series *s, const struct series *neighbour, struct arena *mem);

struct query_result {
    struct series *series; // in the order of the answer
    size_t count;
    // Of a response with more series than query_request.series_max: their number. `count` is 0.
    size_t skipped_count;
    bool has_uncounted;  // the rest of that response was not read
    bool is_partial;     // by "isPartial", or by a warning (warning.h)
    bool has_histograms; // native ones; the value of such a sample is its count of observations
    bool has_series_fetched;
    int64_t series_fetched;
    // What the datasource says about a query that it has answered all the same.
    str *warnings, *infos;
    size_t warning_count, info_count;
};

// The Prometheus HTTP API's answer (/api/v1/query, /api/v1/query_range) and VictoriaLogs' stats.
// It is read in one pass, and the result keeps nothing of the body. Fractional timestamps are cut
// to whole seconds. Errors: "failed to decode response: …", "response error "TYPE": MSG", "unknown
// response status …", "unknown result type …", and that of the quota, which pays for `mem`.
bool result_parse_prometheus(str body, bool is_range, struct arena *mem, struct quota *quota,
                             struct query_result *ret, struct err *err);
// Graphite's /render: the last point of each target that is there, which it says with a value.
bool result_parse_graphite(str body, struct arena *mem, struct quota *quota,
                           struct query_result *ret, struct err *err);

// The stale marker that Prometheus and VictoriaMetrics understand: a NaN with these bits.
#define STALE_NAN_BITS 0x7ff0000000000002ULL
double stale_nan(void);
bool is_stale_nan(double x);
