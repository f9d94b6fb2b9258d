// SPDX-License-Identifier: Apache-2.0
// Exports the history's events to peers, block by block in the order of their last changes.
//
// A reader's cursor shows which blocks it lacks, but not which of their rows: the cursor may have
// passed a row's sequence number without its block, which had changed again. So each reader is
// remembered with the sequence number at which it last had everything, and gets the rows that have
// changed since. An unknown reader gets whole blocks.
#include "alertmanager/history/history_db_internal.h"
#include "base/text/codec/cursor.h"
#include "base/text/codec/pb.h"

#define EXPORT_BLOCKS_MAX 200 // how many one call examines
#define KEY_BYTES         24  // time, subject and other_time
#define KEYS_MIN          32  // fewer events cost less than the second request that keys may cause

// Returns the reader's entry. A new one replaces the least recently used.
static struct history_reader *use_reader(struct history_db *db, uint64_t id, uint64_t after)
{
    struct history_reader *readers = db->readers;
    size_t i = 0;
    while (i < HISTORY_READERS_MAX - 1 && readers[i].id != id)
        i++;
    // A reader that goes back has lost a response or its database, or lacks an episode.
    struct history_reader reader = readers[i].id == id && after >= readers[i].seq
                                       ? readers[i]
                                       : (struct history_reader){id, 0};
    memmove(&readers[1], &readers[0], i * sizeof(reader));
    readers[0] = reader;
    return &readers[0];
}

static bool is_wanted(const struct history_row *row, const struct history_reader *reader)
{
    return row->at.kind != HISTORY_RESOLVED &&
           (!reader || (row->seq > reader->seq && row->source != reader->id));
}

static size_t wanted_bytes(const struct history_block *b, const struct history_reader *reader)
{
    size_t bytes = 0;
    for (size_t i = 0; i < b->rows.count; i++)
        bytes += is_wanted(&b->rows.items[i], reader) ? history_row_bytes(&b->rows.items[i]) : 0;
    return bytes;
}

void history_db_put_events(const struct history_block *b, const struct history_reader *reader,
                           struct buf *out)
{
    defer(buf_done) struct buf record = {0};
    for (size_t i = 0; i < b->rows.count; i++) {
        if (!is_wanted(&b->rows.items[i], reader))
            continue;
        struct history_event e = history_row_event(&b->rows.items[i]);
        buf_clear(&record);
        history_event_encode(&e, &record);
        if (record.n <= HISTORY_EVENT_BYTES_MAX)
            pb_put_record(out, buf_str(&record));
    }
}

static sqlite3_stmt *select_blocks(struct history_db *db, uint64_t after)
{
    return history_sql(db,
                       "SELECT " POSITION_COLUMNS ", seq FROM blocks WHERE seq > ? ORDER BY seq",
                       (int64_t)after);
}

static uint64_t finish_reader(const struct history_db *db, struct history_reader *reader,
                              uint64_t after)
{
    reader->seq = db->error_code == SQLITE_OK ? db->status.last_seq : 0;
    return MAX(after, db->status.last_seq);
}

uint64_t history_db_export(struct history_db *db, uint64_t after, uint64_t reader_id,
                           struct buf *out)
{
    struct history_reader *reader = use_reader(db, reader_id, after);
    sqlite3_stmt *s = select_blocks(db, after);
    for (size_t blocks = 0, total = 0; history_sql_next(db, s); blocks++) {
        struct history_position first = history_sql_position(s);
        size_t bytes = wanted_bytes(history_db_block(db, first, COLUMN_KEYS), reader);
        total += bytes;
        if (blocks == EXPORT_BLOCKS_MAX || (blocks > 0 && total > HISTORY_EVENT_BYTES_MAX))
            return after;
        if (bytes > 0)
            history_db_put_events(history_db_block(db, first, COLUMN_DETAILS), reader, out);
        after = (uint64_t)sqlite3_column_int64(s, 3);
    }
    return finish_reader(db, reader, after);
}

// ---- keys: for each block a length-prefixed record, with its sequence number in front ----------

// Returns false if the reader wants an event that is not an episode.
static bool put_keys(const struct history_block *b, const struct history_reader *reader,
                     struct buf *out)
{
    for (size_t i = 0; i < b->rows.count; i++) {
        const struct history_row *row = &b->rows.items[i];
        if (!is_wanted(row, reader))
            continue;
        if (row->at.kind != HISTORY_FIRING)
            return false;
        buf_put_be(out, (uint64_t)row->at.time, 8);
        buf_put_be(out, (uint64_t)row->at.subject, 8);
        buf_put_be(out, (uint64_t)row->other_time, 8);
    }
    return true;
}

uint64_t history_db_export_keys(struct history_db *db, uint64_t after, uint64_t reader_id,
                                struct buf *out)
{
    defer(buf_done) struct buf record = {0}, keys = {0};
    struct history_reader *reader = use_reader(db, reader_id, after);
    sqlite3_stmt *s = select_blocks(db, after);
    uint64_t through = after;
    bool has_more;
    for (size_t blocks = 0; (has_more = history_sql_next(db, s)) && blocks < EXPORT_BLOCKS_MAX;
         blocks++) {
        uint64_t seq = (uint64_t)sqlite3_column_int64(s, 3);
        buf_clear(&record);
        buf_put_be(&record, seq, 8);
        if (!put_keys(history_db_block(db, history_sql_position(s), COLUMN_KEYS), reader,
                      &record) ||
            keys.n + record.n > HISTORY_BLOCK_BYTES_MAX)
            break;
        pb_put_record(&keys, buf_str(&record));
        through = seq;
    }
    if (keys.n / KEY_BYTES < KEYS_MIN)
        return after;
    buf_put(out, buf_str(&keys));
    return has_more ? through : finish_reader(db, reader, through);
}

static bool has_episodes(struct history_db *db, struct cursor keys)
{
    while (!keys.failed && cursor_left(&keys) > 0) {
        struct history_position at = {.time = (time_ns)cursor_be(&keys, 8), .kind = HISTORY_FIRING};
        at.subject = (int64_t)cursor_be(&keys, 8);
        const struct history_row *row = history_db_find(db, at, COLUMN_KEYS);
        if (!row || row->other_time != (time_ns)cursor_be(&keys, 8))
            return false;
    }
    return !keys.failed;
}

struct history_key_match history_db_match_keys(struct history_db *db, str keys)
{
    struct history_key_match match = {0};
    for (str record; pb_take_record(&keys, keys.n, &record, NULL) == PB_RECORD;) {
        struct cursor c = cursor_from(record);
        uint64_t seq = cursor_be(&c, 8);
        if (!has_episodes(db, c))
            match.last_unknown = seq;
        else if (match.last_unknown == 0)
            match.known_through = seq;
    }
    return match;
}
