// SPDX-License-Identifier: Apache-2.0
#include "base/text/codec/pb.h"

#include "base/text/codec/pb_wire.h"

// ---- normalizing input for protobuf-c -----------------------------------------------------------

// protobuf-c differs from other protobuf libraries in three ways:
// - It rejects groups, known fields with the wrong wire type, and overlong tags and lengths.
// - It loses numeric fields when a nested message is split into several pieces.
// - It accepts varints of more than 64 bits. If such a record were forwarded, the receiving peer
//   would reject the whole exchange.
// So each message is checked first, and rewritten if protobuf-c would mishandle it.

static enum pb_wire_type wire_type_of(ProtobufCType type)
{
    static const enum pb_wire_type TYPES[PROTOBUF_C_TYPE_MESSAGE + 1] = {
        // the others are varints
        [PROTOBUF_C_TYPE_FIXED64] = PB_FIXED64,  [PROTOBUF_C_TYPE_SFIXED64] = PB_FIXED64,
        [PROTOBUF_C_TYPE_DOUBLE] = PB_FIXED64,   [PROTOBUF_C_TYPE_FIXED32] = PB_FIXED32,
        [PROTOBUF_C_TYPE_SFIXED32] = PB_FIXED32, [PROTOBUF_C_TYPE_FLOAT] = PB_FIXED32,
        [PROTOBUF_C_TYPE_STRING] = PB_BYTES,     [PROTOBUF_C_TYPE_BYTES] = PB_BYTES,
        [PROTOBUF_C_TYPE_MESSAGE] = PB_BYTES,
    };
    return TYPES[type];
}

// Returns true if the wire type is valid for the field. Repeated numbers may also be packed.
static bool field_takes(const ProtobufCFieldDescriptor *f, uint64_t wire_type)
{
    return wire_type == wire_type_of(f->type) ||
           (wire_type == PB_BYTES && f->label == PROTOBUF_C_LABEL_REPEATED);
}

static bool walk(const ProtobufCMessageDescriptor *type, str bytes, struct buf *out, bool *ret_odd);

static bool is_well_packed(const ProtobufCFieldDescriptor *f, str contents)
{
    enum pb_wire_type element = wire_type_of(f->type);
    struct cursor packed = cursor_from(contents);
    while (element != PB_BYTES && cursor_left(&packed) > 0)
        pb_skip_value(&packed, PB_TAG(f->id, element));
    return !packed.failed;
}

// Returns true for a non-repeated message field. If it occurs several times, the concatenation of
// its pieces is the value.
static bool is_single_message(const ProtobufCFieldDescriptor *f)
{
    return f && f->type == PROTOBUF_C_TYPE_MESSAGE && f->label != PROTOBUF_C_LABEL_REPEATED;
}

// Appends the values of all later occurrences of the tag `wanted` in the enclosing message.
static void join_pieces(struct cursor rest, uint64_t wanted, struct buf *out)
{
    while (cursor_left(&rest) > 0) {
        uint64_t tag = pb_read_tag(&rest);
        str value = pb_read_value(&rest, tag);
        if (tag == wanted)
            buf_put(out, value);
    }
}

// Writes a nested message in a form that protobuf-c reads correctly. `rest` is the remainder of the
// enclosing message.
static bool rewrite_message(const ProtobufCFieldDescriptor *f, str value, struct cursor rest,
                            struct buf *out)
{
    defer(buf_done) struct buf joined = {0}, inner = {0};
    bool is_odd = false;
    buf_put(&joined, value);
    if (is_single_message(f))
        join_pieces(rest, PB_TAG(f->id, PB_BYTES), &joined);
    if (!walk(f->descriptor, buf_str(&joined), &inner, &is_odd))
        return false;
    pb_put_value(out, PB_TAG(f->id, PB_BYTES), buf_str(&inner));
    return true;
}

