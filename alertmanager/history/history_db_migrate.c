// SPDX-License-Identifier: Apache-2.0
// Moves the events of format 1, which had a table row for each, into blocks.
//
// The oldest move first, and each transaction deletes those that it has moved, so a migration that
// was interrupted continues at the next start. Where the volume has no room to spare, it takes
// small steps that need none, and is much slower.
#include "alertmanager/history/history_db_internal.h"

#define ROWS_WITH_ROOM 10000 // for each transaction
// Without room, a row counts as this many bytes of a usual transaction. It changes up to four
// pages.
#define BYTES_PER_ROW 1536
#define OLDEST_ROWS   "SELECT seq FROM events ORDER BY time, subject, kind LIMIT ?"

// This copies the keys in their own order. Adding them with the rows writes a page for each.
static const char COPY_KEYS[] = "INSERT OR IGNORE INTO keys SELECT subject, kind, time,"
                                " CASE WHEN " IS_FAILED " OR " IS_GAP " THEN other_time ELSE 0 END"
                                " FROM events INDEXED BY events_by_subject WHERE NOT " IS_DELIVERED
                                " ORDER BY subject, kind, time";

static const char *const DROP_INDEX[] = {"DROP TRIGGER drop_alert", "DROP INDEX events_by_subject"};
static const char *const DROP_TABLES[] = {"DROP TABLE events", "DROP TABLE alerts"};

static bool schema_has(struct history_db *db, str name)
{
    sqlite3_stmt *s = history_sql(db, "SELECT 1 FROM sqlite_schema WHERE name = CAST(? AS TEXT)");
    history_sql_bind(s, 1, name);
    return history_sql_number(db, s);
}

static void move_row(struct history_db *db, sqlite3_stmt *s)
{
    struct history_event e = {0};
    history_event_decode(history_sql_bytes(s, 5), &e);
    struct history_position at = history_sql_position(s);
    e.kind = MAX(at.kind, HISTORY_FIRING);
    e.subject = (uint64_t)at.subject;
    e.time = at.time;
    e.other_time = sqlite3_column_int64(s, 3);
    if (history_kind_is_of_alert(e.kind))
        e.labels = history_sql_bytes(s, 6);
    while (e.time < TIME_MAX && history_db_find(db, history_position_of(&e), COLUMN_KEYS))
        e.time++; // format 1 allowed several events at one position
    history_db_put(db, &e, (uint64_t)sqlite3_column_int64(s, 4));
}

// Returns false if there were no rows left.
static bool move_oldest(struct history_db *db, int64_t rows)
{
    bool has_moved = false;
    sqlite3_stmt *s = history_sql(db,
                                  "SELECT " POSITION_COLUMNS ", other_time, source, details, labels"
                                  " FROM events LEFT JOIN alerts ON fingerprint = subject"
                                  " ORDER BY time, subject, kind LIMIT ?",
                                  rows);
    for (; history_sql_next(db, s); has_moved = true)
        move_row(db, s);
    history_sql_run(db, history_sql(db, "DELETE FROM events WHERE seq IN (" OLDEST_ROWS ")", rows));
    return has_moved;
}

// The checkpoint keeps the WAL as small as one transaction.
static void commit(struct history_db *db)
{
    history_db_flush(db);
    history_sql_run(db, history_sql(db, "COMMIT"));
    history_sql_run(db, history_sql(db, "PRAGMA wal_checkpoint(TRUNCATE)"));
}

void history_db_migrate(struct history_db *db)
{
    if (!schema_has(db, S("events")))
        return;
    bool has_room = db->spare_bytes >= db->status.bytes / 2;
    int64_t rows =
        has_room ? ROWS_WITH_ROOM : (int64_t)(history_db_transaction_bytes(db) / BYTES_PER_ROW + 1);
    if (schema_has(db, S("events_by_subject"))) {
        history_sql_run(db, history_sql(db, "BEGIN"));
        if (has_room)
            history_sql_run(db, history_sql(db, COPY_KEYS));
        history_sql_run_all(db, DROP_INDEX, ARRAY_LEN(DROP_INDEX));
        commit(db);
    }
    for (bool has_moved = true; has_moved;) {
        history_sql_run(db, history_sql(db, "BEGIN"));
        has_moved = move_oldest(db, rows);
        if (!has_moved)
            history_sql_run_all(db, DROP_TABLES, ARRAY_LEN(DROP_TABLES));
        commit(db);
    }
}
