// SPDX-License-Identifier: Apache-2.0
// alert_history.h: what a peer knows about a label set beyond its newest alert.
//
//              resolution             firing, same episode            resolution
//   FIRING ───────────────► RESOLVED ──────────────────────► CONTESTED ◄───────► ENDING
//      ▲                       │                                 │       firing     │
//      └───────────────────────┴─────────────────────────────────┴──────────────────┘
//                                  a later episode
//
// An expiry is no phase: the alert's endsAt passes, and a later resend or a peer may move it again.
//
// Most alerts have never resolved. Their history follows from the alert and is not stored. The
// history of a resolved alert outlives the alert as its tombstone.
//
// Thread: core. Nothing is kept on disk.
#pragma once
#include "alertmanager/states/alert.h"
#include "base/core/map.h"

// vmalert resends a remembered alert for a day by default.
#define TOMBSTONE_KEPT_MIN  DUR_HOURS(25)
#define TOMBSTONE_KEPT_MAX  DUR_HOURS(120)
#define TOMBSTONES_MAX      250000 // above, the oldest are dropped early
#define ALERT_HISTORY_BYTES 144    // with its place in the table

enum alert_phase {   // the numbers are gossiped; of two equal versions the higher one counts
    PHASE_RESOLVED,  // by a sender
    PHASE_ENDING,    // contested, and endsAt was brought forward for the latest resolution
    PHASE_CONTESTED, // senders disagree, and the latest report says "firing"
    PHASE_FIRING,    // until endsAt
};

struct alert_history {
    // Orders the states of one label set among all peers. It is a hybrid logical clock on the
    // senders' times: a change takes its startsAt or endsAt, or the previous version plus one if
    // that is higher. Peers that get the same posts therefore assign the same versions.
    time_ns version;
    enum alert_phase phase;
    bool is_spacing_measured; // between two firing reports of the contest

    // By the senders' clocks. TIME_UNSET: none.
    time_ns resolved_at;    // the latest endsAt of a resolution; later episodes start after it
    time_ns promised_until; // the endsAt of the firing report that the resolution cut short

    // Arrivals at any peer, by our clock. They are kept from a resolution on.
    time_ns firing_seen_at, resolution_seen_at;
    dur_ns spacing; // of the firing reports

    dur_ns clock_shift; // the alert's ends_at minus the sender's endsAt; 0 unless a clock is wrong

    // Not gossiped.
    time_ns late_posts_until; // posts that a peer's resolution has overtaken may still arrive
    time_ns remembered_until; // a sender resends the resolved episode from memory
};

// The history of an alert that has none stored. NULL: of a label set that is unknown.
struct alert_history alert_history_implied(const struct alert *a);
bool alert_history_is_implied(const struct alert_history *h, const struct alert *a);

// Has a sender resolved the latest episode? It may fire a little longer if that is contested.
static inline bool alert_history_has_resolution(const struct alert_history *h)
{
    return h->phase == PHASE_RESOLVED || h->phase == PHASE_ENDING;
}

// ---- the stored histories, by fingerprint ------------------------------------------------------

struct alert_histories {
    struct map items; // oldest first
    uint64_t seed;
    size_t tombstone_count;
    size_t tombstones_max; // 0: TOMBSTONES_MAX
    uint64_t evicted;      // tombstones, by that maximum
    struct map_walk gc_walk;
};

void alert_histories_done(struct alert_histories *all);

const struct alert_history *alert_histories_find(const struct alert_histories *all,
                                                 const struct labels *labels); // or NULL
void alert_histories_put(struct alert_histories *all, const struct labels *labels,
                         const struct alert_history *h);
void alert_histories_remove(struct alert_histories *all, const struct labels *labels);
// The alert leaves the store. Its history becomes a tombstone if it has a resolution.
void alert_histories_drop_alert(struct alert_histories *all, const struct labels *labels,
                                time_ns now);

// Looks at up to `count` histories, and drops old tombstones. True: that was the last of them.
bool alert_histories_gc(struct alert_histories *all, size_t count, time_ns now);
