// SPDX-License-Identifier: Apache-2.0
// silence_internal.h: what silence.c (the store, merging), silence_change.c (local changes) and
// silence_query.c (queries) share.
#pragma once
#include "alertmanager/states/silence_index.h"
#include "base/core/vec.h"

struct silences {
    struct env *env;
    struct silences_options opt;
    uint64_t seed;
    uint64_t next_serial;
    struct store store; // holds struct silence_slot
    struct silence_index index;
    struct arena scratch; // cleared before each decode or encode
    struct buf encoded;   // the record being written
    VEC(str) muting;      // the IDs that silences_mutes returned last
    struct silences_stats stats;
};

// Returns the slot with this ID, or NULL.
struct silence_slot *silences_slot(const struct silences *s, str id);
struct silence_stored *silences_decode(struct silences *s, str record, struct err *err);
// Stores and broadcasts a local change, unless a peer has sent a newer version meanwhile.
void silences_accept(struct silences *s, struct silence_stored *takes);

// The two functions of store_ops that silence_change.c provides.
void silence_change_apply(struct store_change *pending);
void silence_change_free(struct store_change *pending);
