// SPDX-License-Identifier: Apache-2.0
// pb_writer.h: protobuf straight into a buffer, for messages that are only ever written. As in
// proto3, a number that is 0 and an empty text are left out.
#pragma once
#include "base/text/codec/pb_wire.h"

void pb_write_uint(struct buf *out, unsigned field, uint64_t x);
void pb_write_fixed64(struct buf *out, unsigned field, uint64_t x);
void pb_write_text(struct buf *out, unsigned field, str text); // readers insist on UTF-8: repaired

// What is written between the two is the field's value. The result of begin is for end.
size_t pb_write_begin(struct buf *out, unsigned field);
void pb_write_end(struct buf *out, size_t begun);
