// SPDX-License-Identifier: Apache-2.0
// state_writer.h: writes the user state of a push/pull: the records of the CHANNEL_ANY_PEER
// channels, or the part of them that anti_entropy.h requests.
//
// States are written one after the other and in slices, one per event loop iteration, because a
// million records take longer than a probe waits. If not all records fit, the newest are sent. Each
// channel is therefore walked twice: the first walk sums the records' sizes by age, and the second
// writes the ages that fit.
// Memory: state_writer_bytes_max for each push/pull under way.
#pragma once
#include "gossip/membership/swim.h"

#define AGE_CLASSES 336

struct cluster;

struct ages { // the total size of a channel's records in each range of ages (class)
    time_ns now;
    uint64_t bytes[AGE_CLASSES]; // newest first
    unsigned full;               // the classes below this one fit entirely
    size_t room;                 // the bytes that remain for records of class `full`
};

struct state_writer {
    struct list requests; // struct local_state; the first is being written
    struct timer timer;
    uint64_t last_number;
    uint64_t number; // local_state.number of the request that the fields below are for; 0: none
    size_t bytes_max;
    size_t channel; // index in replication.by_priority
    struct map_walk walk;
    bool is_weighing;
    struct ages ages;
    struct buf state, part;
    bool is_cut;
    struct summary summary;
};

void state_writer_init(struct cluster *c);
void state_writer_done(struct cluster *c);
// Returns the size limit of a state that is written now, which depends on the free memory.
size_t state_writer_bytes_max(const struct cluster *c, enum state_request wants);
// Starts writing a state. Returns true if request->bytes are complete already; otherwise the
// request's waiter is woken when they are.
bool state_writer_add(struct cluster *c, struct local_state *request);
// Like state_writer_add, for a response. The peer's state `remote` says which records it wants.
bool state_writer_respond(struct cluster *c, str remote, struct local_state *request);
