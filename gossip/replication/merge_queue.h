// SPDX-License-Identifier: Apache-2.0
// merge_queue.h: received records that wait to be merged into the local states.
//
// Merging a hundred thousand records takes longer than a probe waits for its ack, so records are
// merged in slices, one per event loop iteration. There is one lane (a FIFO queue) per priority,
// and the next slice comes from the first lane that is not empty. Records that fit into one slice
// are merged at once if none wait before them.
//
// Memory: at most MERGE_QUEUE_BYTES_MAX, within the memory budget. A lower priority cannot use up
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

// Merges the records at once, or queues a copy of them. `merged` is woken when they are merged,
// possibly inside this call. `from` and `merged` may be NULL. Error: ERR_LIMIT.
bool merge_queue_add(struct channel *ch, const struct peer *from, str records,
                     struct waiter *merged, struct err *err);
// Queues the user state of a push/pull. It may take over `home`, the buffer that holds the state.
// Returns false if there is no room.
bool merge_queue_add_state(struct cluster *c, const struct peer *from, str full_state,
                           struct buf *home);
// Merges a message of at most a packet's size, which need not consist of records.
void merge_at_once(struct channel *ch, const struct peer *from, str message);

// Returns true if every push/pull so far is merged. Otherwise `w`, unless NULL, is woken when they
// are.
bool merge_queue_await_states(struct cluster *c, struct waiter *w);
