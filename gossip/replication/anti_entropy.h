// SPDX-License-Identifier: Apache-2.0
// anti_entropy.h: fetches the records that did not fit into a peer's push/pull.
//
// A Tocsin peer says when it has more records than it could send. A round with that peer requests a
// summary of its records, compares it with the local one, and requests the buckets in which records
// are missing here. It requests some megabytes at a time, and more when those are merged. Rounds
// run one after the other, so that the second peer need not send what the first has sent.
#pragma once
#include "gossip/membership/swim.h"

struct cluster;
struct peer;

struct anti_entropy_peer {
    bool has_more;    // the peer has more records than it could send
    bool is_compared; // a round has succeeded since the peer became alive
    mono_ns not_before;
};

enum round_state {
    ROUND_IDLE,
    ROUND_REQUESTING,
    ROUND_MERGING, // received states are being merged before the next step
    ROUND_SUMMARIZING,
};

struct anti_entropy {
    enum round_state state;
    struct peer *from;              // NULL: no round has begun
    struct session *request;        // while ROUND_REQUESTING
    struct waiter merged;           // while ROUND_MERGING
    struct local_state own;         // while ROUND_SUMMARIZING; becomes `local`
    struct summary *local, *remote; // NULL: not known yet
    unsigned next_bucket;           // the next bucket to compare
    mono_ns began;
    struct timer timer; // starts the next round
};

void anti_entropy_init(struct cluster *c);
void anti_entropy_done(struct cluster *c);
void anti_entropy_take_extras(struct cluster *c, str full_state); // call for each received state
void anti_entropy_forget(struct cluster *c, struct peer *p);      // the peer is gone
// Returns whether a peer has further records that have never been requested.
bool anti_entropy_is_awaited(const struct cluster *c);
