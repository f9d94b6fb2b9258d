// SPDX-License-Identifier: Apache-2.0
// alert_merge_state.h: what a peer knows about a label set beyond its newest alert.
//
//             a resolution (R6, R8)
//   FIRING ◄───────────────────────► RESOLVED        The rows are those of alert_update.h.
//                 a report (F4)
//
// Expiry is not a phase: the alert's endsAt passes, and a later resend or a peer may extend it
// again.
//
// Most alerts have never resolved. Their merge state follows from the alert and is not stored. The
// merge state of a resolved alert outlives the alert as its tombstone.
//
// Thread: core. Nothing is kept on disk.
#pragma once
#include "alertmanager/states/alert.h"
#include "base/core/map.h"

// vmalert resends a remembered alert for a day by default.
#define TOMBSTONE_KEPT_MIN      DUR_HOURS(25)
#define TOMBSTONE_KEPT_MAX      DUR_HOURS(120)
#define TOMBSTONES_MAX          250000 // beyond this, the oldest are dropped early
#define ALERT_MERGE_STATE_BYTES 144    // including its slot in the table

enum alert_phase {      // the numbers are gossiped
    PHASE_RESOLVED = 0, // a sender has resolved the alert
    PHASE_FIRING = 3,   // it fires until endsAt
};

struct alert_merge_state {
    // Orders the states of one label set among all peers. It is a hybrid logical clock: a change
    // adds one, or advances to the post's startsAt or endsAt, but never beyond the local clock.
    // Peers that get the same posts therefore assign the same versions.
    time_ns version;
    enum alert_phase phase;

    // These two are on the senders' clocks, or TIME_UNSET.
    time_ns resolved_at;    // the latest endsAt of a resolution; later episodes start after it
    time_ns promised_until; // the endsAt of the firing report that the resolution cut short

    time_ns resolution_seen_at; // when a resolution last arrived at any peer, on the local clock
    dur_ns clock_shift; // the alert's ends_at minus the sender's endsAt; 0 unless a clock is wrong

    // The following members are not gossiped.
    bool is_relayed; // a peer has sent the resolution, and no sender has posted it here
    // How far the local clock is behind a peer's, if a resolution's endsAt has confirmed it.
    dur_ns clock_lag;
    dur_ns waited; // how long the latest post waited before updated_at; 0 except after a pause
    time_ns remembered_until; // until then, a sender resends the resolved episode from memory
};

// Returns the merge state of an alert that has none stored. For NULL it is that of an unknown label
// set.
struct alert_merge_state alert_merge_state_implied(const struct alert *a);
bool alert_merge_state_is_implied(const struct alert_merge_state *h, const struct alert *a);

// ---- the stored merge states, by fingerprint ---------------------------------------------------

struct alert_merge_states {
    struct map items; // oldest first
    uint64_t seed;
    size_t tombstone_count;
    size_t tombstones_max; // 0: TOMBSTONES_MAX
    uint64_t evicted;      // tombstones that this maximum has dropped
    struct map_walk gc_walk;
};

void alert_merge_states_done(struct alert_merge_states *all);

const struct alert_merge_state *alert_merge_states_find(const struct alert_merge_states *all,
                                                        const struct labels *labels); // or NULL
void alert_merge_states_put(struct alert_merge_states *all, const struct labels *labels,
                            const struct alert_merge_state *h);
void alert_merge_states_remove(struct alert_merge_states *all, const struct labels *labels);
// Call when the alert leaves the store. Its merge state becomes a tombstone if it has a resolution.
void alert_merge_states_drop_alert(struct alert_merge_states *all, const struct labels *labels,
                                   time_ns now);

// Call when the clock has jumped.
void alert_merge_states_forget_clock_lag(struct alert_merge_states *all);

// Visits up to `count` merge states, and drops old tombstones. Returns true after the last one.
bool alert_merge_states_gc(struct alert_merge_states *all, size_t count, time_ns now);
