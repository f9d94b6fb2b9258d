// SPDX-License-Identifier: Apache-2.0
// bulk.h: work on large messages of a stream that would hold up the event loop. LZW takes 10 ms per
// megabyte, encryption half a millisecond: from some size on a worker does it.
#pragma once
#include "base/env/env.h"
#include "gossip/membership/keyring.h"

#define BULK_BYTES_MIN ((size_t)256 << 10) // shorter ones are done on the spot

enum bulk_kind {
    BULK_PACK,   // a message → a compress message, encrypted if there is a keyring
    BULK_SEAL,   // the same without compression
    BULK_OPEN,   // an encrypted message → what is in it
    BULK_UNPACK, // the LZW bytes of a compress message → what is in it
};

struct bulk_input {
    enum bulk_kind kind;
    str head;                // what the message begins with, copied; for writing only
    struct buf *takes;       // holds the bytes; megabytes are not copied
    str bytes;               // in there
    struct keyring *keyring; // kept until the work is done; NULL: nothing is encrypted
    str label;               // copied
};

struct bulk;

// The callback may take the result's bytes. Errors: none when writing, those of keyring_open_stream
// and lzw_decode.
typedef void bulk_fn(void *owner, struct buf *result, const struct err *err);

struct bulk *bulk_start(struct env *env, const struct bulk_input *in, bulk_fn *on_done,
                        void *owner); // which is called from the event loop
void bulk_cancel(struct bulk *b);     // the callback will not come; NULL is fine

// The maximum size of a message that is decompressed now.
size_t bulk_unpacked_bytes_max(struct budget *budget);

// BULK_PACK or BULK_SEAL, at once.
void bulk_pack(struct env *env, enum bulk_kind kind, str message, const struct keyring *keyring,
               str label, struct buf *out);
