// SPDX-License-Identifier: Apache-2.0
// frame.h: the messages of a link, as pure functions over bytes. Numbers are big-endian.
//
//   frame     4c length[4] message            encrypted: 0a length[4] sealed(message)
//   message   type flags id[4] sent_at[8] echo[8] len key body
#pragma once
#include "gossip/membership/keyring.h"
#include "gossip/membership/packet.h"

#define FRAME_BYTES_MAX       ((size_t)16 << 20) // a batch with two records of the largest size
#define FRAME_HELLO_BYTES_MAX ((size_t)4 << 10)

enum frame_type {
    FRAME_HELLO = 1, // key: the receiver's name; body: the sender's alive message
    FRAME_BATCH,     // body: records
    FRAME_ACK,       // the batch of that channel is merged
    FRAME_QUERY,     // id; body: records
    FRAME_RESPONSE,  // id of the query; body: records
    FRAME_DATAGRAM,  // body: the message
};

enum frame_flag {
    FRAME_WANTS_STATE = 1, // a batch: the receiver is to send its full state
    FRAME_HAS_MORE = 2,    // a response: another frame of it follows
};

struct frame {
    enum frame_type type;
    uint8_t flags;
    uint32_t id;
    mono_ns sent_at; // on the sender's clock
    mono_ns echo;    // sent_at of the last frame that the sender has read; 0: none
    str key;         // of the channel; at most 255 bytes
    str body;
};

// How frames are protected. keyring NULL: they are not.
struct frame_secret {
    const struct keyring *keyring;
    str label;
};

// `env` provides the nonce, if one is needed.
void frame_put(struct buf *out, const struct frame *f, struct frame_secret secret, struct env *env);

// Takes the first frame off *stream. It borrows from there or, if encrypted, from `plain`. Errors:
// ERR_LIMIT above bytes_max, ERR_INVALID where the encryption does not match, ERR_SYNTAX,
// ERR_UNSUPPORTED.
enum scan_result frame_take(str *stream, size_t bytes_max, struct frame_secret secret,
                            struct buf *plain, struct frame *ret, struct err *err);
