// SPDX-License-Identifier: Apache-2.0
// rate.h: when a destination with a declared rate gets its next request.
//
// This is the generic cell rate algorithm (ITU-T I.371). A request is charged when it ends, since
// it has arrived by then. No delay on its way can therefore bring two requests closer together.
#pragma once
#include "notify/notify.h"

struct rate_usage {
    mono_ns recovers_at;      // when a whole burst is allowed again
    mono_ns unaccepted_since; // the first request since the last accepted one; 0: none
    bool is_complete;         // all notifications that this peer knows of are charged
};

dur_ns rate_spacing(const struct notify_rate *r); // between requests, once the burst is used up

// Returns when another request may start beside `under_way` others, of which the last has started
// at `started_at`.
mono_ns rate_next_at(const struct notify_rate *r, const struct rate_usage *u, size_t under_way,
                     mono_ns started_at);

// Requests must be charged in the order of their times.
void rate_charge(const struct notify_rate *r, struct rate_usage *u, mono_ns now);

// No more than a burst is ever used up, also after a reload has raised the rate.
void rate_limit_usage(const struct notify_rate *r, struct rate_usage *u, mono_ns now);
