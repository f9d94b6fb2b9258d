// SPDX-License-Identifier: Apache-2.0
// notifier_request.h: one POST of alerts to a destination, and what its response means for them.
//
// A request carries alerts of several rules. If it is rejected (400, 413, 422), it is replaced by
// two parts, and so on until each rule has a request of its own. A rule's alerts are split further
// without limit after 413, and NOTIFIER_SPLITS_MAX times otherwise. Later requests are unaffected.
//
// Two responses of an Alertmanager that is short of memory are no failures:
//
//   429, Tocsin-Rejected-Alerts: n   It has accepted all but n new alerts, and does not say which.
//                                    The firing ones are sent again with their next evaluation.
//   503, Retry-After                 To a large body. The request is split into small ones, and
//                                    later requests are small for NOTIFIER_SMALL_BODIES_TIME.
#pragma once
#include "vmalert/notifiers/notifier_tenant.h"

// Of a request with more than one alert: what proxies let pass.
#define NOTIFIER_BODY_BYTES_MAX ((size_t)256 << 10)
// What Tocsin's Alertmanager always has memory for.
#define NOTIFIER_SMALL_BODY_BYTES_MAX ((size_t)64 << 10)
#define NOTIFIER_SMALL_BODIES_TIME    DUR_MINUTES(1)
// For a request and all its parts: enough to isolate three alerts among a thousand.
#define NOTIFIER_SPLITS_MAX 32

struct notifier_request {
    struct list link; // in destination->parts, then in the list of those in flight
    struct notifier_tenant *tenant;
    struct request_batch *batch; // one reference
    struct notice **notices;     // in the batch; in flight at the destination
    size_t count;

    // Once it is started.
    struct notifier *notifier; // one reference: the call borrows its options
    mono_ns started;
    struct span *span;
    struct http_call *call;
    void (*on_done)(struct notifier_request *);
};

// Takes as many as fit of the waiting alerts, of which there is one at least.
struct notifier_request *notifier_request_new(struct notifier_tenant *tenant, bool is_of_one_trace);
// When on_done is called, the outcome has been noted, or the parts are in destination->parts.
void notifier_request_start(struct notifier_request *r, void (*on_done)(struct notifier_request *));
// Cancels it, and releases its alerts.
void notifier_request_free(struct notifier_request *r);
