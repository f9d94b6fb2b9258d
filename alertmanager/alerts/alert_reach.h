// SPDX-License-Identifier: Apache-2.0
// alert_reach.h: what the alert store may conclude while it cannot ask all its peers.
//
// A peer that cannot be asked may be getting the resends. An alert that expires meanwhile is held:
// it no longer inhibits, but it is not over. If a sender has posted it here, that lasts for
// alert_hold. A copy from a peer or from the disk is held for as long as its source is unreachable,
// since its senders may post only there. Copies are relayed, so that may be any peer that was lost
// after the copy's last post. A named peer that has not responded since the start does not count as
// a source, because it may no longer exist.
//
// Thread: core.
#pragma once
#include "alertmanager/states/alert.h"
#include "base/env/env.h"

// The time in which peers exchange their alerts, once they can ask each other.
#define ALERT_EXCHANGE_TIME DUR_SECONDS(10)

enum peers_reach {
    REACH_ALL,
    // A live peer does not replicate, as in safe mode. Only replicas are held.
    REACH_REPLICATING,
    REACH_SOME, // a peer is unreachable
};

struct alert_reach {
    struct env *env;
    mono_ns unreachable_since; // when a peer last became unreachable
    // No unreachable peer has responded after lost_at, as was last found at lost_checked_at.
    mono_ns lost_at, lost_checked_at;
    // Until when a peer was unreachable, and until when one was that or did not replicate.
    // MONO_NEVER: it still is; 0: never.
    mono_ns unreachable_until, unasked_until;
    size_t peer_count;    // when none was last unreachable
    mono_ns not_grown_at; // when the cluster was last no larger than that
    mono_ns
        stopped_at;    // when a peer that had been unreachable turned out to have stopped; 0: never
    dur_ns query_time; // in which the peers can be asked about all alerts
    time_ns confirmed_until; // all peers have responded about the alerts that ended by then
    time_ns agreed_since;    // when all peers began to replicate; TIME_MAX: they do not
    // The last post before this peer lost its senders together with a peer, and the first after.
    time_ns cut_off_from, cut_off_until;
};

void alert_reach_set(struct alert_reach *r, enum peers_reach reach, bool is_replicated,
                     size_t alert_count);
// Call it before alert_reach_set while no peer is unreachable.
void alert_reach_count_peers(struct alert_reach *r, size_t count);
// Call it every second while one is, with the result of cluster_lost_peer_at.
void alert_reach_date_lost_peer(struct alert_reach *r, mono_ns lost_at);
enum peers_reach alert_reach_get(const struct alert_reach *r);

bool alert_reach_holds(const struct alert_reach *r, const struct alert *a, time_ns now);
// Returns until when all peers are known to agree on what fires, or TIME_MIN. `asked_until` is how
// far they have been asked about expiries.
time_ns alert_reach_agreed_until(const struct alert_reach *r, time_ns asked_until);

// Call it for a post about `known`; `previous_at` is the time of the request before.
void alert_reach_note_post(struct alert_reach *r, const struct alert *known, time_ns previous_at,
                           time_ns now);
// Returns whether a post with this endsAt may be the firing report that was under way when the
// network failed. TCP delivers that one when the network is back, and it then looks like a
// resolution.
bool alert_reach_may_have_delayed(const struct alert_reach *r, const struct alert *known,
                                  time_ns ends_at);
