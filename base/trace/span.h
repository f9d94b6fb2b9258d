// SPDX-License-Identifier: Apache-2.0
// span.h: a piece of work in a trace (OpenTelemetry).
//
// NULL is the span of work that is not traced, because tracing is off or the trace was not sampled.
// Every function takes it and does nothing, so callers need no conditions:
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

#define SPAN_TEXT_BYTES_MAX 1024 // of a name, a value, an error; the rest is cut off
#define SPAN_LINKS_MAX      32   // more are left out

enum span_kind { SPAN_INTERNAL = 1, SPAN_SERVER, SPAN_CLIENT, SPAN_PRODUCER }; // OTLP's numbers

// A span's place in its trace; a value, which may outlive the span.
struct span_place {
    struct tracer *tracer; // NULL: not traced
    uint64_t trace[2], id;
};

// Continues the trace that a `traceparent` header names (W3C Trace Context §3.2), if that one is
// sampled. With an empty or malformed header a new trace begins, if the tracer samples it.
struct span *span_begin(struct tracer *t, str traceparent, enum span_kind kind, const char *name);
struct span *span_child(const struct span *parent, enum span_kind kind, const char *name);
struct span *span_below(struct span_place parent, enum span_kind kind, const char *name);
void span_end(struct span *s); // and frees it

struct span_place span_place(const struct span *s);
void span_rename(struct span *s, str name);
void span_set_text(struct span *s, const char *key, str value); // each key once
void span_set_int(struct span *s, const char *key, uint64_t value);
void span_set_bool(struct span *s, const char *key, bool value);
void span_link(struct span *s, const struct span *cause); // one in another trace; else nothing
void span_fail(struct span *s, str why);                  // empty: it has not failed

// The span of a request that is sent. Appends the header that carries the trace on to
// headers[*count]; its text lives as long as the span.
struct span *span_http_begin(struct span_place parent, str method, struct http_header *headers,
                             size_t *count);
// With what http_done_fn was given.
void span_http_end(struct span *s, const struct http_response *response, const struct err *why);
