// SPDX-License-Identifier: Apache-2.0
// state_writer.h: the user state of a push/pull: the records of the CHANNEL_ANY_PEER channels, or
// what anti_entropy.h requests of them.
//
// States are written one after the other and in slices, one per event loop iteration: a million
// records take longer than a probe waits. So that the newest records are taken where not all fit,
// each channel is walked twice: first its records are weighed by age, then they are written as far
// as there is room for their age.
// Memory: state_writer_bytes_max for each push/pull under way.
#pragma once
#include "gossip/membership/swim.h"

#define AGE_CLASSES 336

struct cluster;

struct ages { // of the records of a channel
    time_ns now;
    uint64_t bytes[AGE_CLASSES]; // newest first
    unsigned full;               // up to here there is room for all
    size_t room;                 // for some of the next class
};

struct state_writer {
    struct list requests; // struct local_state; the first is being written
    struct timer timer;
    uint64_t last_number;
    uint64_t number; // of the request that the fields below are for; 0: none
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
// The size of a state that is written now, by the memory that is free.
size_t state_writer_bytes_max(const struct cluster *c, enum state_request wants);
// True: request->bytes are complete. False: its waiter is woken when they are.
bool state_writer_add(struct cluster *c, struct local_state *request);
// The same for a peer that has sent the state `remote`, which says what the peer wants.
bool state_writer_respond(struct cluster *c, str remote, struct local_state *request);
