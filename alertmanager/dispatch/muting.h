// SPDX-License-Identifier: Apache-2.0
// muting.h: inhibition, time intervals and silences as the pipeline asks for them. The results are
// kept with the group: as marks (marker.h), and as the time at which it may be unmuted.
#pragma once
#include "alertmanager/dispatch/inhibit.h"
#include "notify/notify.h"

// Is the route outside of all its active intervals? Is it that, or inside of a mute interval?
bool muting_is_inactive(const struct route *r, struct env *env, time_ns now);
bool muting_is_on(const struct route *r, struct env *env, time_ns now);

// The names of the intervals that mute a route's groups: all active ones if it is outside of them
// all, then each mute interval as often as its parts apply. The array is in mem.
struct str_list muting_intervals(const struct route *r, struct env *env, time_ns now,
                                 struct arena *mem);

// What the muters of one configuration stand on.
struct muting {
    struct env *env;
    struct inhibitor *inhibitor; // NULL: none
    // For how much longer the alert is silenced; 0: it is not. NULL: never.
    dur_ns (*silenced_for)(void *owner, const struct labels *labels);
    // An alert is muted in a way that it was not at its group's last flush. The route is NULL
    // unless its time intervals are the cause. May be NULL.
    void (*on_newly_muted)(void *owner, const struct route *, const struct labels *,
                           enum notify_suppression how);
    void *owner;
};

// The pipeline's muters for groups of a dispatcher (dispatch.h). Borrows *m for as long as they are
// used.
struct notify_muters muting_muters(struct muting *m);
