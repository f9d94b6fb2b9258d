// SPDX-License-Identifier: Apache-2.0
// span.h: OpenTelemetry trace spans.
//
// A NULL span means that tracing is off or the trace was not sampled. Every function accepts NULL
// and does nothing, so callers need no checks:
//
//   struct span *s = span_child(parent, SPAN_CLIENT, "notify.Integration.Notify");
//   span_set_int(s, "alerting.alerts.count", count);
//   span_end(s);
//
// Thread: core. All spans end before their tracer (tracer.h) is freed.
#pragma once
#include "base/env/http_client.h"

struct span;
struct tracer;

#define SPAN_TEXT_BYTES_MAX 1024 // longer names, values and errors are truncated
#define SPAN_LINKS_MAX      32   // further links are ignored

enum span_kind { SPAN_INTERNAL = 1, SPAN_SERVER, SPAN_CLIENT, SPAN_PRODUCER }; // OTLP's numbers

// The ids of a span and its trace. This is a plain value, which may outlive the span.
struct span_place {
    struct tracer *tracer; // NULL: not traced
    uint64_t trace[2], id;
};

// Starts a span in the trace that a `traceparent` header names (W3C Trace Context §3.2), if that
// trace is sampled. With an empty or malformed header it starts a new trace, subject to sampling.
struct span *span_begin(struct tracer *t, str traceparent, enum span_kind kind, const char *name);
struct span *span_child(const struct span *parent, enum span_kind kind, const char *name);
struct span *span_below(struct span_place parent, enum span_kind kind, const char *name);
void span_end(struct span *s); // also frees the span

struct span_place span_place(const struct span *s);
void span_rename(struct span *s, str name);
void span_set_text(struct span *s, const char *key, str value); // set each key only once
void span_set_int(struct span *s, const char *key, uint64_t value);
void span_set_bool(struct span *s, const char *key, bool value);
// Links `s` to a span of another trace; ignored within one trace.
void span_link(struct span *s, const struct span *cause);
void span_fail(struct span *s, str why); // does nothing if `why` is empty

// Starts the span of an outgoing request, and appends the Traceparent header at headers[*count].
// The header's value lives as long as the span.
struct span *span_http_begin(struct span_place parent, str method, struct http_header *headers,
                             size_t *count);
// Ends the span from span_http_begin. `response` and `why` are the arguments of the request's
// http_done_fn.
void span_http_end(struct span *s, const struct http_response *response, const struct err *why);
