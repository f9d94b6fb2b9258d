// SPDX-License-Identifier: Apache-2.0
// rules.h: the dispatcher's second layer, with the rules for waits, acknowledgements and muting.
// They read a group, and return a verdict or a due time. Some also store a wait or end an
// acknowledgement, but none schedules, flushes or edits the ledger.
#pragma once
#include "alertmanager/dispatch/groups/groups.h"
#include "alertmanager/dispatch/muting.h"

// ---- timing.c, restored.c ----------------------------------------------------------------------

#define WAITS_CHECK_INTERVAL_MIN DUR_SECONDS(1)
#define SAME_FLUSH DUR_MS(100) // the jitter between groups that are flushed at the same times

dur_ns group_time_to_phase(const struct group *g, time_ns phase);
// Returns the first regular flush from `at` on, if the group has one at `flush_at`.
mono_ns group_first_flush_from(const struct group *g, mono_ns flush_at, mono_ns at);
dur_ns group_wait_left(const struct group *g, time_ns arrived_at);
bool alert_is_old_at(const struct group *g, const struct alert *a, time_ns at);
bool alert_can_be_inhibited(const struct group *g, const struct alert *a);
dur_ns old_alert_wait_left(const struct group *g, time_ns arrived_at);
dur_ns old_alert_delay(const struct group *g, const struct alert *a, time_ns arrived_at);
dur_ns waits_check_interval(dur_ns wait); // the time between two periodic checks of such a wait
// Returns how long the flush may be delayed for an alert that becomes due at `at`. Notifications
// from before `over_at` belong to an earlier wait, and cause no delay.
dur_ns wait_over_delay(const struct group *g, mono_ns at, mono_ns over_at);
enum notify_evidence restored_evidence(const struct group *g, const struct alert *a, time_ns now);

// ---- muting.c ----------------------------------------------------------------------------------

// The time from the end of a silence to its check. Editing a silence may expire it just before its
// replacement is created.
#define UNMUTE_CHECK_DELAY DUR_SECONDS(1)

// Returns the time by which a flush that begins now judges the route's time intervals.
time_ns muting_time(const struct group *g);
// Returns by when a group is flushed whose silence or time interval has ended.
mono_ns unmute_flush_at(const struct group *g);
dur_ns unmute_time_to_limit(const struct group *g);
struct group *group_active_under_same_key(const struct group *g); // or NULL

// ---- acks.c ------------------------------------------------------------------------------------

// Ends the acknowledgement of an alert that a request has listed as resolved. The alert may have
// returned during the request.
void dispatcher_end_reported_ack(const struct dispatcher *d, const struct alert *resolved);
// Call it when a flush sees the alert resolved. It ends the alert's acknowledgement, if this
// group's flushes may do so. If the peers may still have the alert firing, the end is only
// provisional.
void group_end_ack(const struct group *g, const struct alert *resolved);
// Call it after each flush. It ends the acknowledgements whose provisional end is now confirmed.
void group_end_confirmed_acks(const struct group *g, time_ns flush_began_at);

// ---- levels.c: `g` is an escalation's group, and `w` the alert's wait there ---------------------

struct wait_start {
    // When the page to the level below is due, minus that level's wait. MONO_NEVER: a time interval
    // mutes `g`.
    mono_ns since;
    bool is_now; // that page is due, so the wait begins; otherwise `since` is an estimate
};

// Returns when a new wait begins. The level below is the unmuted escalation with the next shorter
// wait. If there is no such escalation, the ordinary routes are the level below.
struct wait_start levels_wait_start(const struct group *g, const struct alert *a,
                                    const struct wait *w);
// Returns when the page to the person on call is due. That is the first ordinary page, unless one
// route is known to be the pager. If a silence or time interval has delayed some pages, the result
// is not before the last of them. Returns now if the page was due earlier, or if no ordinary route
// can page.
mono_ns levels_ordinary_page_at(const struct group *g, const struct alert *a, const struct wait *w);
// Returns the shortest wait of the alert's levels. It ignores other levels with a wait of 0.
dur_ns levels_shortest_wait(const struct group *g, const struct alert *a);
// In both, m is an entry of an ordinary route.
bool levels_is_page_delayed(const struct group_entry *m, const struct wait *w);
bool levels_needs_flush_for_reminder(const struct group_entry *m, const struct wait *w);
struct group_entry *levels_next_paging_entry(struct group_entry *from);

// Iterates over the alert's entries in the groups of ordinary routes that can page now.
#define each_paging_entry(m, g, a)                                                                 \
    for (struct group_entry *m =                                                                   \
             levels_next_paging_entry(alert_entries_find((g)->dispatcher, (a)->labels));           \
         (m); (m) = levels_next_paging_entry(entry_next(m)))

// ---- escalation_check.c: the steps of a check, for the alert of `m` and its wait `w` -----------

// The first pass. escalation_update_firing returns whether the person on call needs a reminder, and
// escalation_add_to_check whether the alert needs further checks.
bool escalation_update_firing(const struct group *g, struct group_entry *m, struct wait *w,
                              enum wait_end handling);
void escalation_update_resolved(const struct group *g, struct group_entry *m, struct wait *w,
                                time_ns now);
bool escalation_add_to_check(struct group *g, struct group_entry *m, const struct wait *w,
                             time_ns now);
// The second pass makes `w` agree with the group's wait. Returns whether the alert has joined it.
bool escalation_share_wait(const struct group *g, const struct group_entry *m, struct wait *w,
                           time_ns now);
void escalation_conclude_check(struct group *g); // sets the results in struct escalation

// ---- escalation.c: `g` is an escalation's group ------------------------------------------------

void escalation_end_wait(const struct group *g, const struct labels *labels); // as acknowledged
void escalation_flush_begins(struct group *g); // ends the wait if this flush closes the incident
// Sets is_waiting, is_withdrawn and due_at of an alert that was just collected.
void escalation_apply(const struct group *g, struct notify_alert *a);
bool escalation_keeps_resolved(const struct group *g, const struct labels *labels);
mono_ns escalation_due_at(const struct group *g, const struct labels *labels); // or MONO_NEVER
// Returns a time at which the firing alert was still acknowledged or muted, or 0 if it needs no
// reminder. A group that has sent no notification since that time repeats its notification.
time_ns escalation_reminder_at(const struct dispatcher *d, const struct ack *ack,
                               const struct notify_alert *a, time_ns now);

// Returns whether a wait that began at `since` has lasted long enough for the escalation to page.
static inline bool escalation_is_wait_over(const struct group *g, mono_ns since)
{
    return add_saturated(since, g->route->wait) <= group_mono_now(g);
}

// Returns a copy of the alert's wait in this group, or wait_none. waits_put stores a changed copy.
struct wait escalation_wait_of(const struct group *g, const struct labels *labels);
// Returns whether the wait runs, and no long recovery has ended it.
bool escalation_wait_goes_on(const struct group *g, const struct wait *w);
// Ends the wait because its alert has resolved, and stores it.
void escalation_store_resolved_wait(const struct group *g, const struct alert *a, struct wait *w);
// Returns whether the wait was last ended by an acknowledgement or muting of the outage that
// receivers still show.
bool escalation_was_outage_handled(const struct group *g, const struct wait *w,
                                   const struct alert *a);
