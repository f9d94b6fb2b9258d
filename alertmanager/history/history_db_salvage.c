// SPDX-License-Identifier: Apache-2.0
// Copies the intact blocks of a damaged file into the database.
//
// SQLite reaches no row once the file's header, its schema or a root page is damaged. So every page
// that looks like a table's leaf is read directly, and the checksums of the columns decide what is
// a block. A free page may have an older version of one, which merges like a peer's events.
//
// Layouts: "Database File Format" in SQLite's documentation (B-tree pages, record format).
#include <unistd.h>

#include "alertmanager/history/history_db_internal.h"
#include "base/text/codec/cursor.h"

#define TABLE_LEAF 13 // the first byte of such a page
// How much of a record is in its cell. The rest is in a chain of overflow pages.
#define CELL_BYTES_MAX (PAGE_BYTES - 35)
#define CELL_BYTES_MIN ((PAGE_BYTES - 12) * 32 / 255 - 23)
#define OVERFLOW_BYTES (PAGE_BYTES - 4)

#define BATCH_BYTES ((size_t)2 << 20) // the events of a batch share the writes of index pages

// Pages are numbered from 1. The cursor is empty if the page cannot be read.
static struct cursor read_page(int fd, off_t number, char page[static PAGE_BYTES])
{
    bool is_read = pread(fd, page, PAGE_BYTES, (number - 1) * PAGE_BYTES) == PAGE_BYTES;
    return cursor_from(str_from(page, is_read ? PAGE_BYTES : 0));
}

// SQLite's varint has the most significant bits first, and eight of them in a ninth byte.
static uint64_t read_varint(struct cursor *c)
{
    uint64_t x = 0;
    for (int i = 0; i < 8; i++) {
        uint8_t byte = cursor_u8(c);
        x = x << 7 | (byte & 0x7f);
        if (byte < 0x80)
            return x;
    }
    return x << 8 | cursor_u8(c);
}

// A cell has the record's length, the row ID, the record's start, and the first overflow page.
static bool read_record(int fd, struct cursor c, struct buf *out)
{
    char page[PAGE_BYTES];
    uint64_t bytes = read_varint(&c), local = bytes;
    read_varint(&c);
    if (bytes > CELL_BYTES_MAX)
        local = CELL_BYTES_MIN + (bytes - CELL_BYTES_MIN) % OVERFLOW_BYTES;
    buf_put(out, cursor_bytes(&c, local > CELL_BYTES_MAX ? CELL_BYTES_MIN : local));
    for (uint32_t next = out->n < bytes ? cursor_u32be(&c) : 0;
         !c.failed && out->n < MIN(bytes, COLUMN_BYTES_MAX);) {
        c = read_page(fd, next, page);
        next = cursor_u32be(&c);
        buf_put(out, cursor_bytes(&c, MIN(bytes - out->n, OVERFLOW_BYTES)));
    }
    return out->n == bytes;
}

// A record has its header's length, a type for each value, and the values. The block's columns are
// the last ones, and the type of n bytes is 12 + 2n.
static bool decode_block(struct history_db *db, str record, struct history_block *b)
{
    struct cursor c = cursor_from(record);
    uint64_t lengths[COLUMN_COUNT], total = 0;
    for (int i = 0; i < 5; i++) // the length, and the types of seq and the position
        read_varint(&c);
    for (int i = 0; i < COLUMN_COUNT; i++) {
        lengths[i] = (read_varint(&c) - 12) / 2;
        total += lengths[i];
    }
    cursor_bytes(&c, cursor_left(&c) - total);
    for (enum history_column i = 0; i < COLUMN_COUNT; i++) {
        str plain, packed = cursor_bytes(&c, lengths[i]);
        if (!zstd_unpack(&db->zstd, packed, COLUMN_BYTES_MAX, &b->mem, &plain) ||
            !history_block_decode(b, i, plain))
            return false;
    }
    return true;
}

// The page's header has eight bytes, with the number of cells at offset 3. Their offsets follow.
static void collect_events(struct history_db *db, int fd, struct cursor page, struct buf *out)
{
    struct cursor c = page;
    if (cursor_u8(&c) != TABLE_LEAF)
        return;
    cursor_bytes(&c, 2);
    size_t cells = cursor_u16be(&c);
    cursor_bytes(&c, 3);
    for (; cells > 0 && !c.failed; cells--) {
        defer(buf_done) struct buf record = {0};
        defer(history_block_done) struct history_block b = HISTORY_BLOCK_OF_ALL;
        struct cursor cell = page;
        cursor_bytes(&cell, cursor_u16be(&c));
        if (read_record(fd, cell, &record) && decode_block(db, buf_str(&record), &b))
            history_db_put_events(&b, NULL, out);
    }
}

void history_db_salvage(struct history_db *db, int fd)
{
    defer(buf_done) struct buf events = {0};
    char page[PAGE_BYTES];
    off_t pages = lseek(fd, 0, SEEK_END) / PAGE_BYTES;
    for (off_t number = 1; number <= pages && db->error_code == SQLITE_OK; number++) {
        collect_events(db, fd, read_page(fd, number, page), &events);
        if (events.n >= BATCH_BYTES || number == pages) {
            history_db_write(db, buf_str(&events), 0);
            buf_clear(&events);
        }
    }
}
