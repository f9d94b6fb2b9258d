// SPDX-License-Identifier: Apache-2.0
// The history's file: its schema, its size, and what happens when it is damaged.
#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "alertmanager/history/history_db_internal.h"
#include "base/core/alloc.h"
#include "base/core/invariant.h"

#define FORMAT     1 // PRAGMA user_version
#define PAGE_BYTES 4096

#define VOLUME_SHARE 10 // the history uses at most 1/10 of the volume
// The history leaves a reserve free: this much, or 1/RESERVE_SHARE of a small volume.
#define RESERVE_BYTES_MAX ((uint64_t)128 << 20)
#define RESERVE_SHARE     4
#define SHRINK_SHARE      8 // the history shrinks when less than 1/8 of the reserve is free
#define WAL_BYTES_MAX     ((uint64_t)16 << 20) // counts towards the size limit
#define WAL_SHARE         4

#define COPY_PIECE_BYTES ((size_t)4 << 20) // bytes that are copied between two syncs

#define PRUNE_ROWS       256 // rows that one transaction deletes
#define PRUNE_ROUNDS_MAX 32  // transactions in one call
// Old events are dropped together once the oldest is overdue by this share of the retention, an
// hour of 30 days. Dropping each on time would write as much as recording it did.
#define OVERDUE_SHARE 720

static const char *const SETTINGS[] = {
    "PRAGMA locking_mode = EXCLUSIVE", // needs no shared memory, so it works on any file system
    "PRAGMA page_size = 4096",
    "PRAGMA auto_vacuum = INCREMENTAL",
    "PRAGMA journal_mode = WAL",
    // Sync only at checkpoints, so that the history rarely competes with the journals for the disk.
    "PRAGMA synchronous = NORMAL",
    "PRAGMA temp_store = MEMORY",
    "PRAGMA secure_delete = OFF",
};

static const char *const SCHEMA[] = {
    "BEGIN",
    "CREATE TABLE events (seq INTEGER PRIMARY KEY, kind INTEGER, subject INTEGER, time INTEGER,"
    " other_time INTEGER, signature INTEGER, source INTEGER, details BLOB)",
    "CREATE INDEX events_by_time ON events (time, subject, kind, signature, other_time)",
    "CREATE INDEX events_by_subject ON events (subject, kind, time)",
    "CREATE INDEX gaps ON events (time) WHERE " IS_GAP,
    "CREATE TABLE alerts (fingerprint INTEGER UNIQUE, labels BLOB)",
    "CREATE TABLE cursors (source INTEGER PRIMARY KEY, seq INTEGER, time INTEGER)",
    "CREATE TABLE state (id INTEGER, pruned_until INTEGER)",
    "CREATE TRIGGER drop_alert AFTER DELETE ON events"
    " WHEN NOT EXISTS (SELECT 1 FROM events WHERE subject = old.subject)"
    " BEGIN DELETE FROM alerts WHERE fingerprint = old.subject; END",
    "PRAGMA user_version = 1",
};

static void fail(struct history_db *db, int code, const char *why)
{
    if (db->error_code != SQLITE_OK)
        return;
    db->error_code = code;
    err_set(&db->error, ERR_IO, "%s: %s", db->path, why);
}

static void run_all(struct history_db *db, const char *const *statements, size_t count)
{
    for (size_t i = 0; i < count; i++)
        history_sql_run(db, history_sql(db, statements[i]));
}

// Sets a pragma. The value is formatted into the SQL, because a pragma takes no parameters.
static void run_pragma(struct history_db *db, const char *name, int64_t value)
{
    char sql[64];
    snprintf(sql, sizeof(sql), "PRAGMA %s = %lld", name, (long long)value);
    int code = db->error_code ? SQLITE_OK : sqlite3_exec(db->sqlite, sql, NULL, NULL, NULL);
    if (code != SQLITE_OK)
        fail(db, code, sqlite3_errmsg(db->sqlite));
}

// ---- files -------------------------------------------------------------------------------------

enum file { FILE_MAIN, FILE_WAL, FILE_DAMAGED, FILE_UNREADABLE, FILE_UNREADABLE_WAL, FILE_COPY };

static const char *path_of(const struct history_db *db, enum file file, struct arena *mem)
{
    static const char *const SUFFIXES[] = {
        "", "-wal", ".corrupt", ".unreadable", ".unreadable-wal", ".copy"};
    return arena_printf(mem, "%s%s", db->path, SUFFIXES[file]).p;
}

