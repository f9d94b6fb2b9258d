// SPDX-License-Identifier: Apache-2.0
// tracer.h: samples traces and sends their spans (span.h) to a collector: OTLP over HTTP or gRPC.
//
// Spans that have ended wait for at most TRACER_DELAY and leave in batches, one request at a time.
// Nobody waits for the collector: what it does not take in TRACER_ATTEMPTS_MAX, and what finds no
// room meanwhile, is dropped and counted. The log has a line when that begins.
// Thread: core.
#pragma once
#include "base/metrics/metrics.h"
#include "base/model/httpconf.h"
#include "base/trace/span.h"

#define TRACER_WAITING_BYTES_MAX ((size_t)4 << 20)
#define TRACER_BATCH_BYTES       ((size_t)128 << 10) // about
#define TRACER_DELAY             DUR_SECONDS(1)
#define TRACER_ATTEMPTS_MAX      5 // with pauses that double, from TRACER_DELAY on
#define TRACER_DRAIN_MAX         DUR_SECONDS(2)

struct tracer_options {
    str endpoint; // host:port
    bool is_grpc;
    bool is_insecure; // without TLS
    bool is_compressed;
    double sampling_fraction;    // of the traces that begin here
    dur_ns timeout;              // of a request; 0: 10 s
    const struct httpconf *http; // its TLS, headers and refusal count
};

// It is off until it is configured. The texts say who made the spans.
struct tracer *tracer_new(struct env *env, struct metrics *metrics, str service, str version,
                          str host);
void tracer_free(struct tracer *t); // NULL is fine

// Any time; all is copied. What waits goes to the new collector. NULL: off, and it is dropped.
void tracer_configure(struct tracer *t, const struct tracer_options *opt);
// Sends what waits, for at most TRACER_DRAIN_MAX, then calls back once; never inside this call.
void tracer_drain(struct tracer *t, void (*on_drained)(void *owner), void *owner);
