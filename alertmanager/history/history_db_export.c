// SPDX-License-Identifier: Apache-2.0
// Exports the history's events to peers, block by block in the order of their last changes.
//
// A reader's cursor shows which blocks it lacks, but not which of their rows: the cursor may have
// passed a row's sequence number without its block, which had changed again. So each reader is
// remembered with the sequence number at which it last had everything, and gets the rows that have
// changed since. An unknown reader gets whole blocks.
#include "alertmanager/history/history_db_internal.h"
#include "base/text/codec/pb.h"

#define EXPORT_BLOCKS_MAX 200 // how many one call examines

// Returns the reader's entry. A new one replaces the least recently used.
static struct history_reader *use_reader(struct history_db *db, uint64_t id)
{
    struct history_reader *readers = db->readers;
    size_t i = 0;
    while (i < HISTORY_READERS_MAX - 1 && readers[i].id != id)
        i++;
    struct history_reader reader =
        readers[i].id == id ? readers[i] : (struct history_reader){id, 0};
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

uint64_t history_db_export(struct history_db *db, uint64_t after, uint64_t reader_id,
                           struct buf *out)
{
    struct history_reader *reader = use_reader(db, reader_id);
    if (after < reader->seq) // the reader has lost a response or its database
        reader->seq = 0;
    sqlite3_stmt *s =
        history_sql(db, "SELECT " POSITION_COLUMNS ", seq FROM blocks WHERE seq > ? ORDER BY seq",
                    (int64_t)after);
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
    reader->seq = db->error_code == SQLITE_OK ? db->status.last_seq : 0;
    return MAX(after, db->status.last_seq);
}
