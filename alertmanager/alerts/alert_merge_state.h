// SPDX-License-Identifier: Apache-2.0
// alert_merge_state.h: what a peer knows about a label set beyond its newest alert.
//
//             a resolution (R6, R8)
//   FIRING ◄───────────────────────► RESOLVED        The rows are those of alert_update.h.
//                 a report (F4)
//
// An expiry is no phase: the alert's endsAt passes, and a later resend or a peer may move it again.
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
#define TOMBSTONES_MAX          250000 // above, the oldest are dropped early
#define ALERT_MERGE_STATE_BYTES 144    // with its place in the table

enum alert_phase {      // the numbers are gossiped
    PHASE_RESOLVED = 0, // by a sender
    PHASE_FIRING = 3,   // until endsAt
};

struct alert_merge_state {
    // Orders the states of one label set among all peers. It is a hybrid logical clock: a change
    // adds one, or moves on to its startsAt or endsAt as far as the local clock has reached that.
    // Peers that get the same posts therefore assign the same versions.
    time_ns version;
    enum alert_phase phase;

    // By the senders' clocks. TIME_UNSET: none.
    time_ns resolved_at;    // the latest endsAt of a resolution; later episodes start after it
    time_ns promised_until; // the endsAt of the firing report that the resolution cut short

    time_ns resolution_seen_at; // its latest arrival at any peer, by the local clock
    dur_ns clock_shift; // the alert's ends_at minus the sender's endsAt; 0 unless a clock is wrong

    // Not gossiped.
    bool is_relayed; // a peer has sent the resolution, and no sender has posted it here
    dur_ns
        clock_lag; // behind a peer, if the endsAt of a resolution has shown that the peer is right
    dur_ns waited; // between the arrival of the latest post and updated_at; 0 but after a pause
    time_ns remembered_until; // a sender resends the resolved episode from memory
};

// The merge state of an alert that has none stored. NULL: of a label set that is unknown.
struct alert_merge_state alert_merge_state_implied(const struct alert *a);
bool alert_merge_state_is_implied(const struct alert_merge_state *h, const struct alert *a);

// ---- the stored merge states, by fingerprint ---------------------------------------------------

struct alert_merge_states {
    struct map items; // oldest first
    uint64_t seed;
    size_t tombstone_count;
    size_t tombstones_max; // 0: TOMBSTONES_MAX
    uint64_t evicted;      // tombstones, by that maximum
    struct map_walk gc_walk;
};

void alert_merge_states_done(struct alert_merge_states *all);

const struct alert_merge_state *alert_merge_states_find(const struct alert_merge_states *all,
                                                        const struct labels *labels); // or NULL
void alert_merge_states_put(struct alert_merge_states *all, const struct labels *labels,
                            const struct alert_merge_state *h);
void alert_merge_states_remove(struct alert_merge_states *all, const struct labels *labels);
// The alert leaves the store. Its merge state becomes a tombstone if it has a resolution.
void alert_merge_states_drop_alert(struct alert_merge_states *all, const struct labels *labels,
                                   time_ns now);

void alert_merge_states_forget_clock_lag(struct alert_merge_states *all); // the clock has jumped

// Looks at up to `count` merge states, and drops old tombstones. True: that was the last of them.
bool alert_merge_states_gc(struct alert_merge_states *all, size_t count, time_ns now);
