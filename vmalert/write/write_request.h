// SPDX-License-Identifier: Apache-2.0
// write_request.h: series in the protobuf of Prometheus' remote write.
//
// WriteRequest{1: TimeSeries*}, TimeSeries{1: Label*, 2: Sample*}, Label{1: name, 2: value},
// Sample{1: double, 2: int64 ms}; fields that are zero are left out. Requests in a row are one.
#pragma once
#include "base/text/codec/cursor.h"
#include "rules/query/result.h"

void buf_put_write_request_series(struct buf *b, const struct series *s);

// A series of one sample, where it stands in a request.
struct encoded_series {
    str field;  // with its tag: a request by itself
    str labels; // the same bytes for the same series
    str name;
    uint64_t rule; // a hash of __name__, alertname and alertgroup, which stand for its rule
    int64_t ts_ms;
};

// Reads what buf_put_write_request_series wrote. False: the end, or c->failed.
bool write_request_next(struct cursor *c, struct encoded_series *ret);
