// SPDX-License-Identifier: Apache-2.0
// dispatch.h: aggregation groups: which alerts are notified together, and when.
//
//   alerts ──on_alert──► routes (cached per label set) ──► group ──timer──► ready list ──► pipeline
//
// A group is a route and the values of its group_by labels. It is flushed group_wait after its
// first firing alert arrived, then every group_interval, whatever earlier flushes still wait for;
// and once more when a silence or time interval ends. A resolved alert leaves the group when the
// ledger owes no destination anything about it. An empty group ends.
//
// A reload makes another dispatcher, which fills itself from the store and continues from the
// ledger. The old one drains: it is freed when the requests under way have their responses.
//
// Thread: core. Memory: 8 bytes per alert and about 36 per group that it is in; 500 per group. At
// most DISPATCH_FLUSHES_PER_TURN flushes start per loop turn.
#pragma once
#include "alertmanager/alerts/alerts.h"
#include "alertmanager/config/config.h"
#include "alertmanager/config/route.h"
#include "alertmanager/dispatch/marker.h"
#include "alertmanager/states/ack.h"
#include "base/env/slice.h"
#include "notify/delivery/pipeline.h"

struct dispatcher;
struct group;

#define DISPATCH_FLUSHES_PER_TURN 64

// Counters that outlive a dispatcher; the app owns them.
struct dispatch_stats {
    uint64_t alerts;      // put into groups
    double alert_seconds; // spent on that, from samples
    uint64_t flushes, flushes_failed;
};

struct dispatcher_options {
    struct env *env;
    struct config *config; // takes a reference
    struct alerts *alerts; // subscribed to until the dispatcher is freed
    struct label_store *labels;
    struct pipeline *pipeline; // outlives the dispatcher
    struct ledger *ledger;     // the pipeline's
    const struct acks *acks;   // may be NULL
    mono_ns start_at;          // no flush begins before (--dispatch.start-delay)
    // In safe mode, incidents do not follow an edit of the routes. An expiry is not notified while
    // there are peers, since one of them may get the resends.
    bool is_safe_mode;
    struct dispatch_stats *stats;

    // A flush failed: to be logged. NULL: not wanted.
    void (*on_flush_failed)(void *owner, const struct notify_group *group, size_t alert_count,
                            const struct err *err);
    // The labels of a route that has some, rendered for these alerts; the caller unrefs. NULL:
    // none.
    struct labels *(*render_labels)(void *owner, const struct route *route,
                                    struct notify_group *group, const struct notify_alerts *alerts);
    // An alert came into a group, or left it as resolved: event recorder. NULL: not
    // wanted.
    void (*on_grouped)(void *owner, const struct notify_group *group, const struct alert *a);
    void (*on_resolved)(void *owner, const struct notify_group *group, const struct alert *a);
    void *owner;
};

// Begins to load what the store holds; a large store takes several loop turns.
struct dispatcher *dispatcher_new(const struct dispatcher_options *opt);
void dispatcher_free(struct dispatcher *d); // cancels everything; NULL is fine

// From now on no flush begins, and those under way only wait for the responses to their requests.
// on_drained is called once there are none, never inside this call. Groups can still be read.
void dispatcher_drain(struct dispatcher *d, void (*on_drained)(void *owner), void *owner);
// While it drains: gives back its alerts, which another dispatcher has, in slices. on_drained waits
// for the last.
void dispatcher_forget_alerts(struct dispatcher *d);

// Have all alerts been loaded, and has start_at passed? Until then nothing is flushed, and there is
// no metric alertmanager_alerts.
bool dispatcher_is_running(const struct dispatcher *d);
// Are all alerts of the store in their groups? The API waits for it: on_loaded is called once,
// never inside this call; list_remove(&w->node) takes the waiter off again.
bool dispatcher_is_loaded(const struct dispatcher *d);
struct dispatch_waiter {
    struct list node;
    void (*on_loaded)(void *owner);
    void *owner;
};
void dispatcher_wait_loaded(struct dispatcher *d, struct dispatch_waiter *w);
// Before the old dispatcher of a reload is freed, its waiters are made to wait for the other one;
// those of a freed dispatcher are taken off without a call.
void dispatcher_move_waiters(struct dispatcher *from, struct dispatcher *to);

// A peer's log entry has arrived: merges it into the ledger, ends deliveries that it covers, and
// brings the group into the peer's phase. Returns the group that the entry is about, or NULL.
struct group *dispatcher_merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                     const struct notify_log_entry *entry);
// A silence or an acknowledgement has changed: groups whose alerts it no longer mutes are flushed.
void dispatcher_muting_changed(struct dispatcher *d);

// ---- looking at groups -------------------------------------------------------------------------

// All groups, in no particular order: for (size_t i = 0; (g = dispatcher_next(d, &i)); ).
// Borrowed, like everything below, until the loop's next turn.
struct group *dispatcher_next(const struct dispatcher *d, size_t *cursor);
struct group *dispatcher_walk_next(struct dispatcher *d, struct map_walk *w); // over several turns
struct group *dispatcher_find(const struct dispatcher *d, const struct route *route,
                              const struct labels *group_labels); // or NULL
size_t dispatcher_group_count(const struct dispatcher *d);

const struct route *group_route(const struct group *g);
const struct notify_group *group_notify(const struct group *g); // key, labels, uuid, …
mono_ns group_next_tick(const struct group *g);                 // of the regular ones
// The ledger record that its flushes use for the receiver's i-th integration, or NULL.
const struct ledger_record *group_record(const struct group *g, size_t i);

// Its alerts in the order of a notification. *ret_count may be 0.
struct group_alert {
    struct alert *alert;
    struct alert_mark mark;
};
size_t group_alert_count(const struct group *g);
struct group_alert group_alert_at(struct group *g, size_t i); // sorts the group when it has changed

// The route's labels rendered for all alerts of the group; kept until they change. Borrowed; NULL:
// none.
const struct labels *group_route_labels(struct group *g);

// Unresolved alerts over all groups: each once, by its highest state. All zero at first.
struct alert_count {
    const struct dispatcher *of;
    size_t next;
    size_t by_state[ALERT_STATE_COUNT];
};

// Cost: all alerts. False: the slice (NULL: endless) is over, and there are more. What changes
// between two slices is counted as it was or as it is.
bool dispatcher_count_alerts(const struct dispatcher *d, struct slice *slice,
                             struct alert_count *count);
// Those of one group.
void group_count_alerts(const struct group *g, time_ns now, size_t ret[ALERT_STATE_COUNT]);

// ---- for muting.c ------------------------------------------------------------------------------

struct group *group_from_notify(struct notify_group *n);
// The mark of the alert with these labels; NULL if it is not in the group.
struct alert_mark *group_alert_mark(struct group *g, const struct labels *labels);
// An alert of the group is silenced for so much longer; the group is muted by a time interval.
void group_silenced_for(struct group *g, dur_ns left);
void group_time_muted(struct group *g);
