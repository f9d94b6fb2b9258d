// SPDX-License-Identifier: Apache-2.0
// notifier_queue.h: the alerts that wait for one notifier, and when their requests start.
//
//   evaluation ─► notices ─► tenant: the newest of each alert ─► requests ─► notifier
//                                        │ no room                  │ failed
//   next evaluation ◄─ alert.missed_by ◄─┴──────────────────────────┘
//
// The queue has one tenant (notifier_tenant.h) for each set of `notifier_headers`. Failed requests
// are not retried: the next evaluation hands over any alert that is still worth sending.
//
// An alert that is resent without a fresh evaluation is "remembered" (rules/rule/alerting.h), and
// is sent with the JSON member "remembered":true. It is queued if the tenant's last successful
// response had the header "Tocsin-Accepts: remembered". Otherwise it goes through
// notifier_withheld.h.
//
// There is no room for a notice beyond NOTIFIER_WAITING_MAX, or if its rule exceeds its memory
// quota (rules/query/quota.h).
//
// Tenants start requests in round-robin order. Half of a notifier's requests are reserved for
// tenants that are not failing and have none in flight, so that hanging tenants do not delay the
// others.
#pragma once
#include "base/core/containers/list.h"
#include "base/core/containers/map.h"
#include "base/env/env.h"

// The limit on waiting alerts per tenant. A hanging tenant then costs about as much memory as the
// rules of its alerts.
#define NOTIFIER_WAITING_MAX ((uint32_t)1000000)

// The limits on requests in flight, per notifier and per tenant.
#define NOTIFIER_REQUESTS_MAX 512
#define TENANT_REQUESTS_MAX   8
// Replaces TENANT_REQUESTS_MAX while a tenant sends the parts of split requests.
#define TENANT_PARTS_MAX 64

// Alerts wait this long after the previous request has started, unless NOTIFIER_PLENTY are waiting.
// The wait collects the alerts of a group's rules, which are evaluated in quick succession, into
// one request. A request with a new or resolved alert makes Alertmanager sync its disk and call its
// peers, which costs more than a hundred resent alerts do.
#define NOTIFIER_REQUEST_GAP DUR_MS(100)
#define NOTIFIER_PLENTY      512
#define NOTIFIER_PLENTY_BUSY 1024 // replaces NOTIFIER_PLENTY while a request is in flight
// These replace NOTIFIER_REQUEST_GAP and NOTIFIER_PLENTY while an urgent alert waits: see is_urgent
// in notifier_tenant.c.
#define NOTIFIER_REQUEST_GAP_URGENT DUR_MS(5)
#define NOTIFIER_PLENTY_URGENT      64
#define NOTIFIER_URGENT_LIFETIME    DUR_SECONDS(1)

// An unused tenant is freed after one to two times this duration.
#define TENANT_IDLE_TIME DUR_HOURS(1)

struct notifier_tenant;
struct notices;
struct notifier;

// State that the queues of all notifiers share, including closed queues.
struct notifier_queues {
    struct env *env;
    uint32_t waiting_max;            // the limit on waiting alerts per tenant
    struct list requests;            // all requests in flight
    void (*on_drained)(void *owner); // set while draining; called when no request is left
    void *owner;
};

enum queue_priority { PRIORITY_RESERVED, PRIORITY_SHARED, PRIORITY_COUNT };

struct notifier_queue {
    struct notifier_queues *all;
    struct notifier *notifier;         // one reference
    struct map tenants;                // struct notifier_tenant, by their headers
    struct list ready[PRIORITY_COUNT]; // tenants that may start a request
    uint32_t request_count;            // requests in flight
    struct timer sweep;                // frees unused tenants
    bool is_closed;
};

struct notifier_queue *notifier_queue_new(struct notifier_queues *all, struct notifier *n);
// Drops the waiting alerts. The queue frees itself after its last request. NULL is fine.
void notifier_queue_close(struct notifier_queue *q);
// Switches to a new notifier with the same URL, after a reload. Alerts that are withheld
// (notifier_withheld.h) are dropped.
void notifier_queue_set_notifier(struct notifier_queue *q, struct notifier *n);

// Queues the notices that are for this notifier.
void notifier_queue_put(struct notifier_queue *q, struct notices *notices);
// Starts the requests that are due. Call after adding alerts to the tenant.
void notifier_queue_send(struct notifier_tenant *tenant);
// At shutdown: drops the alerts that are withheld (notifier_withheld.h), and sends the others.
// all->on_drained must be set.
void notifier_queue_drain(struct notifier_queue *q);

struct notifier_queue_stats {
    size_t waiting, held; // numbers of alerts
    bool is_idle;         // nothing waits, and nothing is in flight
};

struct notifier_queue_stats notifier_queue_stats(const struct notifier_queue *q);

// Cancels all requests at shutdown. Afterwards the queues may only be closed.
void notifier_queues_cancel(struct notifier_queues *all);
