// SPDX-License-Identifier: Apache-2.0
// dispatch.h: aggregation groups: which alerts are notified together, and when.
//
//   alerts ──on_alert──► routes (cached per label set) ──► group ──timer──► ready list ──► pipeline
//
// A group is identified by a route and the values of its group_by labels. It is flushed group_wait
// after its first firing alert arrived, then every group_interval, even if earlier flushes are
// still under way. After a silence or time interval, it is flushed within unmute_delay_max. A
// resolved alert leaves the group once the ledger, which tracks what each destination has received,
// shows that no notification about it is still due. An empty group is removed.
//
// docs/architecture.md shows the four layers that implement this header, and groups/groups.h
// explains their words.
//
// A reload creates a new dispatcher, which loads the alerts from the store and continues from the
// ledger. The old one drains: it is freed when the requests under way have their responses.
//
// Thread: core. Memory: 8 bytes per alert and about 36 per group that it is in; 500 per group. At
// most DISPATCH_FLUSHES_PER_ITERATION flushes start per event loop iteration.
#pragma once
#include "alertmanager/config/config.h"
#include "alertmanager/config/route.h"
#include "alertmanager/dispatch/marker.h"
#include "alertmanager/states/ack.h"
#include "base/env/slice.h"
#include "notify/delivery/pipeline.h"
#include "notify/ledger/ledger.h"

struct dispatcher;
struct group;
struct inhibitor;

#define DISPATCH_FLUSHES_PER_ITERATION 64

// Counters that outlive a dispatcher; the app owns them.
struct dispatch_stats {
    uint64_t alerts;      // alert updates that were dispatched
    double alert_seconds; // the time spent dispatching them, estimated from samples
    uint64_t flushes, flushes_failed;
};

struct dispatcher_options {
    struct env *env;
    struct config *config; // the dispatcher takes a reference
    struct alerts *alerts; // the dispatcher subscribes to the store until it is freed
    struct label_store *labels;
    struct inhibitor *inhibitor; // must live until the dispatcher drains
    struct pipeline *pipeline;   // outlives the dispatcher
    struct ledger *ledger;       // the ledger that the pipeline uses
    struct acks *acks;           // may be NULL
    struct waits *waits;         // may be NULL if no route is an escalation
    mono_ns start_at;            // no flush begins before this time (--dispatch.start-delay)
    dur_ns unmute_delay_max;     // --dispatch.max-unmute-delay
    bool old_alerts_skip_wait;   // --dispatch.old-alerts-skip-wait
    // In safe mode, notifications that were sent under earlier routes are not followed up. An
    // alert from the disk that expires without a post is not notified as resolved while there are
    // peers, since its sender may post only to one of them.
    bool is_safe_mode;
    struct dispatch_stats *stats;

    // Called when a flush has failed, so that the owner can log it.
    void (*on_flush_failed)(void *owner, const struct notify_group *group, size_t alert_count,
                            const struct err *err);
    // Renders a route's `labels` templates for these alerts. Returns a reference that the caller
    // releases, or NULL. Only called for routes that have labels.
    struct labels *(*render_labels)(void *owner, const struct route *route,
                                    struct notify_group *group, const struct notify_alerts *alerts);
    // Sends owed pages of the alert to the peers, for their dispatcher_merge_owed_pages. May be
    // NULL.
    void (*share_owed_pages)(void *owner, const struct alert *a, str owed_pages);
    // For the event recorder: called when an alert is added to a group or updated in it, and when
    // it leaves the group as resolved. Both may be NULL.
    void (*on_grouped)(void *owner, const struct notify_group *group, const struct alert *a);
    void (*on_resolved)(void *owner, const struct notify_group *group, const struct alert *a);
    void *owner;
};

// Begins to load the store's alerts. A large store takes several event loop iterations.
struct dispatcher *dispatcher_new(const struct dispatcher_options *opt);
void dispatcher_free(struct dispatcher *d); // cancels everything; NULL is fine

// Stops starting flushes; those under way only wait for the responses to their requests. on_drained
// is called once all have ended, never inside this call. Groups can still be read.
void dispatcher_drain(struct dispatcher *d, void (*on_drained)(void *owner), void *owner);
// Makes a draining dispatcher release its alerts, over several event loop iterations, once a new
// dispatcher has taken over. on_drained is delayed until the last alert is released.
void dispatcher_forget_alerts(struct dispatcher *d);
// Makes `d` close the incidents that the last requests of a former dispatcher have opened.
void dispatcher_follow_drained(struct dispatcher *d, const struct dispatcher *drained);

// Returns true once all alerts are loaded and start_at has passed. Until then nothing is flushed,
// and the metric alertmanager_alerts is absent.
bool dispatcher_is_running(const struct dispatcher *d);
// Returns whether all alerts of the store are in their groups. The API waits for that with
// dispatcher_wait_loaded: on_loaded is called once, never inside that call. list_remove(&w->node)
// cancels the wait.
bool dispatcher_is_loaded(const struct dispatcher *d);
struct dispatch_waiter {
    struct list node;
    void (*on_loaded)(void *owner);
    void *owner;
};
void dispatcher_wait_loaded(struct dispatcher *d, struct dispatch_waiter *w);
// Passes the waiters to the new dispatcher at a reload. Freeing a dispatcher drops its waiters
// without calling them.
void dispatcher_move_waiters(struct dispatcher *from, struct dispatcher *to);

