// SPDX-License-Identifier: Apache-2.0
// shift.h: one peer, with a route to the person on call and an escalation to the lead.
#pragma once
#include "tests/sim/lone_peer.h"

#define ALERT_COUNT 3

enum person { ON_CALL, LEAD, PERSON_COUNT };

struct shift_plan {
    uint64_t seed;
    dur_ns waits[PERSON_COUNT], intervals[PERSON_COUNT]; // group_wait and group_interval
    dur_ns ack_duration;
    bool has_one_group; // and not one for each alert
    bool sends_resolved;
    bool reuses_start; // all outages of an alert have one startsAt
    bool lets_expire;  // the sender posts no resolution
    bool uses_link;    // and not the API
};

struct page {
    mono_ns at;
    str payload, token;
};

struct phone {
    size_t firing_count;              // messages with that status
    struct page latest[ALERT_COUNT];  // that has listed the alert as firing
    mono_ns resolved_at[ALERT_COUNT]; // likewise as resolved
};

struct shift {
    struct shift_plan plan;
    struct arena mem;
    struct sim_world *world;
    struct lone_peer peer;
    time_ns starts_at[ALERT_COUNT];
    struct phone phones[PERSON_COUNT];
    mono_ns accepted_at; // of the latest acknowledgement
};

void shift_begin(struct shift *s, const struct shift_plan *plan);
void shift_end(struct shift *s);

// The outage needs shift_resolve after `length`.
void shift_fire(struct shift *s, size_t alert, dur_ns length);
void shift_resolve(struct shift *s, size_t alert);
// Acknowledges the alert's latest page to the person on call. A success sets accepted_at.
void shift_answer(struct shift *s, size_t alert);
