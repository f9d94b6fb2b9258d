// SPDX-License-Identifier: Apache-2.0
// catch_up.h: cluster_is_caught_up: push/pulls with the peers whose turn was before ours.
//
// They run in rounds. A round serves the callers that wait when it begins. A later caller waits for
// the next round, because a response that is already on its way may lack what has just happened.
#pragma once
#include "gossip/membership/swim.h"

#define CATCH_UP_MEMBERS_MAX 4 // asked in a round: the first by name

struct cluster;

struct catch_up_request {
    struct cluster *cluster;
    struct session *session; // NULL: it has responded or failed
};

enum catch_up_state {
    CATCH_UP_IDLE,
    CATCH_UP_ASKING_AHEAD,
    CATCH_UP_ASKING_ALL, // after a pause of this process
};

struct catch_up {
    enum catch_up_state state;
    struct list waiting, running; // struct waiter: for the next round, for this one
    struct catch_up_request requests[CATCH_UP_MEMBERS_MAX];
    struct waiter merged; // for the responses
    struct timer timer;   // the start of a round, or its end
    mono_ns started, not_before;
    mono_ns heard_all_at; // start of the last CATCH_UP_ASKING_ALL that had all responses
    uint64_t rounds, incomplete;
};

void catch_up_init(struct cluster *c);
void catch_up_done(struct cluster *c);
