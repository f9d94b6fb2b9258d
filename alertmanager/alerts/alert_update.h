// SPDX-License-Identifier: Apache-2.0
// alert_update.h: how a post, or a peer's replica, changes the known state of a label set.
//
// docs/delivery.md has the principles. In short, one sender is believed as upstream believes it,
// and no rule estimates how often a sender posts. A report is a post that has not expired; a
// resolution is one whose endsAt has passed. The first row that fits decides, and
// test_alert_update.c has cases for each.
//
//     state        post                                                     result
// P1  any          it arrived before an opposite post, here or at a peer    ignored
//
// F1  resolved     its resolution, which a clock that is behind misreads;   ignored
//                  or a report that a peer's copy of it may have overtaken
// F2  any          a remembered report of an episode that is over           ignored
// F3  firing       a report                                                 merged as upstream
// F4  not firing   a report                                                 fires
//
// R1  paused       it is, or may be, a report that expired in the socket    ignored
// R2  restored     a resolution that does not bring endsAt forward          as R8
// R3  firing       the same                                                 ignored
// R4  firing       a resolution from before startsAt, or one that counted   ignored
//                  before a later endsAt came; unless a time is missing
// R5  firing       a remembered resolution from before an observed report   ignored
// R6  firing       a resolution                                             resolves
// R7  not firing   one from before startsAt; or a later one that is         ignored
//                  remembered, or cuts no report short
// R8  not firing   a resolution                                             stored; no new version
//
// Replicas are merged by a total order: version, then endsAt, then content. The merge is therefore
// commutative, associative and idempotent. A peer whose own sender has reported something that the
// winner lacks applies that post again, which makes a higher version.
//
//     state        replica                                                  result
// M1  restored     it fires, or ends no earlier than the restored episode   taken
// M2  any          it is lower or equal                                     the known state stays
// M3  posted here  it fires, by a report from before the local resolution   taken; posted again
// M4  posted here  it is over, since before the local report                taken; posted again
// M5  posted here  it fires with a later start or an earlier end            taken; local times stay
// M6  any          it is higher                                             taken
//
// These functions use no clock and no I/O. alert_update.c has posts, alert_update_replica.c
// replicas.
#pragma once
#include "alertmanager/alerts/alert_merge_state.h"

#define LATE_POST_MAX   DUR_SECONDS(5)
#define CLOCK_TOLERANCE DUR_SECONDS(1) // peers' clocks that differ by less count as equal

struct alert_update {
    const struct alert *known;            // NULL: the store has no such alert
    struct alert_merge_state merge_state; // that of `known`, and afterwards of the result
    struct alert *next;                   // owned by the update, which may change or replace it
    dur_ns waited;                        // how long the post waited before next->updated_at
    time_ns now;
    time_ns expired_until;  // see alert_is_over
    time_ns resuming_until; // a post that was read earlier may have waited through a pause
};

enum post_effect {
    POST_IGNORED, // `known` stays; the merge state may have changed
    POST_RESENT,  // `next` is to be stored, and peers need it only before their endsAt
    POST_CHANGED, // `next` is to be stored, and peers need it at once
};

enum post_effect alert_update_by_post(struct alert_update *u);

enum replica_effect {
    REPLICA_KNOWN,   // `known` stays, and the peer has the same
    REPLICA_SHORTER, // `known` stays; it has the same version and ends later
    // `known` stays, and the peer needs it; for a tombstone, `next` is its resolution.
    REPLICA_OUTDATED,
    REPLICA_TAKEN,   // `next` is to be stored
    REPLICA_AMENDED, // `next` is to be stored; it has a local sender's report, which the peer needs
};

// `next` is the replica, converted to the local clock. Without may_take it is only compared.
enum replica_effect alert_update_by_replica(struct alert_update *u,
                                            const struct alert_merge_state *merge_state,
                                            bool may_take);

// ---- shared by both source files ----------------------------------------------------------------

static inline bool alert_update_is_firing(const struct alert_update *u, const struct alert *a)
{
    return a && !alert_is_over(a, u->now, u->expired_until);
}

// The alert's endsAt as its sender wrote it.
static inline time_ns alert_posted_end(const struct alert *a, const struct alert_merge_state *h)
{
    return sub_saturated(alert_promised_end(a), h->clock_shift);
}

// Returns when the alert's latest post arrived. Posts are ordered by this time, and replicas carry
// it. Local timers and the ledger use updated_at, when the post was read, so that this peer still
// notifies a post that only it has received.
static inline time_ns alert_arrived_at(const struct alert *a, const struct alert_merge_state *h)
{
    return a->has_expired ? a->updated_at : a->updated_at - h->waited;
}

// Makes `next` the resolution that the tombstone in u->merge_state stands for.
void alert_update_recall_resolution(struct alert_update *u);
