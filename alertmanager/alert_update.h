// SPDX-License-Identifier: Apache-2.0
// alert_update.h: what a post, or a peer's replica, makes of the known state of a label set.
//
// Posts follow upstream's merge (alert_merge), with three additions:
//
// - Observed beats remembered. A remembered post extends an episode, and never starts it again.
// - A resent resolution does not end a later episode.
// - A firing report after the episode's resolution makes the episode contested. A further
//   resolution then only brings endsAt forward, to twice the spacing of the firing reports.
//
// Replicas are merged by a total order: version, then endsAt, then content. The merge is therefore
// commutative, associative and idempotent. A peer whose own sender has reported something that the
// winner lacks applies that report again, which makes a higher version.
//
// These functions use no clock and no I/O. alert_update.c has posts, alert_update_replica.c
// replicas.
#pragma once
#include "alertmanager/alert_history.h"

#define CONTEST_SPACING_MAX                                                                        \
    DUR_MINUTES(5) // senders whose reports lie further apart do not disagree
#define LATE_POST_MAX   DUR_MINUTES(1)
#define CLOCK_TOLERANCE DUR_SECONDS(1) // peers' clocks that differ by less count as equal

struct alert_update {
    const struct alert *known;    // NULL: the store has none
    struct alert_history history; // of `known`, and afterwards of the result
    struct alert *next;           // the update's own; may be changed or replaced
    time_ns now;
    time_ns expired_until; // see alert_is_over
};

enum post_effect {
    POST_IGNORED, // `known` stays; the history may have changed
    POST_RESENT,  // `next` is to be stored, and peers need it only before their endsAt
    POST_CHANGED, // `next` is to be stored, and peers need it at once
};

enum post_effect alert_update_by_post(struct alert_update *u);

enum replica_effect {
    REPLICA_KNOWN,    // `known` stays, and the peer has the same
    REPLICA_SHORTER,  // `known` stays; it has the same version and ends later
    REPLICA_OUTDATED, // `known` stays, and the peer needs it. Without one, `next` is the resolution
    REPLICA_TAKEN,    // `next` is to be stored
    REPLICA_AMENDED,  // the same, with our sender's report, which the peer needs
};

// `next` is the replica, in our clock. Without may_take it is only compared.
enum replica_effect alert_update_by_replica(struct alert_update *u,
                                            const struct alert_history *history, bool may_take);

// ---- for both files ----------------------------------------------------------------------------

static inline bool alert_update_is_firing(const struct alert_update *u, const struct alert *a)
{
    return a && !alert_is_over(a, u->now, u->expired_until);
}

// The alert's endsAt as its sender wrote it.
static inline time_ns alert_posted_end(const struct alert *a, const struct alert_history *h)
{
    return sub_saturated(alert_promised_end(a), h->clock_shift);
}

// Makes `next` the resolution that the tombstone in u->history stands for.
void alert_update_recall_resolution(struct alert_update *u);
