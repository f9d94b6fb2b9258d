// SPDX-License-Identifier: Apache-2.0
// catch_up.h: implements cluster_is_caught_up. It runs push/pulls with the peers that come before
// this one in the notification order.
//
// The push/pulls run in rounds. A round serves the callers that are waiting when it begins. A later
// caller waits for the next round, because a response that is already on its way may lack what has
// just happened.
#pragma once
#include "gossip/membership/swim.h"

#define CATCH_UP_MEMBERS_MAX 4 // the most peers queried in one round; the first ones by name

struct cluster;

struct catch_up_request {
    struct cluster *cluster;
    struct session *session; // NULL after the peer has responded or failed
};

enum catch_up_state {
    CATCH_UP_IDLE,
    CATCH_UP_QUERYING_AHEAD,
    CATCH_UP_QUERYING_ALL, // after a pause of this process
};

struct catch_up {
    enum catch_up_state state;
    struct list waiting, running; // the waiters for the next round, and for the current one
    struct catch_up_request requests[CATCH_UP_MEMBERS_MAX];
    struct waiter merged; // woken when the responses are merged
    struct timer timer;   // starts or ends a round
    mono_ns started, not_before;
    mono_ns seeks_until; // see cluster_seek_peers
    mono_ns
        synced_all_at; // the start of the last CATCH_UP_QUERYING_ALL round that got all responses
    uint64_t rounds, incomplete;
};

void catch_up_init(struct cluster *c);
void catch_up_done(struct cluster *c);
