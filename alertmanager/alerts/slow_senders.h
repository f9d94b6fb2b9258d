// SPDX-License-Identifier: Apache-2.0
// slow_senders.h: finds a sender whose clock is so far behind that its firing alerts arrive
// expired. They count as resolved, and are not notified.
//
// A real resolution is resent with the same endsAt, and a late event has a new startsAt. Only a
// firing alert keeps its startsAt while its endsAt advances. The result changes no notification.
//
// Thread: core.
#pragma once
#include "alertmanager/states/alert.h"
#include "base/env/env.h"

struct expired_alert {
    uint64_t fingerprint;
    char name[200];
    time_ns starts_at, ends_at; // of its last post
    time_ns first_at, last_at;  // when its posts arrived
    size_t post_count;
};

struct slow_senders {
    struct env *env;
    struct expired_alert samples[16]; // by fingerprint; one alert is enough to show a slow clock
};

// Call it with each post for an alert whose stored version, `known`, is a resolution.
void slow_senders_note(struct slow_senders *s, const struct alert *known,
                       const struct alert *posted);

// Returns the alert that has shown a slow clock for the longest time, or NULL.
const struct expired_alert *slow_senders_find(const struct slow_senders *s);
