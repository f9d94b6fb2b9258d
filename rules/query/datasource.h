// SPDX-License-Identifier: Apache-2.0
// datasource.h: what a rule asks and what it is answered. Implemented by vmalert/datasource_*.
#pragma once
#include "base/env/env.h"
#include "base/env/http_header.h"
#include "base/text/web/url.h"
#include "rules/query/result.h"

enum rule_type { RULE_PROMETHEUS, RULE_GRAPHITE, RULE_VLOGS };

str rule_type_str(enum rule_type type); // "prometheus", "graphite", "vlogs"
bool rule_type_parse(str name, enum rule_type *ret);

// All but the first are listings, of the Prometheus API only. They read the index, not samples.
enum query_kind {
    QUERY_EXPR,
    QUERY_LABEL_NAMES,  // of the series that the selector `expr` matches from start to end
    QUERY_LABEL_VALUES, // the same for the values of `label`; an empty selector matches all
    QUERY_METRIC_TYPES, // that targets declare for the metric `expr`: "counter", "gauge", …
};

#define LISTING_NAMES_MAX 100000
#define LISTING_BYTES_MAX ((size_t)16 << 20) // of the response

struct query_request {
    enum rule_type type;
    enum query_kind kind;
    str expr;
    str label;
    str tenant;      // of the group
    time_ns ts;      // instant queries
    dur_ns interval; // of the group: the step where no other is configured; 0: no step at all
    // VictoriaLogs: the expression limits no time by itself, so it is asked for the interval up to
    // ts. Ranges can only be asked of such expressions.
    bool interval_is_filter;
    bool is_range; // replay: start, end, step instead of ts
    time_ns start, end;
    dur_ns step;
    // A datasource may skip the series of a result that has more than this. 0: unlimited.
    uint64_t series_max;
    uint64_t held_bytes;             // by the same evaluation; they count in the response's quota
    const struct url_params *params; // of the group; NULL: none
    const void *requester;           // the group: http_request.requester
    const struct http_header *headers;
    size_t header_count;
};

struct query_listing {
    const str *names;
    size_t count;
    bool is_partial;
};

struct query_outcome {
    const struct query_result *result; // NULL: err says why. Of a listing: empty
    struct query_listing listing;
    int status;        // of an HTTP response that is an error; otherwise 0
    struct arena *mem; // holds the result; may be moved out to keep it: mine = *mem; *mem = {0}
    dur_ns duration;
};

struct query;
// The outcome is borrowed until the callback returns. err is complete except for the expression
// ("unexpected response code 422 for …"). ERR_BUDGET: the datasource has responded, and there is no
// memory for the result.
typedef void query_done_fn(void *owner, const struct query_outcome *outcome, const struct err *err);

// Did the server reject the expression, so that a retry would change nothing?
static inline bool query_was_rejected(const struct err *err)
{
    return str_starts(err_str(err), S("unexpected response code 422 ")) ||
           str_starts(err_str(err), S("unexpected response code 400 "));
}

struct datasource {
    void *owner;
    struct query *(*start)(void *owner, const struct query_request *, query_done_fn *,
                           void *done_owner);
    void (*cancel)(struct query *); // no callback comes any more
    // The request as a command line, for people. NULL: there is none.
    void (*put_curl)(void *owner, const struct query_request *, struct buf *out);
};
