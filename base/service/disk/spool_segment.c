// SPDX-License-Identifier: Apache-2.0
#include "base/service/disk/spool_segment.h"

#include "base/text/codec/cursor.h"

#define KIND        S("spool")
#define VERSION     1 // stored in the generation field of the file's header
#define NAME_DIGITS 20

struct block_extent {
    uint64_t first_row;
    uint32_t rows;
    size_t at, bytes; // the block's offset and size in segment.data
};

void buf_put_segment_name(struct buf *b, const struct segment *g)
{
    buf_printf(b, "%0*llu-%0*llu" SEGMENT_SUFFIX, NAME_DIGITS, (unsigned long long)g->first_byte,
               NAME_DIGITS, (unsigned long long)g->first_row);
}

static bool parse_number(str text, uint64_t *ret)
{
    return text.n == NAME_DIGITS && str_to_u64(text, ret) && *ret < SEGMENT_NUMBER_MAX;
}

bool segment_parse_name(struct segment *g, str name)
{
    str byte, rest;
    return str_cut(name, '-', &byte, &rest) && parse_number(byte, &g->first_byte) &&
           parse_number(str_slice(rest, 0, NAME_DIGITS), &g->first_row) &&
           str_eq(str_skip(rest, NAME_DIGITS), S(SEGMENT_SUFFIX));
}

static void note_place(struct segment *g, const struct block_extent *p)
{
    if (p->rows > 0)
        buf_put(&g->index, str_from(p, sizeof(*p)));
}

void segment_append(struct segment *g, str block, uint32_t rows, uint64_t confirmed)
{
    defer(buf_done) struct buf record = {0};
    buf_put_u64le(&record, confirmed);
    buf_put_u64le(&record, g->end_row);
    buf_put_u32le(&record, rows);
    buf_put(&record, block);
    if (g->data.n == 0)
        frames_put_header(&g->data, KIND, VERSION);
    frames_put(&g->data, buf_str(&record));
    note_place(g, &(struct block_extent){g->end_row, rows, g->data.n - block.n, block.n});
    g->end_row += rows;
    g->bytes = g->data.n;
}

struct loading {
    struct segment *segment;
    struct segment_contents *contents;
};

static bool on_record(void *owner, str record, struct err *err)
{
    const struct loading *l = owner;
    struct segment *g = l->segment;
    struct cursor c = cursor_from(record);
    uint64_t confirmed = cursor_u64le(&c);
    uint64_t first_row = cursor_u64le(&c);
    uint32_t rows = cursor_u32le(&c);
    if (c.failed || confirmed > first_row || first_row < l->contents->end_row ||
        first_row > g->end_row || rows > g->end_row - first_row)
        return err_set(err, ERR_SYNTAX, "a record that does not belong here");
    str block = cursor_rest(&c);
    note_place(g, &(struct block_extent){first_row, rows, (size_t)(block.p - g->data.p), block.n});
    l->contents->end_row = first_row + rows;
    l->contents->confirmed = confirmed;
    return true;
}

void segment_load(struct segment *g, struct buf *takes, struct segment_contents *ret)
{
    struct frames_scan scan;
    *ret = (struct segment_contents){.end_row = g->first_row};
    g->is_loaded = true;
    g->data = *takes;
    *takes = (struct buf){.max = takes->max};
    frames_scan(buf_str(&g->data), KIND, on_record, &(struct loading){g, ret}, &scan);
    g->data.n = scan.good_bytes;
    ret->damage = scan.damage;
    ret->is_newer = scan.generation > VERSION;
    if (ret->is_newer)
        buf_clear(&g->index);
}

void segment_unload(struct segment *g)
{
    g->is_loaded = false;
    buf_done(&g->data);
    buf_done(&g->index);
}

bool segment_find(const struct segment *g, uint64_t row, struct spool_block *ret)
{
    const struct block_extent *places = (const struct block_extent *)(const void *)g->index.p;
    size_t count = g->index.n / sizeof(*places), low = 0;
    for (size_t high = count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (places[middle].first_row < row)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == count)
        return false;
    const struct block_extent *p = &places[low];
    *ret = (struct spool_block){p->first_row, p->rows, str_from(g->data.p + p->at, p->bytes)};
    return true;
}
