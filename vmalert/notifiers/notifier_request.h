// SPDX-License-Identifier: Apache-2.0
// notifier_request.h: one POST of alerts to a notifier tenant, and the handling of its response.
//
// A request carries alerts of several rules. If it is rejected (400, 413, 422), it is split into
// two parts, repeatedly, until each rule has its own request. One rule's alerts are split further
// without limit after a 413, and otherwise at most NOTIFIER_SPLITS_MAX times. Later requests are
// unaffected.
//
// Two responses of an Alertmanager that is short of memory do not count as failures:
//
//   429, Tocsin-Rejected-Alerts: n   It has accepted all but n new alerts, and does not say which.
//                                    The firing ones are sent again with their next evaluation.
//   503, Retry-After                 The body was too large. The request is split into small ones,
//                                    and later ones stay small for NOTIFIER_SMALL_BODIES_TIME.
#pragma once
#include "vmalert/notifiers/notifier_tenant.h"

// The size limit of a request with more than one alert. Common proxies accept this size by default.
#define NOTIFIER_BODY_BYTES_MAX ((size_t)256 << 10)
// Tocsin's Alertmanager always has memory for a body of this size.
#define NOTIFIER_SMALL_BODY_BYTES_MAX ((size_t)64 << 10)
#define NOTIFIER_SMALL_BODIES_TIME    DUR_MINUTES(1)
// The most splits within one rule's alerts, for a request and all its parts together. That is
// enough to isolate three rejected alerts among a thousand.
#define NOTIFIER_SPLITS_MAX 32

struct notifier_request {
    struct list link; // in tenant->parts, and once started in notifier_queues.requests
    struct notifier_tenant *tenant;
    struct request_batch *batch; // one reference
    struct notice **notices;     // a slice of batch->notices; the tenant counts them as in flight
    size_t count;

    // Set when the request starts.
    struct notifier *notifier; // one reference, because the call borrows its options
    mono_ns started;
    struct span *span;
    struct http_call *call;
    void (*on_done)(struct notifier_request *);
};

// Takes as many waiting alerts as fit into one request. At least one must be waiting.
struct notifier_request *notifier_request_new(struct notifier_tenant *tenant, bool is_of_one_trace);
// By the time on_done is called, the outcome has been recorded, or the request has been split into
// tenant->parts.
void notifier_request_start(struct notifier_request *r, void (*on_done)(struct notifier_request *));
// Cancels the request and releases its alerts.
void notifier_request_free(struct notifier_request *r);
