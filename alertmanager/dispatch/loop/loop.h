// SPDX-License-Identifier: Apache-2.0
// loop.h: the dispatcher's top layer, which schedules and flushes, and acts on the verdicts of the
// other layers. Each file calls only files whose sections come earlier in this header.
#pragma once
#include "alertmanager/dispatch/owed/owed.h"

// After an alert from disk was resent, the flush waits this long for the sender's other requests.
#define CONFIRM_DELAY DUR_SECONDS(1)

// Starts the timer unless it is running, so that further events do not postpone it.
static inline void dispatcher_ensure_timer(struct dispatcher *d, struct timer *timer, dur_ns delay)
{
    if (!timer_is_set(timer))
        env_timer_after(d->opt.env, timer, delay);
}

// ---- schedule.c --------------------------------------------------------------------------------

void schedule_clear(struct group_schedule *s);
mono_ns schedule_earliest(const struct group_schedule *s);
void schedule_set_timer(struct group *g); // to the earliest tick
// Makes a tick due after `delay`, unless it is already due earlier.
void schedule_tick(struct group *g, enum group_tick tick, dur_ns delay);
// Schedules the group for a new or changed alert. Call it before the group's first flush, or while
// the group is idle.
void schedule_alert(struct group *g, const struct alert *a);
void schedule_reopen(struct group *g, const struct alert *a); // the same in GROUP_CLOSING
// Brings forward the flush that a waiting group has, if the alert is an old one that fires.
void schedule_if_old(struct group *g, const struct alert *a);
void schedule_confirmed(struct group *g); // a sender has resent an alert loaded from disk
// Flushes an active group after `delay`, besides its regular flushes.
void schedule_extra_flush(struct group *g, dur_ns delay);
void schedule_waits_check(struct group *g, dur_ns delay);
void schedule_wait_over(struct group *g, mono_ns over_at); // see wait_over_delay
// Schedules the group without group_wait if the ledger shows the alert as notified, or as due to be
// notified: before a reload or restart, or by a peer.
void schedule_resume(struct group *g, const struct alert *a, const struct ledger_record *r,
                     const struct ledger_episode *e);
// Schedules the first flush of a group that was created only to resolve rerouted alerts.
void schedule_rerouted(struct group *g, const struct ledger_record *r);
void schedule_follow_peer(struct group *g, const struct ledger_record *r);
void schedule_search(struct dispatcher *d); // for rerouted incidents

// ---- unmute.c ----------------------------------------------------------------------------------

void unmute_start(struct dispatcher *d);
void unmute_stop(struct dispatcher *d);
// Flushes the group when the alert is no longer held, but over.
void unmute_watch_hold(struct group *g, const struct alert *held);
// Makes the entry's group follow a silence that its own flushes may not have seen.
void unmute_watch_silence(struct group_entry *m);
bool unmute_check(struct group *g); // runs both TICK_UNMUTE_*; returns whether to flush now
void unmute_flush_begins(struct group *g);
// These two schedule a check of whether the group's muting has ended: the first for a silence that
// lasts for `left`, the second for a time interval.
void group_silenced_for(struct group *g, dur_ns left);
void group_time_muted(struct group *g, enum notify_suppression how);

// ---- checks.c ----------------------------------------------------------------------------------

void waits_check(struct group *g);      // requires notify.is_escalation_or_fallback
void waits_check_soon(struct group *g); // call it for any group after an alert has changed
void waits_check_fallback_of(const struct group *g);        // call it when `g` may owe other pages
void waits_check_levels_above(const struct group *flushed); // call it when any flush begins

// ---- flush.c -----------------------------------------------------------------------------------

void flushes_init(struct dispatcher *d);
// `tick` is that of pipeline_flush_start.
void group_flush(struct group *g, enum group_flush_kind kind, time_ns tick);
void group_drain(struct group *g);    // see dispatcher_drain
void group_dissolve(struct group *g); // the group must have no entries; cancels its flushes
void dispatcher_report_if_drained(struct dispatcher *d);

// ---- view.c, ticks.c ---------------------------------------------------------------------------

void group_connect_pipeline(struct group *g); // sets the functions of g->notify
void ticks_init_group(struct group *g);       // call it for each new group
void ticks_init(struct dispatcher *d);
void ticks_start(struct dispatcher *d); // call it when a search has ended
void ticks_stop(struct dispatcher *d);

// ---- search.c, dispatcher.c --------------------------------------------------------------------

void rerouted_search_init(struct dispatcher *d);
void rerouted_search_run(void *dispatcher);
void rerouted_search_stop(struct dispatcher *d);
// Call when an alert has entered the dispatcher. If it was notified under a group key that it no
// longer has, it is added to that key's rerouted_incident.
void rerouted_search_match(void *dispatcher, struct alert *a);
// Puts the alert into the group of each of its routes, also into the groups that it has left.
void dispatcher_put_into_groups(struct dispatcher *d, struct alert *a);
