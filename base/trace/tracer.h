// SPDX-License-Identifier: Apache-2.0
// tracer.h: samples traces and sends their spans (span.h) to a collector: OTLP over HTTP or gRPC.
//
// Ended spans are queued for at most TRACER_DELAY and exported in batches, one request at a time.
// Callers never wait for the collector. A batch that fails TRACER_ATTEMPTS_MAX times, and a span
// that does not fit the queue, is dropped and counted. The first failure is logged.
// Thread: core.
#pragma once
#include "base/metrics/metrics.h"
#include "base/model/httpconf.h"
#include "base/trace/span.h"

#define TRACER_WAITING_BYTES_MAX ((size_t)4 << 20)
#define TRACER_BATCH_BYTES       ((size_t)128 << 10) // the approximate size of a batch
#define TRACER_DELAY             DUR_SECONDS(1)
#define TRACER_ATTEMPTS_MAX      5 // the backoff starts at TRACER_DELAY and doubles
#define TRACER_DRAIN_MAX         DUR_SECONDS(2)

struct tracer_options {
    str endpoint; // host:port
    bool is_grpc;
    bool is_insecure; // without TLS
    bool is_compressed;
    double sampling_fraction;    // the share of new traces that is recorded
    dur_ns timeout;              // per request; 0: 10 s
    const struct httpconf *http; // only its tls, headers and rejection are used
};

// Creates a tracer that is off until tracer_configure. The strings become the resource attributes
// service.name, service.version and host.name.
struct tracer *tracer_new(struct env *env, struct metrics *metrics, str service, str version,
                          str host);
void tracer_free(struct tracer *t); // NULL is fine

// Applies new options, which are copied; queued spans go to the new collector. NULL turns tracing
// off and drops them.
void tracer_configure(struct tracer *t, const struct tracer_options *opt);
// Exports the queued spans for at most TRACER_DRAIN_MAX, then calls on_drained from the event loop.
void tracer_drain(struct tracer *t, void (*on_drained)(void *owner), void *owner);
