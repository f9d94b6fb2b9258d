// SPDX-License-Identifier: Apache-2.0
// The labels and the details are the rows' texts without separators. The keys have, for each row:
//
//   time  subject[8]  kind[1]  other_time  signature[8]  source[8]  seq  labels.n  details.n
//
// A field without a width is a varint. `time` and `seq` are differences from the previous row's,
// and `other_time` is the difference from `time`. It is there only if `kind` has HAS_OTHER_TIME.
#include "alertmanager/history/history_block.h"

#include "base/text/codec/cursor.h"

#define HAS_OTHER_TIME 0x80U
// An encoded event has its position, other_time, signature and lengths in at most this many bytes.
#define KEY_BYTES_MAX 48
// A split leaves the older block this full: new rows mostly go to the newer one, but old rows grow
// when their alerts resolve.
#define SPLIT_BYTES ((size_t)HISTORY_BLOCK_BYTES_MAX / 8 * 7)

void history_block_done(struct history_block *b)
{
    vec_done(&b->rows);
    arena_done(&b->mem);
}

size_t history_row_bytes(const struct history_row *row)
{
    return KEY_BYTES_MAX + row->labels.n + row->details.n;
}

// ---- rows --------------------------------------------------------------------------------------

size_t history_block_count_before(const struct history_block *b, struct history_position at)
{
    size_t low = 0, high = b->rows.count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (history_position_cmp(b->rows.items[middle].at, at) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct history_row *history_block_find(const struct history_block *b, struct history_position at)
{
    size_t i = history_block_count_before(b, at);
    bool is_found = i < b->rows.count && history_position_cmp(b->rows.items[i].at, at) == 0;
    return is_found ? &b->rows.items[i] : NULL;
}

void history_block_put(struct history_block *b, const struct history_row *row)
{
    struct history_row copy = *row, *old = history_block_find(b, row->at);
    copy.labels = arena_str(&b->mem, row->labels);
    copy.details = arena_str(&b->mem, row->details);
    if (old)
        history_block_remove(b, old);
    size_t i = history_block_count_before(b, copy.at);
    vec_reserve(&b->rows, b->rows.count + 1);
    memmove(&b->rows.items[i + 1], &b->rows.items[i], (b->rows.count++ - i) * sizeof(copy));
    b->rows.items[i] = copy;
    b->bytes += history_row_bytes(&copy);
}

void history_block_remove(struct history_block *b, struct history_row *row)
{
    b->bytes -= history_row_bytes(row);
    size_t later = --b->rows.count - (size_t)(row - b->rows.items);
    memmove(row, row + 1, later * sizeof(*row));
}

void history_block_split(struct history_block *b, struct history_block *upper)
{
    assert(b->rows.count >= 2);
    size_t kept = b->rows.count;
    do
        b->bytes -= history_row_bytes(&b->rows.items[--kept]);
    while (kept > 1 && b->bytes > SPLIT_BYTES);
    for (size_t i = kept; i < b->rows.count; i++)
        history_block_put(upper, &b->rows.items[i]);
    upper->limit = b->limit;
    upper->first = b->limit = b->rows.items[kept].at;
    b->rows.count = kept;
}

// ---- columns -----------------------------------------------------------------------------------

// Writes a difference modulo 2^64 with its sign in the lowest bit, as protobuf's sint64 has it.
static void put_difference(struct buf *out, uint64_t value, uint64_t base)
{
    uint64_t difference = value - base;
    buf_put_uvarint(out, difference << 1 ^ -(difference >> 63));
}

static uint64_t read_difference(struct cursor *c, uint64_t base)
{
    uint64_t x = cursor_uvarint(c);
    return base + (x >> 1 ^ -(x & 1));
}

static void put_key(struct buf *out, const struct history_row *row,
                    const struct history_row *previous)
{
    put_difference(out, (uint64_t)row->at.time, (uint64_t)previous->at.time);
    buf_put_u64le(out, (uint64_t)row->at.subject);
    buf_put_c(out, (char)(row->at.kind | (row->other_time ? HAS_OTHER_TIME : 0)));
    if (row->other_time)
        put_difference(out, (uint64_t)row->other_time, (uint64_t)row->at.time);
    buf_put_u64le(out, row->signature);
    buf_put_u64le(out, row->source);
    put_difference(out, row->seq, previous->seq);
    buf_put_uvarint(out, row->labels.n);
    buf_put_uvarint(out, row->details.n);
}

static struct history_row read_key(struct cursor *c, const struct history_row *previous)
{
    struct history_row row = {0};
    row.at.time = (time_ns)read_difference(c, (uint64_t)previous->at.time);
    row.at.subject = (int64_t)cursor_u64le(c);
    unsigned kind = cursor_u8(c);
    row.at.kind = kind & ~HAS_OTHER_TIME;
    if (kind & HAS_OTHER_TIME)
        row.other_time = (time_ns)read_difference(c, (uint64_t)row.at.time);
    row.signature = cursor_u64le(c);
    row.source = cursor_u64le(c);
    row.seq = read_difference(c, previous->seq);
    row.labels.n = (uint32_t)cursor_uvarint(c);
    row.details.n = (uint32_t)cursor_uvarint(c);
    return row;
}

void history_block_encode(const struct history_block *b, enum history_column column,
                          struct buf *out)
{
    for (size_t i = 0; i < b->rows.count; i++) {
        const struct history_row *row = &b->rows.items[i];
        if (column == COLUMN_KEYS)
            put_key(out, row, i > 0 ? row - 1 : &(struct history_row){0});
        else
            buf_put(out, column == COLUMN_LABELS ? row->labels : row->details);
    }
}

static bool can_append(const struct history_block *b, struct history_position at)
{
    bool is_in_order = b->rows.count > 0
                           ? history_position_cmp(b->rows.items[b->rows.count - 1].at, at) < 0
                           : history_position_cmp(b->first, at) <= 0;
    return is_in_order && history_position_cmp(at, b->limit) < 0 && at.kind >= HISTORY_FIRING &&
           at.kind < HISTORY_KIND_END;
}

static bool decode_keys(struct history_block *b, struct cursor c)
{
    for (struct history_row row = {0}; cursor_left(&c) > 0;) {
        row = read_key(&c, &row);
        if (c.failed || !can_append(b, row.at))
            return false;
        vec_push(&b->rows, row);
        b->bytes += history_row_bytes(&row);
    }
    return true;
}

bool history_block_decode(struct history_block *b, enum history_column column, str bytes)
{
    struct cursor c = cursor_from(bytes);
    if (column == COLUMN_KEYS)
        return decode_keys(b, c);
    for (size_t i = 0; i < b->rows.count; i++) {
        struct history_row *row = &b->rows.items[i];
        str *text = column == COLUMN_LABELS ? &row->labels : &row->details;
        text->p = cursor_bytes(&c, text->n).p;
    }
    return !c.failed && cursor_left(&c) == 0;
}
