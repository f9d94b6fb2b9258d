// SPDX-License-Identifier: Apache-2.0
// query_body.h: the body of a datasource's response, collected while it arrives, within a quota and
// a limit of series.
//
// Once data.result has more series than the limit, they are only counted. The text then has an
// empty array in their place, and all that stands around it. Graphite's responses have no such
// array, and are collected whole.
#pragma once
#include "base/core/buf.h"
#include "rules/query/quota.h"

// Beyond this size, a response with too many series is not read to its end for their number.
#define QUERY_BODY_COUNTED_BYTES_MAX ((uint64_t)64 << 20)

enum query_body_state {
    QUERY_BODY_KEEPING,
    QUERY_BODY_SKIPPING, // inside data.result, beyond the limit
    QUERY_BODY_SKIPPED,  // after it
    // No further piece is wanted.
    QUERY_BODY_UNCOUNTED, // skipping has reached QUERY_BODY_COUNTED_BYTES_MAX
    QUERY_BODY_TOO_LARGE, // for the quota, or for a buffer
};

// The place in the JSON text. Its grammar is left to the parser.
struct query_body_scanner {
    enum { SCANNER_OUTSIDE_STRING, SCANNER_IN_STRING, SCANNER_IN_ESCAPE } state;
    size_t depth;
    size_t path_depth; // how many of the open brackets are those of {"data":{"result":[
    uint64_t word;     // the bytes of the last string, if it has fewer than 8
};

struct query_body {
    uint64_t series_max; // 0: unlimited, and nothing is scanned
    struct quota quota;

    enum query_body_state state;
    struct buf text;
    size_t series_count; // so far, if there is a limit
    uint64_t received_bytes;
    size_t array_at; // in `text`, after the opening bracket of data.result
    struct query_body_scanner scanner;
};

bool query_body_put(struct query_body *b, str piece); // false: no further piece is wanted
bool query_body_explain_size(const struct query_body *b, struct err *err); // returns false
