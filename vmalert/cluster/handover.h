// SPDX-License-Identifier: Apache-2.0
// handover.h: fetches the states of groups (rules/group/group_state.h) from other members, in
// batches, with one request at a time to each. Wire: docs/wire/members.md.
//
// A request that fails is forgotten. The caller asks again for as long as the other member reports
// that it holds the group.
#pragma once
#include "vmalert/cluster/roster.h"

#define HANDOVER_PATH       "/api/v1/cluster/states"
#define HANDOVER_GROUPS_MAX 64 // in one request

struct handover;

struct handover_options {
    struct env *env;
    dur_ns timeout;     // of a request
    dur_ns retry_after; // one that brought nothing
    // The state of our group with that key, from the member with that number. False: malformed.
    bool (*on_state)(void *owner, unsigned number, uint64_t key, str state);
    void (*on_done)(void *owner); // a request has ended
    void *owner;
};

struct handover_stats {
    uint64_t states, errors; // of groups; of requests
};

struct handover *handover_new(const struct handover_options *opt);
void handover_free(struct handover *h); // NULL is fine
const struct handover_stats *handover_stats(const struct handover *h);

// Adds a group to the next request to that member, if there is room. handover_send must follow in
// the same event loop iteration.
void handover_want(struct handover *h, const struct peer *from, uint64_t remote_key, uint64_t key);
void handover_send(struct handover *h);

// The response to another member's request. find: the group with that key, or NULL.
// bytes_max: its parameter max_bytes.
void handover_respond(str request, size_t bytes_max,
                      const struct group *(*find)(const void *owner, uint64_t key),
                      const void *owner, struct buf *out);
