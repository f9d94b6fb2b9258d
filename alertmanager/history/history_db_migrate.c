// SPDX-License-Identifier: Apache-2.0
// Moves the events of format 1, which had a table row for each, into blocks.
//
// The oldest move first, and each transaction deletes those that it has moved. The file therefore
// grows only by the keys, and a migration that was interrupted continues at the next start.
#include "alertmanager/history/history_db_internal.h"

#define TRANSACTION_ROWS 10000
#define OLDEST_ROWS      "SELECT seq FROM events ORDER BY time, subject, kind LIMIT ?"

// The keys are copied in their own order. Adding them with the rows would write a page for each.
static const char *const COPY_KEYS[] = {
    "BEGIN",
    "INSERT OR IGNORE INTO keys SELECT subject, kind, time,"
    " CASE WHEN " IS_FAILED " OR " IS_GAP " THEN other_time ELSE 0 END"
    " FROM events INDEXED BY events_by_subject WHERE NOT " IS_DELIVERED
    " ORDER BY subject, kind, time",
    "DROP TRIGGER drop_alert",
    "DROP INDEX events_by_subject",
    "COMMIT",
};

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
static bool move_oldest(struct history_db *db)
{
    bool has_moved = false;
    sqlite3_stmt *s = history_sql(db,
                                  "SELECT " POSITION_COLUMNS ", other_time, source, details, labels"
                                  " FROM events LEFT JOIN alerts ON fingerprint = subject"
                                  " ORDER BY time, subject, kind LIMIT ?",
                                  TRANSACTION_ROWS);
    for (; history_sql_next(db, s); has_moved = true)
        move_row(db, s);
    history_sql_run(
        db, history_sql(db, "DELETE FROM events WHERE seq IN (" OLDEST_ROWS ")", TRANSACTION_ROWS));
    return has_moved;
}

void history_db_migrate(struct history_db *db)
{
    if (!schema_has(db, S("events")))
        return;
    if (schema_has(db, S("events_by_subject")))
        history_sql_run_all(db, COPY_KEYS, ARRAY_LEN(COPY_KEYS));
    for (bool has_moved = true; has_moved;) {
        history_sql_run(db, history_sql(db, "BEGIN"));
        has_moved = move_oldest(db);
        if (!has_moved)
            history_sql_run_all(db, DROP_TABLES, ARRAY_LEN(DROP_TABLES));
        history_db_flush(db);
        history_sql_run(db, history_sql(db, "COMMIT"));
    }
}