static uint64_t bytes_of(const struct history_db *db, enum file file)
{
    defer(arena_done) struct arena mem = {0};
    struct stat st;
    return db->opt.directory && stat(path_of(db, file, &mem), &st) == 0 ? (uint64_t)st.st_size : 0;
}

static void remove_file(const struct history_db *db, enum file file)
{
    defer(arena_done) struct arena mem = {0};
    unlink(path_of(db, file, &mem));
}

static bool rename_file(const struct history_db *db, enum file from, enum file to)
{
    defer(arena_done) struct arena mem = {0};
    return rename(path_of(db, from, &mem), path_of(db, to, &mem)) == 0;
}

static bool is_denied(const struct history_db *db, enum file file, int mode)
{
    defer(arena_done) struct arena mem = {0};
    return db->opt.directory &&
           faccessat(AT_FDCWD, path_of(db, file, &mem), mode, AT_EACCESS) != 0 && errno == EACCES;
}

static void note_lost_file(struct history_db *db)
{
    db->status.damaged_count++;
    db->status.damaged_at = db->now;
    db->has_lost_file = true;
}

static void rename_unreadable(struct history_db *db)
{
    bool is_lost = is_denied(db, FILE_MAIN, R_OK) && rename_file(db, FILE_MAIN, FILE_UNREADABLE);
    if (is_lost || is_denied(db, FILE_WAL, R_OK))
        is_lost |= rename_file(db, FILE_WAL, FILE_UNREADABLE_WAL);
    if (is_lost)
        note_lost_file(db);
}

