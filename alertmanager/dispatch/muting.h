// SPDX-License-Identifier: Apache-2.0
// muting.h: implements the callbacks by which the notification pipeline checks inhibitions, time
// intervals and silences. The results are stored in the group: for each alert (marker.h), and as
// the time at which the group may be unmuted.
#pragma once
#include "alertmanager/dispatch/inhibit.h"
#include "notify/notify.h"

// A route is "inactive" outside of all its active intervals. muting_is_on is true in either case.
bool muting_is_in_mute_interval(const struct route *r, struct env *env, time_ns now);
bool muting_is_inactive(const struct route *r, struct env *env, time_ns now);
bool muting_is_on(const struct route *r, struct env *env, time_ns now);

// Returns the names of the intervals that mute a route's groups, in an array in `mem`. First come
// all active intervals, if the route is outside of them all. Each mute interval follows once per
// matching time_intervals item.
struct str_list muting_intervals(const struct route *r, struct env *env, time_ns now,
                                 struct arena *mem);

// What the muting callbacks need for one loaded configuration.
struct muting {
    struct env *env;
    struct inhibitor *inhibitor;
    // Returns for how much longer the alert is silenced, or 0 if it is not.
    dur_ns (*silenced_for)(void *owner, const struct labels *labels);
    // Called when an alert becomes muted for a reason (`how`) that did not apply at its group's
    // last flush. The route is NULL unless its time intervals are the reason. May be NULL.
    void (*on_newly_muted)(void *owner, const struct route *, const struct labels *,
                           enum notify_suppression how);
    void *owner;
};

// Returns the pipeline's muters for the groups of a dispatcher (dispatch.h). *m must outlive them.
struct notify_muters muting_muters(struct muting *m);