// Checks a message, and returns false if it is malformed. Sets *ret_odd if it needs rewriting, and
// appends the rewritten form to `out` unless that is NULL. The recursion is bounded, because no
// schema here is recursive.
static bool walk(const ProtobufCMessageDescriptor *type, str bytes, struct buf *out, bool *ret_odd)
{
    struct cursor c = cursor_from(bytes);
    uint64_t seen = 0; // the non-repeated message fields seen, by index in the schema
    while (cursor_left(&c) > 0) {
        const uint8_t *start = c.p;
        uint64_t tag = pb_read_tag(&c), wire_type = tag & 7;
        size_t head = pb_uvarint_bytes(tag);
        str value = pb_read_value(&c, tag);
        if (c.failed)
            return false;
        const ProtobufCFieldDescriptor *f =
            protobuf_c_message_descriptor_get_field(type, (unsigned)(tag >> 3));
        if (wire_type == PB_GROUP || (f && !field_takes(f, wire_type))) {
            *ret_odd = true;
            continue;
        }
        if (wire_type == PB_BYTES)
            head += pb_uvarint_bytes(value.n);
        *ret_odd |= head + value.n < (size_t)(c.p - start);
        if (is_single_message(f)) {
            uint64_t bit = UINT64_C(1) << (f - type->fields);
            *ret_odd |= (seen & bit) != 0;
            if (out && seen & bit)
                continue;
            seen |= bit;
        }
        if (f && f->type == PROTOBUF_C_TYPE_MESSAGE) {
            if (out ? !rewrite_message(f, value, c, out)
                    : !walk(f->descriptor, value, NULL, ret_odd))
                return false;
            continue;
        }
        if (f && wire_type == PB_BYTES && !is_well_packed(f, value))
            return false;
        if (out)
            pb_put_value(out, tag, value);
    }
    return !c.failed;
}

// ---- messages -----------------------------------------------------------------------------------

static void *arena_allocate(void *arena, size_t bytes)
{
    return arena_alloc_raw(arena, bytes);
}

// Does nothing, because the arena is freed as a whole.
static void arena_release(UNUSED void *arena, UNUSED void *p)
{
}

void *pb_unpack(const ProtobufCMessageDescriptor *type, str bytes, struct arena *mem,
                struct err *err)
{
    ProtobufCAllocator allocator = {arena_allocate, arena_release, mem};
    defer(buf_done) struct buf readable = {0};
    bool is_odd = false;
    void *message = NULL;
    if (walk(type, bytes, NULL, &is_odd)) {
        if (is_odd && walk(type, bytes, &readable, &is_odd))
            bytes = buf_str(&readable);
        const uint8_t *p = (const uint8_t *)(bytes.n ? bytes.p : "");
        message = protobuf_c_message_unpack(type, &allocator, bytes.n, p);
    }
    if (!message)
        err_set(err, ERR_SYNTAX, "malformed %s", type->name);
    return message;
}

size_t pb_packed_bytes(const void *message)
{
    return protobuf_c_message_get_packed_size(message);
}

void pb_pack(const void *message, struct buf *out)
{
    size_t n = pb_packed_bytes(message);
    char *to = buf_reserve(out, n);
    if (to)
        out->n += protobuf_c_message_pack(message, (uint8_t *)to);
}

ProtobufCBinaryData pb_bytes(str s)
{
    union { // casts away const; packing does not write to the data
        const char *from;
        uint8_t *to;
    } p = {.from = s.n ? s.p : NULL};
    return (ProtobufCBinaryData){.len = s.n, .data = p.to};
}

void pb_put_record(struct buf *out, str message)
{
    buf_put_uvarint(out, message.n);
    buf_put(out, message);
}

enum pb_record pb_take_record(str *stream, size_t bytes_max, str *ret, struct err *err)
{
    if (stream->n == 0)
        return PB_END;
    struct cursor c = cursor_from(*stream);
    uint64_t bytes = cursor_uvarint(&c);
    if (c.failed) {
        err_set(err, ERR_SYNTAX, c.is_short ? "unexpected EOF" : "invalid varint");
        return PB_MALFORMED;
    }
    if (bytes > bytes_max) {
        err_set(err, ERR_LIMIT, "record of %llu bytes exceeds the limit of %zu bytes",
                (unsigned long long)bytes, bytes_max);
        return PB_MALFORMED;
    }
    str record = cursor_bytes(&c, bytes);
    if (c.failed) {
        err_set(err, ERR_SYNTAX, "unexpected EOF");
        return PB_MALFORMED;
    }
    *ret = record;
    *stream = cursor_rest(&c);
    return PB_RECORD;
}

#define NS_PER_S 1000000000

time_ns pb_time(int64_t seconds, int32_t nanos)
{
    if (seconds == PB_ZERO_TIME_SECONDS && nanos == 0)
        return TIME_UNSET;
    __int128 t = (__int128)seconds * NS_PER_S + nanos;
    return (time_ns)CLAMP(t, TIME_MIN, TIME_MAX); // a real time must not become TIME_UNSET
}

void pb_time_split(time_ns t, int64_t *ret_seconds, int32_t *ret_nanos)
{
    if (t == TIME_UNSET) {
        *ret_seconds = PB_ZERO_TIME_SECONDS;
        *ret_nanos = 0;
        return;
    }
    time_split(t, ret_seconds, ret_nanos);
}