// Merges a peer's notification log entry into the ledger, cancels the local notifications that the
// peer has already sent, and aligns the group's flush times with the peer's. Returns the group that
// the entry is about, or NULL.
struct group *dispatcher_merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                     const struct notify_log_entry *entry);
// Call these when a silence or an alert's acknowledgement has changed. Groups with an alert that is
// no longer muted are then flushed in time.
void dispatcher_muting_changed(struct dispatcher *d);
void dispatcher_ack_changed(struct dispatcher *d, const struct labels *labels);

// ---- acknowledgements of a page whose alert has resolved since, and may have returned -----------

struct page_times {
    time_ns starts_at; // of the alert in the page; it may be cut to milliseconds
    time_ns made_at;   // TIME_MAX: unknown
};

// Only the alert's latest page can be acknowledged, and only while the alert fires or an
// escalation's wait runs.
enum ack_effect dispatcher_late_ack_effect(const struct dispatcher *d, const struct alert *a,
                                           struct page_times page);
// Call it on the peer that has served the request. It ends the waits of a resolved alert too.
void dispatcher_ack_made(struct dispatcher *d, const struct ack *made);
// Ends the stored alert's acknowledgement if a flush has already seen its posted resolution.
void dispatcher_end_ack_if_flushed(const struct dispatcher *d, const struct alert *a);

// ---- owed pages: the "firing" notifications that are due for an alert ---------------------------

// Returns whether the peers need the alert: it has owed pages, or it is restored and may yet owe
// "resolved" or inhibit an alert that is passed on.
bool dispatcher_put_owed_pages(const struct dispatcher *d, const struct alert *a, struct buf *out);
// `a` is the stored alert, and `epoch` the local time at which the peer's monotonic clock was 0.
// Returns false if `owed_pages` is malformed.
bool dispatcher_merge_owed_pages(struct dispatcher *d, struct alert *a, str owed_pages,
                                 time_ns epoch);
// Returns whether the peer that has sent these pages is leaving, and has failed to deliver one.
bool owed_pages_are_handed_over(str owed_pages);
// Owed pages are shared when a flush fails or takes seconds. This shares the rest, before a
// shutdown.
void dispatcher_share_owed_pages(struct dispatcher *d);

// ---- reading groups -----------------------------------------------------------------------------

// Iterates over all groups, in no particular order:
//   for (size_t i = 0; (g = dispatcher_next(d, &i)); )
// The results of this and the following functions are valid until the next event loop iteration.
struct group *dispatcher_next(const struct dispatcher *d, size_t *cursor);
// Like dispatcher_next, but the walk may span several event loop iterations.
struct group *dispatcher_walk_next(struct dispatcher *d, struct map_walk *w);
struct group *dispatcher_find(const struct dispatcher *d, const struct route *route,
                              const struct labels *group_labels); // NULL if there is no such group
size_t dispatcher_group_count(const struct dispatcher *d);

// Returns the regular group that has this key, or NULL. A route that is not muted is preferred.
struct group *dispatcher_find_by_key(const struct dispatcher *d, const struct notify_log_key *key);
struct group *group_from_notify(struct notify_group *n);
const struct route *group_route(const struct group *g);
const struct notify_group *group_notify(const struct group *g); // key, labels, uuid, …
mono_ns group_next_tick(const struct group *g);                 // when the next flush is due
// Returns the ledger record that the group's flushes use for the receiver's i-th integration, or
// NULL.
struct ledger_record *group_record(const struct group *g, size_t i);
// Returns whether a destination's episode shows that the alert's current outage was sent there. The
// page for an earlier, acknowledged outage does not count.
bool outage_is_sent(struct acks *acks, const struct alert *a, const struct ledger_episode *e);
// Returns when the group of an escalation or a fallback is due to notify the alert, which may be in
// the past. It is far in the past if the group has no further page for the alert. Returns 0 if
// no wait runs for it.
time_ns group_due_at(const struct group *g, const struct labels *labels);
// Returns whether a time interval has stopped muting the group, and no flush has followed yet.
bool group_awaits_flush_after_interval(const struct group *g);

// A page fails at 10:00, and an edit routes the alert to another receiver at 10:01. The first
// receiver is still owed that page. This calls `visit` once for each integration that is owed such
// a page, with a group that has only this integration. Take the receiver's name from the group,
// since the group's route may lead to another receiver.
typedef void rerouted_group_fn(void *owner, const struct group *g);
void dispatcher_visit_rerouted_pages(const struct dispatcher *d, const struct labels *labels,
                                     rerouted_group_fn *visit, void *owner);

// An alert of a group. group_alert_at returns them in the order of a notification.
struct group_alert {
    struct alert *alert;
    struct alert_mark mark;
};
size_t group_alert_count(const struct group *g);
struct group_alert group_alert_at(struct group *g, size_t i); // sorts the group when it has changed

// Returns the route's `labels` templates, rendered once with the group's alerts as data, or NULL if
// the route has no labels. The result is borrowed, and cached until the alerts change.
const struct labels *group_route_labels(struct group *g);

// The progress of counting the unresolved alerts. An alert that is in several groups counts once,
// with its highest state. Zero it before the first call.
struct alert_count {
    const struct dispatcher *of;
    size_t next;
    size_t by_state[ALERT_STATE_COUNT];
};

// Counts all alerts. Returns false if the time slice ends first; call again to continue. With a
// NULL slice it runs to the end. An alert that changes between two calls may be counted in either
// state.
bool dispatcher_count_alerts(const struct dispatcher *d, struct slice *slice,
                             struct alert_count *count);
// Counts the unresolved alerts of one group by state.
void group_count_alerts(const struct group *g, time_ns now, size_t ret[ALERT_STATE_COUNT]);
