// SPDX-License-Identifier: Apache-2.0
// tracer_internal.h: what span.c and tracer.c share.
#pragma once
#include "base/trace/tracer.h"

struct tracer {
    struct env *env;
    struct buf resource; // encoded
    struct metric *exported, *dropped;

    bool is_on, is_grpc, is_compressed;
    double sampling_fraction;
    dur_ns timeout;
    str url;
    struct httpconf http;
    struct arena mem; // of these

    struct buf waiting; // spans, as fields of ScopeSpans
    size_t waiting_count;
    size_t batch_bytes, batch_count; // the first of them, which are being sent
    struct http_call *call;          // NULL: none is under way
    uint32_t failures;               // of this batch
    bool has_logged_failure;         // since the last success
    struct timer timer;              // the next request
    struct timer drain_timer;        // set: the program ends
};

void tracer_put(struct tracer *t, str span);
void span_put_attribute(struct buf *out, unsigned field, const char *key, str text); // a KeyValue
