// SPDX-License-Identifier: Apache-2.0
// recipient_hashes.h: the slow hash of each receiver's recipients. A worker computes it when it is
// first needed, and it is kept until the recipients change.
#pragma once
#include "alertmanager/config/config.h"
#include "base/text/codec/digest.h"

#define REDUCED_HASHES_MAX 32 // per receiver; each takes milliseconds on the core thread

struct recipient {
    uint8_t digest[SHA256_BYTES];
    uint64_t salt;
    uint64_t hash;       // of the digest; 0: not computed
    uint64_t quick_hash; // the digest's first bytes
    // quick_hash as it was in the announced configuration; 0: no route had this receiver there.
    uint64_t announced_hash;
    bool is_unchanged; // the configuration before that one had the same recipients
    // The low half of each hash that the receiver has without one or two of its integrations, for
    // routing_has_added_integrations; 0: not computed. The slow hashes come first, then the quick.
    uint32_t reduced[2][REDUCED_HASHES_MAX];
};

struct recipient_hashes {
    struct env *env;
    void (*on_computed)(void *owner); // one hash is done, and the next can begin
    void *owner;

    struct recipient *items; // in the order of the configuration's receivers
    size_t count;
    struct hash_job *job; // NULL: none runs
};

void recipient_hashes_done(struct recipient_hashes *h);
// Gives each receiver the item of its namesake. `old` is NULL at first.
void recipient_hashes_reload(struct recipient_hashes *h, const struct config *old,
                             const struct config *config);
// Returns 0 if the hash is missing. Ask again after on_computed, which may be for another one.
uint64_t recipient_hashes_get(struct recipient_hashes *h, size_t index);
// Computes a missing hash on this thread, which takes milliseconds.
uint64_t recipient_hashes_get_now(struct recipient_hashes *h, size_t index);
