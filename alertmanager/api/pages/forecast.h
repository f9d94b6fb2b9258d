// SPDX-License-Identifier: Apache-2.0
// forecast.h: when an alert is notified if no person acts. The card, Why and amtool all use this.
//
// The dispatcher knows only the silences and time intervals of the present. A forecast allows for
// pending silences and for the time intervals to come. Thread: core.
#pragma once
#include "alertmanager/api/api.h"

struct forecast {
    time_ns at; // 0: no notification is expected, or its time is not known
    // A silence or a time interval begins or ends before `at`, so only the earliest time is known.
    // The silence may restart the wait, and what was muted waits for a flush.
    bool may_be_later;
};

// Returns when the group of an escalation or a fallback notifies an alert that is not suppressed
// now. An escalation that has already notified the alert waits again after a reminder. `live` may
// be NULL, or the group of an ordinary route, which has no such wait.
struct forecast forecast_wait(struct am *am, const struct group *live, const struct alert *a,
                              bool is_acknowledged);

// Keeps the earlier of two forecasts in *first.
void forecast_keep_first(struct forecast *first, struct forecast other);
void forecast_put(struct json_writer *w, struct forecast f); // into an open object

// Returns the first time from `t` on at which some route may notify the receiver of `route` of the
// alert, or 0 if none is found. If a silence ends at 02:00, and all routes to the receiver are
// muted from 22:00 to 08:00, the receiver is not notified until 08:00.
time_ns forecast_unsuppressed(struct am *am, const struct alert *a, const struct route *route,
                              time_ns t);

// Returns whether two routes have the same receiver, and both or neither have a wait.
bool routes_serve_alike(const struct route *a, const struct route *b);
