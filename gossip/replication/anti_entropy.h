// SPDX-License-Identifier: Apache-2.0
// anti_entropy.h: fetches the records that did not fit into a peer's push/pull.
//
// A Tocsin peer says when it has more records than it could send. A round with that peer requests a
// summary of its records, compares it with ours, and requests the buckets in which we lack
// something: some megabytes at a time, and the next when they are merged. Rounds run one after the
// other, so that the second peer need not send what the first has sent.
#pragma once
#include "gossip/membership/swim.h"

struct cluster;
struct peer;

struct anti_entropy_peer {
    bool has_more;    // records than it could send
    bool is_compared; // a round has succeeded since the peer became alive
    mono_ns not_before;
};

enum round_state {
    ROUND_IDLE,
    ROUND_REQUESTING,
    ROUND_MERGING, // push/pulls, before the next step
    ROUND_SUMMARIZING,
};

struct anti_entropy {
    enum round_state state;
    struct peer *from;             // NULL: no round has begun
    struct session *request;       // while ROUND_REQUESTING
    struct waiter merged;          // while ROUND_MERGING
    struct local_state own;        // while ROUND_SUMMARIZING; becomes `ours`
    struct summary *ours, *theirs; // NULL: not known yet
    unsigned next_bucket;          // to be compared
    mono_ns began;
    struct timer timer; // the next round
};

void anti_entropy_init(struct cluster *c);
void anti_entropy_done(struct cluster *c);
void anti_entropy_take_extras(struct cluster *c, str full_state); // of each one that arrives
void anti_entropy_forget(struct cluster *c, struct peer *p);      // the peer is gone
// Has a peer records that we have never requested?
bool anti_entropy_is_awaited(const struct cluster *c);