static bool copy_file(const struct history_db *db, enum file from, enum file to)
{
    defer(arena_done) struct arena mem = {0};
    int in = open(path_of(db, from, &mem), O_RDONLY | O_CLOEXEC);
    if (in < 0)
        return false;
    int out = open(path_of(db, to, &mem), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    ssize_t bytes = out < 0 ? -1 : 1;
    while (bytes > 0)
        bytes = fsync(out) == 0 ? sendfile(out, in, NULL, COPY_PIECE_BYTES) : -1;
    close(in);
    return out >= 0 && close(out) == 0 && bytes == 0;
}

// SQLite would open a read-only file for reading only, so it is replaced by a writable copy, if
// that fits beside the volume's reserve.
static void replace_if_read_only(struct history_db *db, enum file file)
{
    if (!is_denied(db, file, W_OK) || bytes_of(db, file) > db->spare_bytes)
        return;
    remove_file(db, FILE_COPY);
    if (!copy_file(db, file, FILE_COPY) || !rename_file(db, FILE_COPY, file))
        remove_file(db, FILE_COPY);
}

static void measure(struct history_db *db)
{
    struct history_db_status *s = &db->status;
    struct statvfs v;
    s->bytes = bytes_of(db, FILE_MAIN) + bytes_of(db, FILE_WAL);
    s->bytes_max = db->spare_bytes = db->opt.bytes_max;
    if (db->opt.directory && statvfs(db->opt.directory, &v) == 0 && v.f_blocks > 0) {
        uint64_t volume = (uint64_t)v.f_blocks * v.f_frsize;
        uint64_t free = (uint64_t)v.f_bavail * v.f_frsize;
        uint64_t reserve = MIN(volume / RESERVE_SHARE, RESERVE_BYTES_MAX);
        uint64_t kept_free = CLAMP(free, reserve / SHRINK_SHARE, reserve);
        uint64_t affordable = s->bytes + free - MIN(s->bytes + free, kept_free);
        db->spare_bytes = free - MIN(free, kept_free);
        s->bytes_max = MIN(s->bytes_max, MIN(volume / VOLUME_SHARE, affordable));
    }
    uint64_t damaged_bytes = bytes_of(db, FILE_DAMAGED);
    if (damaged_bytes > 0 && s->bytes + damaged_bytes + HISTORY_DB_BYTES_MIN > s->bytes_max)
        remove_file(db, FILE_DAMAGED);
}

static void require_room(struct history_db *db)
{
    if (db->status.bytes_max < HISTORY_DB_BYTES_MIN)
        fail(db, SQLITE_FULL, "the volume has too little space for the history");
}

// ---- lifecycle ----------------------------------------------------------------------------------

struct history_db *history_db_new(const struct history_db_options *opt)
{
    // SQLite's statistics take a lock for each allocation. Only the first call has an effect.
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    struct history_db *db = mem_new(struct history_db);
    db->opt = *opt;
    db->path =
        opt->directory ? arena_printf(&db->mem, "%s/history.db", opt->directory).p : ":memory:";
    return db;
}

void history_db_close(struct history_db *db)
{
    map_each (sqlite3_stmt, s, &db->statements)
        sqlite3_finalize(s);
    map_clear(&db->statements);
    sqlite3_close(take(&db->sqlite));
    db->status.id = 0;
}

void history_db_free(struct history_db *db)
{
    invariant(!db->sqlite);
    map_done(&db->statements);
    arena_done(&db->mem);
    mem_free(db);
}

static void create_schema(struct history_db *db)
{
    run_all(db, SCHEMA, ARRAY_LEN(SCHEMA));
    uint64_t id = hash_mix(db->opt.seed, db->status.damaged_count);
    history_sql_run(db, history_sql(db, "INSERT INTO state VALUES (?, 0)", (int64_t)id));
    history_sql_run(db, history_sql(db, "COMMIT"));
}

// Reads the database's ID and last sequence number. The host name and path are mixed into the ID,
// so that two copies of one backup get different IDs. The sequence number jumps to the current time
// in microseconds, because peers may have seen rows that a power loss or a restore has removed.
static void read_state(struct history_db *db)
{
    char host[256] = "";
    if (db->opt.directory)
        gethostname(host, sizeof(host) - 1);
    uint64_t place = xxh64(str_c(host)) ^ xxh64(str_c(sqlite3_db_filename(db->sqlite, "main")));
    int64_t id = history_sql_number(db, history_sql(db, "SELECT id FROM state"));
    int64_t seq = history_sql_number(db, history_sql(db, "SELECT max(seq) FROM events"));
    db->pruned_until = history_sql_number(db, history_sql(db, "SELECT pruned_until FROM state"));
    db->status.id = ((uint64_t)id ^ place) | 1;
    db->status.last_seq = (uint64_t)MAX(seq, db->now / DUR_US(1));
}

static void open_db(struct history_db *db)
{
    rename_unreadable(db);
    bool has_crashed = bytes_of(db, FILE_WAL) > 0;
    measure(db);
    replace_if_read_only(db, FILE_MAIN);
    replace_if_read_only(db, FILE_WAL);
    if (db->status.bytes == 0)
        require_room(db);
    if (db->error_code != SQLITE_OK)
        return;
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    int code = sqlite3_open_v2(db->path, &db->sqlite, flags, NULL);
    if (code != SQLITE_OK)
        fail(db, code, sqlite3_errstr(code));
    else if (sqlite3_db_readonly(db->sqlite, "main") || is_denied(db, FILE_WAL, W_OK))
        fail(db, SQLITE_READONLY, "it can be neither written nor replaced");
    // With partial indexes, SQLite would otherwise compile a statement again for each `kind = ?`.
    if (code == SQLITE_OK)
        sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_ENABLE_QPSG, 1, NULL);
    run_all(db, SETTINGS, ARRAY_LEN(SETTINGS));
    run_pragma(db, "cache_size", -HISTORY_DB_CACHE_KIB);
    int64_t format = history_sql_number(db, history_sql(db, "PRAGMA user_version"));
    if (format > FORMAT)
        fail(db, SQLITE_CANTOPEN, "a later release has written it");
    if (format == 0)
        create_schema(db);
    // Files of 0.2.0 lack this index. That release can still use a file that has it.
    history_sql_run(db, history_sql(db, "CREATE INDEX IF NOT EXISTS failures"
                                        " ON events (other_time, time) WHERE " IS_FAILED));
    if (db->error_code == SQLITE_OK)
        read_state(db);
    if (db->error_code != SQLITE_OK) {
        history_db_close(db);
    } else if (db->has_lost_file) {
        history_db_write_gap(db, history_db_complete_since(db), S("damaged database"));
        db->has_lost_file = false;
    } else if (has_crashed) {
        time_ns last = history_sql_number(db, history_sql(db, "SELECT max(time) FROM events"));
        history_db_write_gap(db, last > 0 ? MIN(last, db->now) : db->now, S("unclean shutdown"));
    }
}

void history_db_begin(struct history_db *db, time_ns now)
{
    db->now = now;
    db->error_code = SQLITE_OK;
    if (!db->sqlite)
        open_db(db);
}

static void set_aside(struct history_db *db)
{
    history_db_close(db);
    if (!rename_file(db, FILE_MAIN, FILE_DAMAGED))
        return;
    remove_file(db, FILE_WAL);
    note_lost_file(db);
}

time_ns history_db_complete_since(const struct history_db *db)
{
    return MAX(MIN(db->pruned_until, db->now), sub_saturated(db->now, db->opt.retention));
}

