// SPDX-License-Identifier: Apache-2.0
// merge_queue.h: records of other peers on their way into our states.
//
// A hundred thousand records take longer to merge than a probe waits for its ack, so they are
// merged in slices, one per event loop iteration. The next slice comes from the first lane that has
// any; within a lane the order of arrival holds. What fits into one slice and has nothing to wait
// for is merged at once.
// Memory: MERGE_QUEUE_BYTES_MAX, and what the memory budget admits. A lower priority cannot take
// the room of a higher one.
#pragma once
#include "base/env/env.h"
#include "gossip/channel.h"

#define MERGE_QUEUE_BYTES_MAX ((size_t)256 << 20)

struct cluster;
struct peer;

enum merge_lane { LANE_HIGH, LANE_NORMAL, LANE_PUSHPULL, LANE_LOW, LANE_COUNT };

struct merge_queue {
    struct list lanes[LANE_COUNT];
    size_t lane_bytes[LANE_COUNT];
    struct timer timer;
};

void merge_queue_init(struct cluster *c);
void merge_queue_done(struct cluster *c);

// Copies the records unless they are merged at once. `merged` is woken afterwards, possibly inside
// this call. `from` and `merged` may be NULL. Error: ERR_LIMIT.
bool merge_queue_add(struct channel *ch, const struct peer *from, str records,
                     struct waiter *merged, struct err *err);
// The same for the user state of a push/pull. May take `home`, which holds it. False: no room.
bool merge_queue_add_state(struct cluster *c, const struct peer *from, str full_state,
                           struct buf *home);
// For a message of at most a packet's size, which need not consist of records.
void merge_at_once(struct channel *ch, const struct peer *from, str message);

// True: every push/pull so far is merged. Otherwise `w`, unless NULL, is woken when they are.
bool merge_queue_await_states(struct cluster *c, struct waiter *w);
