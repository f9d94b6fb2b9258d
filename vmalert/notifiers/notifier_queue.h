// SPDX-License-Identifier: Apache-2.0
// notifier_queue.h: the alerts that wait for one notifier, and when their requests start.
//
//   evaluation ─► notices ─► destination: newest of each alert ─► requests ─► notifier
//                                        │ no room                    │ failed
//   next evaluation ◄─ alert.missed_by ◄─┴────────────────────────────┘
//
// The queue has a destination (notifier_tenant.h) for each set of `notifier_headers`. Failed
// requests are not retried: an alert that is still worth sending comes back with its next
// evaluation.
//
// A remembered alert (rules/rule/alerting.h) has the member "remembered":true. It is queued if the
// destination's last successful response had the header "Tocsin-Accepts: remembered", and goes
// through notifier_hold.h otherwise.
//
// A notice finds no room beyond NOTIFIER_WAITING_MAX, or if the memory budget has none for its rule
// (rules/query/quota.h).
//
// Destinations get requests in round-robin order. Half of a notifier's requests are reserved for
// those that are not failing and have none in flight, so that tenants that hang delay no other.
#pragma once
#include "base/core/list.h"
#include "base/core/map.h"
#include "base/env/env.h"

// Alerts of one destination; one that hangs then costs about as much memory as their rules.
#define NOTIFIER_WAITING_MAX ((uint32_t)1000000)

// Requests in flight.
#define NOTIFIER_REQUESTS_MAX 512
#define TENANT_REQUESTS_MAX   8
#define TENANT_PARTS_MAX      64 // with the parts of rejected ones

// Alerts wait this long after the last request has started, unless there are plenty: both sides pay
// more for a request than for ten alerts, and a group's rules are evaluated in a row.
#define NOTIFIER_REQUEST_GAP DUR_MS(5)
#define NOTIFIER_PLENTY      64
// The same while a request is in flight.
#define NOTIFIER_REQUEST_GAP_BUSY DUR_MS(100)
#define NOTIFIER_PLENTY_BUSY      1024

// An unused destination is freed after one to two of these.
#define TENANT_IDLE_TIME DUR_HOURS(1)

struct notifier_tenant;
struct notices;
struct notifier;

// What the queues of a set share, closed ones included.
struct notifier_queues {
    struct env *env;
    uint32_t waiting_max;            // alerts, for each destination
    struct list requests;            // in flight
    void (*on_drained)(void *owner); // no request is left; NULL: they are not being drained
    void *owner;
};

enum queue_priority { PRIORITY_RESERVED, PRIORITY_SHARED, PRIORITY_COUNT };

struct notifier_queue {
    struct notifier_queues *all;
    struct notifier *notifier;         // one reference
    struct map tenants;                // by their headers
    struct list ready[PRIORITY_COUNT]; // destinations that may start a request
    uint32_t request_count;            // in flight
    struct timer sweep;                // of unused destinations
    bool is_closed;
};

struct notifier_queue *notifier_queue_new(struct notifier_queues *all, struct notifier *n);
// Drops what waits. The queue frees itself after its last request. NULL is fine.
void notifier_queue_close(struct notifier_queue *q);
// A reload has replaced the notifier by one with the same URL. Held alerts are dropped.
void notifier_queue_set_notifier(struct notifier_queue *q, struct notifier *n);

// Queues the notices that are for this notifier.
void notifier_queue_put(struct notifier_queue *q, struct notices *notices);
// Starts the requests that are due, after alerts were put into the destination.
void notifier_queue_send(struct notifier_tenant *tenant);
// Drops held alerts and sends the others. all->on_drained must be set.
void notifier_queue_drain(struct notifier_queue *q);

struct notifier_queue_stats {
    size_t waiting, held; // alerts
    bool is_idle;         // nothing waits, and nothing is in flight
};

struct notifier_queue_stats notifier_queue_stats(const struct notifier_queue *q);

// For shutdown: only closing may follow.
void notifier_queues_cancel(struct notifier_queues *all);
