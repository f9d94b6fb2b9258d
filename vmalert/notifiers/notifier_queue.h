// SPDX-License-Identifier: Apache-2.0
// notifier_queue.h: what one notifier is still to be told, and the request that tells it.
//
//   evaluation ─► notices ─► waiting: the newest of each alert ─► one request ─► notifier
//                                        │ no room                    │ failed
//   next evaluation ◄─ alert.missed_by ◄─┴────────────────────────────┘
//
// A notifier that is slow or silent thus learns, when it is back, what is so now: nothing old
// follows something newer, and nothing is lost. There are no retries besides: an alert that is
// still worth telling comes back with its next evaluation.
//
// A remembered alert (rules/alerting.h) has the member "remembered":true. It waits here if the
// notifier's last successful response had the header "Tocsin-Accepts: remembered", and goes through
// notifier_hold.h otherwise.
//
// A request carries what waits, of several rules if need be. Should it be refused, one of them may
// be to blame: each rule's alerts then go in requests of their own until nothing waits any more.
#pragma once
#include "base/core/list.h"
#include "base/core/map.h"
#include "base/env.h"

// Alerts; a silent notifier then costs about as much memory as the rules that hold so many.
#define NOTIFIER_WAITING_MAX ((uint32_t)1000000)
// Of a request with more than one alert: what proxies let pass.
#define NOTIFIER_BODY_BYTES_MAX ((size_t)256 << 10)
// From the start of one request to that of the next, unless NOTIFIER_PLENTY alerts wait: both sides
// pay more for a request than for ten alerts, and a group's rules are evaluated in a row.
#define NOTIFIER_REQUEST_GAP DUR_MS(5)
#define NOTIFIER_PLENTY      64
// Between lines of the log about a notifier that goes on failing.
#define NOTIFIER_COMPLAINT_INTERVAL DUR_MINUTES(5)

struct notifier;
struct notice;
struct notices;
struct notifier_request;

// The requests under way to all notifiers of a set, and to those that have left it.
struct notifier_requests {
    struct env *env;
    uint32_t waiting_max; // alerts, for each notifier
    struct list list;
    void (*on_idle)(void *owner); // each time the last one has ended; NULL: nobody asks
    void *owner;
};

struct notifier_queue {
    struct notifier_requests *requests; // NULL: the notifier is in no set
    struct notifier_request *request;   // under way or in its gap; NULL: nothing waits
    struct map waiting;                 // struct notice, by the alert's labels
    bool is_apart;                      // requests carry one rule's alerts each
    bool is_full;                       // and that has been said
};

// Takes those that are for this notifier, each in the place of an older one of the same alert, and
// sends them as soon as no request is under way.
void notifier_queue_put(struct notifier *n, struct notices *notices);
// The same for a held notice, in two steps, so that many share a request.
void notifier_queue_release(struct notifier *n, struct notice *notice);
void notifier_queue_send(struct notifier *n);
// The notifier leaves its set. A request under way comes to its end.
void notifier_queue_leave(struct notifier *n);
void notifier_requests_cancel(struct notifier_requests *r);
