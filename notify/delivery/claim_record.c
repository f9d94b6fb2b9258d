// SPDX-License-Identifier: Apache-2.0
#include "notify/delivery/claim_record.h"

#include "base/text/codec/pb_wire.h"

enum { KEY = 1, STATE = 2, FAILURES = 3 }; // protobuf field numbers

static void put_number(struct buf *out, unsigned field, uint64_t value)
{
    if (value == 0)
        return;
    buf_put_uvarint(out, PB_TAG(field, PB_VARINT));
    buf_put_uvarint(out, value);
}

void claim_record_put(struct buf *out, const struct claim_record *r)
{
    buf_put_uvarint(out, PB_TAG(KEY, PB_FIXED64));
    buf_put_u64le(out, r->key);
    put_number(out, STATE, r->state);
    if (r->state != CLAIM_RELEASED)
        put_number(out, FAILURES, r->failures);
}

bool claim_record_read(str bytes, struct claim_record *ret)
{
    struct cursor c = cursor_from(bytes);
    uint64_t state = 0;
    *ret = (struct claim_record){0};
    while (cursor_left(&c) > 0) {
        uint64_t tag = pb_read_tag(&c);
        if (tag == PB_TAG(KEY, PB_FIXED64)) {
            ret->key = cursor_u64le(&c);
        } else if (tag == PB_TAG(STATE, PB_VARINT)) {
            state = cursor_uvarint(&c);
        } else if (tag == PB_TAG(FAILURES, PB_VARINT)) {
            ret->failures = (uint32_t)cursor_uvarint(&c);
        } else {
            pb_skip_value(&c, tag);
        }
    }
    if (c.failed || state > CLAIM_HELD)
        return false;
    ret->state = (enum claim_state)state;
    return true;
}
