// SPDX-License-Identifier: Apache-2.0
// bulk.h: compresses and encrypts large stream messages on a worker. LZW takes 10 ms per megabyte
// and encryption 0.5 ms, which would block the event loop.
#pragma once
#include "base/env/env.h"
#include "gossip/membership/keyring.h"

#define BULK_BYTES_MIN ((size_t)256 << 10) // shorter messages are handled on the core thread

enum bulk_kind {
    BULK_PACK,   // compresses a message, and encrypts it if there is a keyring
    BULK_SEAL,   // encrypts a message without compressing it
    BULK_OPEN,   // decrypts a message
    BULK_UNPACK, // decompresses the LZW bytes of a compress message
};

struct bulk_input {
    enum bulk_kind kind;
    str head;                // a prefix for an outgoing message; copied
    struct buf *takes;       // the buffer that holds `bytes`; taken over to avoid a copy
    str bytes;               // the input, inside `takes`
    struct keyring *keyring; // referenced until the work is done; NULL: no encryption
    str label;               // copied
};

struct bulk;

// The callback may take the result's bytes. Packing and sealing never fail; the other kinds have
// the errors of keyring_open_stream and lzw_decode.
typedef void bulk_fn(void *owner, struct buf *result, const struct err *err);

struct bulk *bulk_start(struct env *env, const struct bulk_input *in, bulk_fn *on_done,
                        void *owner); // on_done is called from the event loop
void bulk_cancel(struct bulk *b);     // on_done will not be called; NULL is fine

// Returns the current limit for the size of a decompressed message.
size_t bulk_unpacked_bytes_max(struct budget *budget);

// Does BULK_PACK or BULK_SEAL on the calling thread.
void bulk_pack(struct env *env, enum bulk_kind kind, str message, const struct keyring *keyring,
               str label, struct buf *out);
