// SPDX-License-Identifier: Apache-2.0
// anti_entropy.h: fetches the records that did not fit into a peer's push/pull.
//
// A Tocsin peer says when it has more records than it could send. This peer then starts a round
// with it: it requests a summary of the peer's records (summary.h), compares that with its own, and
// requests the hash buckets in which it lacks records. It requests a few megabytes at a time, and
// more when those are merged. Rounds run one after the other, so that a second peer need not send
// what the first has sent.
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
    struct peer *from;              // the peer of the current round; NULL: none
    struct session *request;        // while ROUND_REQUESTING
    struct waiter merged;           // while ROUND_MERGING
    struct local_state own;         // the local summary being written, during ROUND_SUMMARIZING
    struct summary *local, *remote; // the summaries of both peers' records; NULL: not known yet
    unsigned next_bucket;           // the next hash bucket of the two summaries to compare
    mono_ns began;
    struct timer timer; // starts the next round
};

void anti_entropy_init(struct cluster *c);
void anti_entropy_done(struct cluster *c);
void anti_entropy_take_extras(struct cluster *c, str full_state); // call for each received state
void anti_entropy_forget(struct cluster *c, struct peer *p);      // the peer is gone
// Returns whether a peer has further records that have never been requested.
bool anti_entropy_is_awaited(const struct cluster *c);
