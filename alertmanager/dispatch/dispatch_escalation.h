// SPDX-License-Identifier: Apache-2.0
// dispatch_escalation.h: what dispatch_escalation.c provides to dispatch_escalation_check.c. The
// first of those files explains the words. `g` is always the group of an escalation route.
#pragma once
#include "alertmanager/dispatch/dispatch_internal.h"

static inline mono_ns group_mono_now(const struct group *g)
{
    return env_mono(group_env(g));
}

static inline mono_ns group_to_mono(const struct group *g, time_ns at)
{
    return sub_saturated(at, env_epoch(group_env(g)));
}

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

// Returns false for wait_none: no check at any peer has seen the alert fire at this level.
static inline bool wait_is_known(const struct wait *w)
{
    return w->expires_at != TIME_MIN;
}

// Makes the alert part of the wait that began at `since`.
static inline void wait_join(struct wait *w, mono_ns since, mono_ns now)
{
    if (!wait_is_running(w)) // a wait counts as running only if joined_at is after ended_at
        w->joined_at = MAX(now, w->ended_at + 1);
    w->since = since;
}

// Takes the alert out of its wait.
static inline void wait_leave(struct wait *w, enum wait_end why, mono_ns at)
{
    // An acknowledgement keeps the start of a running wait, so that an undo can restore that wait.
    bool may_be_restored = why == WAIT_ACKNOWLEDGED && wait_is_running(w);
    if (!may_be_restored)
        w->since = MONO_NEVER;
    w->end = why;
    w->ended_at = MAX(at, MAX(w->joined_at, w->ended_at + 1)); // peers keep the latest end
}
