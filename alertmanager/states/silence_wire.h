// SPDX-License-Identifier: Apache-2.0
// silence_wire.h: the protobuf encoding of silences.
#pragma once
#include "alertmanager/states/silence.h"

// A silence as the store holds it: one heap block and an arena.
struct silence_stored {
    struct silence pub;
    // The encoded MeshSilence. It has the first matcher set twice: in matcher_sets, and in
    // `matchers` for older peers.
    str record;
    struct arena mem;
};

struct silence_times {
    time_ns starts_at, ends_at, updated_at, expires_at;
};

// Decodes a MeshSilence, also in upstream's older forms, and compiles its matchers. A silence that
// cannot be evaluated is marked inert. The result does not refer to `scratch`.
// Errors (NULL): ERR_SYNTAX "invalid state" (no silence) or "malformed …", ERR_LIMIT.
struct silence_stored *silence_decode(str record, struct arena *scratch, struct err *err);
void silence_stored_free(struct silence_stored *s); // NULL is fine

// Appends the MeshSilence for a local write.
void silence_encode(const struct silence_input *in, str id, const struct silence_times *times,
                    struct arena *scratch, struct buf *out);
// Returns the size that --silences.max-silence-size-bytes limits: that of the MeshSilence without
// `user`, and without the second copy of the first matcher set that older peers read.
size_t silence_limited_bytes(const struct silence_input *in, str id,
                             const struct silence_times *times, struct arena *scratch);
// Appends the record of `s` with new times. Everything else is kept, including unknown fields.
void silence_encode_times(const struct silence_stored *s, const struct silence_times *times,
                          struct arena *scratch, struct buf *out);
