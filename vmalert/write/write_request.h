// SPDX-License-Identifier: Apache-2.0
// write_request.h: encodes series in the protobuf format of Prometheus remote write.
//
// WriteRequest{1: TimeSeries*}, TimeSeries{1: Label*, 2: Sample*}, Label{1: name, 2: value},
// Sample{1: double, 2: int64 ms}. Zero fields are omitted. Concatenated requests form one request.
#pragma once
#include "base/text/codec/cursor.h"
#include "rules/query/result.h"

void buf_put_write_request_series(struct buf *b, const struct series *s);

// A series with one sample, as slices of an encoded request.
struct encoded_series {
    str field;  // includes the tag, so it is a valid request by itself
    str labels; // the encoded labels, which identify the series
    str name;
    uint64_t rule; // a hash of __name__, alertname and alertgroup, which identify the rule
    int64_t ts_ms;
};

// Reads the next series that buf_put_write_request_series wrote. Returns false at the end, or on
// malformed input, which sets c->failed.
bool write_request_next(struct cursor *c, struct encoded_series *ret);
