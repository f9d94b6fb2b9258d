// SPDX-License-Identifier: Apache-2.0
// Keeps the history within its age and its size, by dropping the oldest events.
#include "alertmanager/history/history_db_internal.h"

#define WAL_BYTES_MAX ((uint64_t)16 << 20) // counts towards the size limit, with the journal
#define WAL_SHARE     4
// Each event may add two pages to the WAL, so a transaction has at most 1/64 of the size limit.
#define TRANSACTION_SHARE     64
#define TRANSACTION_BYTES_MAX ((uint64_t)384 << 10)

#define PRUNE_BLOCKS_MAX 64 // how many one call drops
// Old events are dropped together once the oldest is overdue by this share of the retention, two
// hours of 62 days. Dropping each on time would write more than recording it did.
#define OVERDUE_SHARE 720

time_ns history_db_complete_since(const struct history_db *db)
{
    return MAX(MIN(db->pruned_until, db->now), sub_saturated(db->now, db->opt.retention));
}

uint64_t history_db_limit_for(uint64_t bytes)
{
    return bytes + MIN(bytes / (WAL_SHARE - 1), WAL_BYTES_MAX);
}

size_t history_db_transaction_bytes(const struct history_db *db)
{
    return (size_t)MIN(db->status.bytes_max / TRANSACTION_SHARE, TRANSACTION_BYTES_MAX) + 1;
}

size_t history_db_write_bytes(const struct history_db *db)
{
    uint64_t room = db->status.bytes_max - MIN(db->status.bytes, db->status.bytes_max);
    return MAX((size_t)(room / TRANSACTION_SHARE), history_db_transaction_bytes(db));
}

// Drops the oldest block's events before `until`. Returns false if it has none.
static bool drop_oldest(struct history_db *db, time_ns until)
{
    const struct history_block *b = history_db_oldest_block(db);
    size_t count = history_block_count_before(b, (struct history_position){until, INT64_MIN, 0});
    if (count == 0)
        return false;
    time_ns newest = b->rows.items[count - 1].at.time;
    // Removing a row leaves the block in memory, and its earlier rows in place.
    while (count-- > 0)
        history_db_remove(db, b->rows.items[count].at);
    history_db_publish(db);
    if (until == TIME_MAX) {
        db->pruned_until = newest;
        history_sql_run(db, history_sql(db, "UPDATE state SET pruned_until = ?", newest));
    }
    return true;
}

static int64_t count_pages(struct history_db *db)
{
    return history_sql_number(db, history_sql(db, "PRAGMA page_count"));
}

static int64_t count_free_pages(struct history_db *db)
{
    return history_sql_number(db, history_sql(db, "PRAGMA freelist_count"));
}

static void truncate_wal(struct history_db *db)
{
    history_db_commit(db);
    history_sql_run(db, history_sql(db, "PRAGMA wal_checkpoint(TRUNCATE)"));
    history_db_resume(db);
}

// Prunes and shrinks the file. Returns true if it is still too large.
static bool fit_size(struct history_db *db, size_t added_bytes)
{
    history_db_measure(db);
    uint64_t bytes_max = MAX(db->status.bytes_max, HISTORY_DB_BYTES_MIN);
    uint64_t wal_bytes = MIN(bytes_max / WAL_SHARE, WAL_BYTES_MAX);
    int64_t pages_max = (int64_t)((bytes_max - wal_bytes) / PAGE_BYTES);
    int64_t used_max = pages_max - (int64_t)(added_bytes / PAGE_BYTES);
    sqlite3_wal_autocheckpoint(db->sqlite, (int)(wal_bytes / 2 / PAGE_BYTES));
    size_t blocks = 0;
    while (blocks < PRUNE_BLOCKS_MAX && count_pages(db) - count_free_pages(db) > used_max &&
           drop_oldest(db, TIME_MAX))
        blocks++;
    int64_t excess = MIN(count_pages(db) - pages_max, count_free_pages(db));
    int64_t moved = MIN(excess, (int64_t)(wal_bytes / 4 / PAGE_BYTES));
    if (moved > 0)
        history_sql_pragma(db, "incremental_vacuum", moved);
    if (moved > 0 || history_db_wal_bytes(db) > wal_bytes)
        truncate_wal(db);
    return blocks == PRUNE_BLOCKS_MAX || moved < excess;
}

void history_db_make_room(struct history_db *db, size_t bytes)
{
    if (db->error_code != SQLITE_OK)
        return;
    fit_size(db, bytes);
    history_db_require_room(db);
}

bool history_db_prune(struct history_db *db)
{
    if (db->error_code != SQLITE_OK)
        return false;
    time_ns until = sub_saturated(db->now, db->opt.retention);
    bool is_due = history_db_oldest(db) < sub_saturated(until, db->opt.retention / OVERDUE_SHARE);
    size_t blocks = 0;
    while (is_due && blocks < PRUNE_BLOCKS_MAX && drop_oldest(db, until))
        blocks++;
    history_sql_run(db, history_sql(db, "DELETE FROM cursors WHERE time < ?", until));
    bool has_more = fit_size(db, 0) || blocks == PRUNE_BLOCKS_MAX;
    history_db_flush(db); // frees the blocks of a history that has become quiet
    // Each dropped event changes a page of the keys. SQLite would write many of them repeatedly if
    // they no longer fitted into its cache.
    if (blocks > 0)
        history_db_commit(db);
    return has_more && db->error_code == SQLITE_OK;
}
