// SPDX-License-Identifier: Apache-2.0
// delivery.h: one integration's part of a flush. A delivery begins when a notification is due. It
// ends when every change that the flush saw has been notified, or at the flush's deadline.
//
// The notifications that are still owed are recorded in the ledger, not in the delivery. If a
// delivery gives up, the next flush sends them, also after a reload or a restart.
#pragma once
#include "base/env/backoff.h"
#include "notify/delivery/pipeline.h"
#include "notify/ledger/plan.h"

extern const struct backoff DELIVERY_BACKOFF; // between attempts, as in upstream

// How long a receiver has to respond, also past the deadline of the flush: a request that is cut
// off has to be sent again. Proxies in front of a slower service usually respond after a minute.
#define DELIVERY_RESPONSE_TIME DUR_SECONDS(60)
// A request without a result is shown as a failure after this time, although it may still succeed.
#define DELIVERY_HANGS_AFTER DUR_SECONDS(10)

// The memory that one group needs per integration, measured with group keys of 100 bytes.
#define DELIVERY_WAITING_BYTES 1300 // while a notification waits: the flush and its delivery
#define DELIVERY_RECORD_BYTES  1650 // afterwards: the ledger record, log entry and decisions
// The memory that a flush needs for each alert: the list item, its references, and its part of the
// idempotency key and of the log entry.
#define DELIVERY_ALERT_BYTES (sizeof(struct notify_alert) + 32)

struct delivery;

struct delivery_options {
    struct pipeline *pipeline;
    struct notify_group *group;
    const struct integration *integration;
    struct ledger_record *record;
    time_ns tick;
    mono_ns deadline;
    const struct span *span; // the flush's span, which outlives the delivery
    flush_done_fn *on_done;  // never called inside delivery_start
    void *owner;
};

// Records the flush's alerts, after muting, in the ledger; the list is not kept. Returns NULL if no
// notification is due, or an earlier delivery will send it. on_done is not called then.
struct delivery *delivery_start(const struct delivery_options *opt, struct notify_alerts *alerts);
void delivery_cancel(struct delivery *d); // on_done is not called; NULL is fine

// Makes the delivery end after its current request. Returns false if there is none; the caller then
// cancels it.
bool delivery_drain(struct delivery *d);
// Ends the draining deliveries of the integrations for which `is_outdated` is true, without
// awaiting their responses. What they had to send stays owed. Returns whether there were any.
bool delivery_abandon_requests(struct pipeline *p,
                               bool (*is_outdated)(const struct integration *, const void *arg),
                               const void *arg);

void delivery_wake(void *delivery);    // makes a waiting delivery check its condition again
bool delivery_is_live(void *delivery); // whether it is about alerts that still fire

// Returns whether a request is under way that was planned before the episode's last change, or
// that may list a "firing" which was cancelled since.
bool delivery_may_overtake(const struct ledger_record *r, const struct ledger_episode *e);

// Like ledger_move, but also moves the deliveries under way. At most one of the two records may
// have its `sender` set.
void delivery_move_record(struct ledger_record *to, struct ledger_record *from);
// Call it after ledger_pass_episode. `to` then closes the
// incidents that the minimal notifications of `from` have opened.
void delivery_minimal_inherit(struct ledger_record *to, const struct ledger_record *from);
// Call it when a notification log entry has changed the record. The record's deliveries that have
// nothing left to send then end.
void delivery_record_changed(struct ledger_record *r);
// Call it when peers have joined or left. Position waits are recomputed, but never end later than
// first planned.
void delivery_peers_changed(struct pipeline *p);

bool delivery_has_request(const struct ledger_record *r); // under way, or not logged yet
// Returns when the record's delivery may next try again or end, or MONO_NEVER if it has none.
mono_ns delivery_retry_at(const struct ledger_record *r);

// A request that has lasted for DELIVERY_HANGS_AFTER. It is no receiver failure yet
// (receiver_failures.h), since those raise an alert and change what the peers send.
struct hanging_request {
    str group_key;
    const struct integration *integration;
    time_ns failing_since; // when it began, or the first of the failed attempts before it
    time_ns hangs_from;
};

typedef void hanging_request_fn(void *owner, const struct hanging_request *);
void delivery_visit_hanging(const struct pipeline *p, hanging_request_fn *visit, void *owner);
