// SPDX-License-Identifier: Apache-2.0
// pb_wire.h: protobuf's wire format without a schema, for hand-written decoders and for input that
// generated code cannot handle.
//
//   field  = tag value        tag = varint(number << 3 | wire type)
//   value  = varint | 8 bytes | varint(n) + n bytes | 4 bytes | fields + tag of its end (a group)
#pragma once
#include "base/text/codec/cursor.h"

enum pb_wire_type {
    PB_VARINT = 0,
    PB_FIXED64 = 1,
    PB_BYTES = 2,
    PB_GROUP = 3,
    PB_GROUP_END = 4,
    PB_FIXED32 = 5,
};

#define PB_GROUP_DEPTH_MAX 64

#define PB_TAG(number, type) ((uint64_t)(number) << 3 | (type))

size_t pb_uvarint_bytes(uint64_t x); // the length of x as a varint

// Reads the next field's tag. An invalid field number fails the cursor.
uint64_t pb_read_tag(struct cursor *c);

// The value of a PB_BYTES field.
str pb_read_bytes(struct cursor *c);

// Reads the raw value of a field whose tag was just read. A PB_BYTES value excludes its length, and
// a group includes its end tag. It fails like pb_skip_value.
str pb_read_value(struct cursor *c, uint64_t tag);
void pb_put_value(struct buf *out, uint64_t tag, str value); // the inverse of pb_read_value

// Skips the value of a field whose tag was just read. The cursor fails on an unknown wire type, an
// unmatched group end, or groups nested deeper than PB_GROUP_DEPTH_MAX.
void pb_skip_value(struct cursor *c, uint64_t tag);
