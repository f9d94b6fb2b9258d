// SPDX-License-Identifier: Apache-2.0
// pb_writer.h: writes protobuf directly into a buffer, for messages that are never parsed here. As
// in proto3, zero numbers and empty strings are omitted.
#pragma once
#include "base/text/codec/pb_wire.h"

void pb_write_uint(struct buf *out, unsigned field, uint64_t x);
void pb_write_fixed64(struct buf *out, unsigned field, uint64_t x);
void pb_write_text(struct buf *out, unsigned field, str text); // invalid UTF-8 is repaired

// Everything written between these two calls becomes the field's value. Pass the result of
// pb_write_begin to pb_write_end.
size_t pb_write_begin(struct buf *out, unsigned field);
void pb_write_end(struct buf *out, size_t begun);