bool history_db_end(struct history_db *db, struct history_db_status *ret, struct err *err)
{
    map_each (sqlite3_stmt, s, &db->statements)
        sqlite3_reset(s);
    if (db->sqlite && !sqlite3_get_autocommit(db->sqlite))
        sqlite3_exec(db->sqlite, "ROLLBACK", NULL, NULL, NULL);
    // The statements are constant, so SQLITE_ERROR means that the file has a foreign schema.
    int code = db->error_code;
    if (code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR)
        set_aside(db);
    db->status.complete_since = history_db_complete_since(db);
    *ret = db->status;
    if (code != SQLITE_OK)
        *err = db->error;
    return code == SQLITE_OK;
}

void history_db_drop_cache(struct history_db *db)
{
    if (db->sqlite)
        sqlite3_db_release_memory(db->sqlite);
}

// ---- pruning -----------------------------------------------------------------------------------

// Drops up to PRUNE_ROWS of the oldest events before `until`. Returns false if there were none.
static bool drop_oldest(struct history_db *db, time_ns until)
{
    time_ns newest = 0;
    bool has_dropped = false;
    sqlite3_stmt *s = history_sql(db,
                                  "DELETE FROM events WHERE seq IN (SELECT seq FROM events"
                                  " WHERE time < ? ORDER BY time LIMIT ?) RETURNING time",
                                  until, PRUNE_ROWS);
    for (; history_sql_next(db, s); has_dropped = true)
        newest = MAX(newest, (time_ns)sqlite3_column_int64(s, 0));
    if (has_dropped && until == TIME_MAX) {
        db->pruned_until = newest;
        history_sql_run(db, history_sql(db, "UPDATE state SET pruned_until = ?", newest));
    }
    return has_dropped;
}

static int64_t count_pages(struct history_db *db)
{
    return history_sql_number(db, history_sql(db, "PRAGMA page_count"));
}

static int64_t count_free_pages(struct history_db *db)
{
    return history_sql_number(db, history_sql(db, "PRAGMA freelist_count"));
}

// Prunes and shrinks the file. Returns true if it is still too large.
static bool fit_size(struct history_db *db, size_t added_bytes)
{
    measure(db);
    uint64_t bytes_max = MAX(db->status.bytes_max, HISTORY_DB_BYTES_MIN);
    uint64_t wal_bytes = MIN(bytes_max / WAL_SHARE, WAL_BYTES_MAX);
    int64_t pages_max = (int64_t)((bytes_max - wal_bytes) / PAGE_BYTES);
    int64_t used_max = pages_max - (int64_t)(2 * added_bytes / PAGE_BYTES);
    sqlite3_wal_autocheckpoint(db->sqlite, (int)(wal_bytes / 2 / PAGE_BYTES));
    size_t rounds = 0;
    while (rounds < PRUNE_ROUNDS_MAX && count_pages(db) - count_free_pages(db) > used_max &&
           drop_oldest(db, TIME_MAX))
        rounds++;
    int64_t excess = MIN(count_pages(db) - pages_max, count_free_pages(db));
    int64_t moved = MIN(excess, (int64_t)(wal_bytes / 4 / PAGE_BYTES));
    if (moved > 0)
        run_pragma(db, "incremental_vacuum", moved);
    if (moved > 0 || bytes_of(db, FILE_WAL) > wal_bytes)
        history_sql_run(db, history_sql(db, "PRAGMA wal_checkpoint(TRUNCATE)"));
    return rounds == PRUNE_ROUNDS_MAX || moved < excess;
}

void history_db_make_room(struct history_db *db, size_t bytes)
{
    if (db->error_code != SQLITE_OK)
        return;
    fit_size(db, bytes);
    require_room(db);
}

bool history_db_prune(struct history_db *db)
{
    if (db->error_code != SQLITE_OK)
        return false;
    time_ns until = sub_saturated(db->now, db->opt.retention);
    bool is_due = history_db_oldest(db) < sub_saturated(until, db->opt.retention / OVERDUE_SHARE);
    size_t rounds = 0;
    while (is_due && rounds < PRUNE_ROUNDS_MAX && drop_oldest(db, until))
        rounds++;
    history_sql_run(db, history_sql(db, "DELETE FROM cursors WHERE time < ?", until));
    bool has_more = fit_size(db, 0) || rounds == PRUNE_ROUNDS_MAX;
    return has_more && db->error_code == SQLITE_OK;
}
