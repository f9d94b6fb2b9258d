// SPDX-License-Identifier: Apache-2.0
// history_db_internal.h: what the files of history_db.h share: the connection and its statements.
#pragma once
#include <sqlite3.h>

#include "alertmanager/history/history_db.h"

// The SQL condition for a HISTORY_GAP event, and the columns that history_db_row reads.
// A partial index needs a literal number.
#define IS_FAILED "kind = 6"
#define IS_GAP    "kind = 8"
static_assert(HISTORY_GAP == 8, "IS_GAP");

#define EVENT_COLUMNS "seq, kind, subject, time, other_time, details"

struct history_db {
    struct history_db_options opt;
    struct arena mem;
    const char *path;
    sqlite3 *sqlite;       // NULL: closed
    struct map statements; // prepared statements, by the address of their SQL
    time_ns now;
    struct history_db_status status;
    uint64_t spare_bytes; // what the volume can spare for a copy of a file
    time_ns pruned_until; // the time of the newest event that the size limit has dropped
    bool has_lost_file;   // a damaged file was replaced, and no HISTORY_GAP event records that yet

    int error_code; // the first SQLite error since history_db_begin, or SQLITE_OK
    struct err error;
};

// Returns a prepared statement, reset and with these integers as its first parameters. `sql` must
// be a literal. After an error it returns NULL, which the functions below accept.
sqlite3_stmt *history_sql_with(struct history_db *db, const char *sql, const int64_t *numbers,
                               size_t count);
#define history_sql(db, sql, ...)                                                                  \
    history_sql_with((db), (sql), (const int64_t[]){0, __VA_ARGS__} + 1,                           \
                     ARRAY_LEN(((const int64_t[]){0, __VA_ARGS__})) - 1)

void history_sql_bind(sqlite3_stmt *s, int index, str bytes);  // borrowed until the statement ends
bool history_sql_next(struct history_db *db, sqlite3_stmt *s); // false: no more rows, or an error
void history_sql_run(struct history_db *db, sqlite3_stmt *s);
int64_t history_sql_number(struct history_db *db, sqlite3_stmt *s); // the first row's value, or 0
str history_sql_bytes(sqlite3_stmt *s, int column);                 // valid until the next row

// Returns the event in a row of EVENT_COLUMNS, with its texts in mem. An alert's event lacks its
// labels.
struct history_event history_db_row(sqlite3_stmt *s, struct arena *mem);

// Prunes before a transaction that adds about that many bytes. Fails if the volume has no room.
void history_db_make_room(struct history_db *db, size_t bytes);
time_ns history_db_complete_since(const struct history_db *db); // see history_db_status
void history_db_write_gap(struct history_db *db, time_ns since, str cause);
