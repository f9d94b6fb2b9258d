// SPDX-License-Identifier: Apache-2.0
// Runs SQL statements on the history's database. After the first error, all further statements do
// nothing.
#include "alertmanager/history/history_db_internal.h"

void history_db_fail(struct history_db *db, int code, const char *why)
{
    if (db->error_code != SQLITE_OK)
        return;
    db->error_code = code;
    err_set(&db->error, ERR_IO, "%s: %s", db->paths[FILE_MAIN], why);
}

static bool check(struct history_db *db, int code)
{
    if (code != SQLITE_OK && code != SQLITE_ROW && code != SQLITE_DONE)
        history_db_fail(db, code, sqlite3_errmsg(db->sqlite));
    return db->error_code == SQLITE_OK;
}

sqlite3_stmt *history_sql_with(struct history_db *db, const char *sql, const int64_t *numbers,
                               size_t count)
{
    if (db->error_code != SQLITE_OK)
        return NULL;
    uint64_t key = hash_mix((uintptr_t)sql, 0);
    sqlite3_stmt *s = map_find(&db->statements, key, map_eq_any, NULL);
    if (!s) {
        if (!check(db,
                   sqlite3_prepare_v3(db->sqlite, sql, -1, SQLITE_PREPARE_PERSISTENT, &s, NULL)))
            return NULL;
        map_insert(&db->statements, key, s);
    }
    sqlite3_reset(s);
    for (size_t i = 0; i < count; i++)
        sqlite3_bind_int64(s, (int)i + 1, numbers[i]);
    return s;
}

void history_sql_bind(sqlite3_stmt *s, int index, str bytes)
{
    if (s)
        sqlite3_bind_blob64(s, index, bytes.n ? bytes.p : "", bytes.n, SQLITE_STATIC);
}

bool history_sql_next(struct history_db *db, sqlite3_stmt *s)
{
    if (db->error_code != SQLITE_OK)
        return false;
    int code = sqlite3_step(s);
    return check(db, code) && code == SQLITE_ROW;
}

void history_sql_run(struct history_db *db, sqlite3_stmt *s)
{
    while (history_sql_next(db, s))
        continue;
}

void history_sql_run_all(struct history_db *db, const char *const *statements, size_t count)
{
    for (size_t i = 0; i < count; i++)
        history_sql_run(db, history_sql(db, statements[i]));
}

// The value is formatted into the SQL, because a pragma takes no parameters.
void history_sql_pragma(struct history_db *db, const char *name, int64_t value)
{
    char sql[64];
    snprintf(sql, sizeof(sql), "PRAGMA %s = %lld", name, (long long)value);
    if (db->error_code == SQLITE_OK)
        check(db, sqlite3_exec(db->sqlite, sql, NULL, NULL, NULL));
}

int64_t history_sql_number(struct history_db *db, sqlite3_stmt *s)
{
    int64_t number = history_sql_next(db, s) ? sqlite3_column_int64(s, 0) : 0;
    sqlite3_reset(s);
    return number;
}

str history_sql_bytes(sqlite3_stmt *s, int column)
{
    const void *bytes = sqlite3_column_blob(s, column);
    return bytes ? str_from(bytes, (size_t)sqlite3_column_bytes(s, column)) : S("");
}

// The kind is clamped, because SQLite has no checksums and a damaged row may have any content.
struct history_position history_sql_position(sqlite3_stmt *s)
{
    return (struct history_position){sqlite3_column_int64(s, 0), sqlite3_column_int64(s, 1),
                                     CLAMP(sqlite3_column_int(s, 2), 0, HISTORY_GAP)};
}

bool history_sql_first(struct history_db *db, sqlite3_stmt *s, struct history_position *ret)
{
    bool is_found = history_sql_next(db, s);
    if (is_found)
        *ret = history_sql_position(s);
    sqlite3_reset(s);
    return is_found;
}
