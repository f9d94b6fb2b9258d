// SPDX-License-Identifier: Apache-2.0
// The history's rows. The table `blocks` has them in the order of their positions, and the tables
// `keys` and `deliveries` find those of a subject. A few blocks are kept in memory, so that a block
// is not compressed again for each event.
#include "alertmanager/history/history_db_internal.h"

#define CACHED_BLOCKS_MAX 16

struct cached_block {
    struct list node;
    struct history_block block;
    enum history_column decoded_until; // the first column that is not decoded
    enum {
        BLOCK_STORED,
        BLOCK_CHANGED,   // it needs a new sequence number
        BLOCK_PUBLISHED, // the table has it under `seq`, without its columns
    } state;
    uint64_t seq;
};

static const struct history_block NO_BLOCK = HISTORY_BLOCK_OF_ALL;

#define POSITION_IS "time = ?1 AND subject = ?2 AND kind = ?3"
#define FROM_BLOCK_AT                                                                              \
    " FROM blocks WHERE (" POSITION_COLUMNS ") <= (?, ?, ?)"                                       \
    " ORDER BY time DESC, subject DESC, kind DESC LIMIT 1"
// Like history_sql, with a position as the first three parameters.
#define sql_at(db, sql, at, ...)                                                                   \
    history_sql((db), (sql), (at).time, (at).subject, (at).kind, ##__VA_ARGS__)

static const char AFTER[] =
    "SELECT " POSITION_COLUMNS " FROM blocks WHERE (" POSITION_COLUMNS ") > (?, ?, ?)"
    " ORDER BY " POSITION_COLUMNS " LIMIT 1";

static void fail_damaged(struct history_db *db)
{
    history_db_fail(db, SQLITE_CORRUPT, "a block of events is damaged");
}

// ---- blocks in SQLite --------------------------------------------------------------------------

static void store_columns(struct history_db *db, const struct cached_block *c,
                          const struct buf columns[COLUMN_COUNT])
{
    sqlite3_stmt *s = sql_at(db, "REPLACE INTO blocks VALUES (?4, ?1, ?2, ?3, ?5, ?6, ?7)",
                             c->block.first, (int64_t)c->seq);
    for (int i = 0; i < COLUMN_COUNT; i++)
        history_sql_bind(s, 5 + i, buf_str(&columns[i]));
    history_sql_run(db, s);
}

static void publish(struct history_db *db, struct cached_block *c)
{
    c->seq = ++db->status.last_seq;
    c->state = BLOCK_PUBLISHED;
    store_columns(db, c, (struct buf[COLUMN_COUNT]){0});
}

static void store(struct history_db *db, struct cached_block *c)
{
    if (c->block.rows.count == 0) {
        history_sql_run(db, sql_at(db, "DELETE FROM blocks WHERE " POSITION_IS, c->block.first));
        return;
    }
    defer(arena_done) struct arena mem = {0};
    defer(buf_done) struct buf plain = {0};
    struct buf columns[COLUMN_COUNT];
    for (enum history_column i = 0; i < COLUMN_COUNT; i++) {
        buf_clear(&plain);
        history_block_encode(&c->block, i, &plain);
        columns[i] = (struct buf){.mem = &mem};
        zstd_pack(&db->zstd, buf_str(&plain), &columns[i]);
    }
    if (c->state == BLOCK_CHANGED)
        c->seq = ++db->status.last_seq;
    store_columns(db, c, columns);
}

static void fail_block(struct history_db *db, const struct cached_block *c)
{
    if (db->error_code != SQLITE_OK)
        return;
    db->damage.is_found = true;
    db->damage.first = c->block.first;
    fail_damaged(db);
}

void history_db_drop_damaged(struct history_db *db)
{
#define IN_RANGE(columns) " WHERE (" columns ") >= (?1, ?2, ?3) AND (" columns ") < (?4, ?5, ?6)"
    static const char *const DELETES[] = {
        "DELETE FROM keys" IN_RANGE(POSITION_COLUMNS),
        "DELETE FROM deliveries" IN_RANGE("time, subject, 5"), // see IS_DELIVERED
        "DELETE FROM blocks" IN_RANGE(POSITION_COLUMNS),
    };
    // With another ID and no cursors, this database gets the lost events from its peers.
    static const char *const END[] = {"UPDATE state SET id = random()", "DELETE FROM cursors",
                                      "COMMIT"};
    struct history_damage *d = &db->damage;
    struct history_position limit = NO_BLOCK.limit;
    d->is_found = false;
    history_sql_first(db, sql_at(db, AFTER, d->first), &limit);
    history_sql_run(db, history_sql(db, "BEGIN"));
    for (size_t i = 0; i < ARRAY_LEN(DELETES); i++)
        history_sql_run(db,
                        sql_at(db, DELETES[i], d->first, limit.time, limit.subject, limit.kind));
    if (db->error_code == SQLITE_OK && sqlite3_changes(db->sqlite) != 1)
        fail_damaged(db); // the table itself is damaged
    history_sql_run_all(db, END, ARRAY_LEN(END));
    if (db->error_code == SQLITE_OK)
        history_db_note_gap(db, d->first.time, MIN(limit.time, db->now), S("damaged events"));
}

static void decode_columns(struct history_db *db, struct cached_block *c, enum history_column last)
{
    // The first also compares the position in the index with that in the table. A damaged index
    // would otherwise hide other blocks without an error.
    static const char *const SELECTS[COLUMN_COUNT] = {
        "SELECT keys FROM blocks NOT INDEXED WHERE " POSITION_IS
        " AND seq = (SELECT seq FROM blocks WHERE " POSITION_IS ")",
        "SELECT labels FROM blocks WHERE " POSITION_IS,
        "SELECT details FROM blocks WHERE " POSITION_IS,
    };
    for (; c->decoded_until <= last; c->decoded_until++) {
        sqlite3_stmt *s = sql_at(db, SELECTS[c->decoded_until], c->block.first);
        str plain;
        if (!history_sql_next(db, s))
            fail_damaged(db);
        else if (!zstd_unpack(&db->zstd, history_sql_bytes(s, 0), COLUMN_BYTES_MAX, &c->block.mem,
                              &plain) ||
                 !history_block_decode(&c->block, c->decoded_until, plain))
            fail_block(db, c);
        sqlite3_reset(s);
    }
}

// ---- blocks in memory --------------------------------------------------------------------------

static void evict(struct history_db *db, struct cached_block *c)
{
    if (c->state != BLOCK_STORED && db->error_code == SQLITE_OK)
        store(db, c);
    list_remove(&c->node);
    history_block_done(&c->block);
    mem_free(c);
}

void history_db_publish(struct history_db *db)
{
    list_each_safe (node, &db->blocks) {
        struct cached_block *c = list_item(node, struct cached_block, node);
        if (c->block.rows.count == 0)
            evict(db, c);
        else if (c->state == BLOCK_CHANGED)
            publish(db, c);
    }
}

void history_db_flush(struct history_db *db)
{
    list_each_safe (node, &db->blocks)
        evict(db, list_item(node, struct cached_block, node));
}

static void make_cache_room(struct history_db *db)
{
    if (list_length(&db->blocks) >= CACHED_BLOCKS_MAX)
        evict(db, list_item(db->blocks.prev, struct cached_block, node));
}

static bool covers(const struct history_block *b, struct history_position at)
{
    return history_position_cmp(b->first, at) <= 0 && history_position_cmp(at, b->limit) < 0;
}

static struct cached_block *find_cached(struct history_db *db, struct history_position at)
{
    list_each (node, &db->blocks) {
        struct cached_block *c = list_item(node, struct cached_block, node);
        if (covers(&c->block, at))
            return c;
    }
    return NULL;
}

// The positions before the first stored block belong to an empty one.
static struct cached_block *load(struct history_db *db, struct history_position at)
{
    make_cache_room(db);
    struct history_position first = NO_BLOCK.first;
    bool is_stored =
        history_sql_first(db, sql_at(db, "SELECT " POSITION_COLUMNS FROM_BLOCK_AT, at), &first);
    // The block is in memory already if it has taken over the range of one that was deleted.
    struct cached_block *c = find_cached(db, first);
    if (!c) {
        c = mem_new(struct cached_block);
        c->block.first = first;
        c->decoded_until = is_stored ? COLUMN_KEYS : COLUMN_COUNT;
    }
    c->block.limit = NO_BLOCK.limit;
    history_sql_first(db, sql_at(db, AFTER, at), &c->block.limit);
    if (!covers(&c->block, at))
        fail_damaged(db);
    return c;
}

// Returns NULL after an error.
static struct cached_block *use_block(struct history_db *db, struct history_position at,
                                      enum history_column column)
{
    struct cached_block *c = find_cached(db, at);
    c = c ? c : load(db, at);
    if (db->blocks.next != &c->node) {
        list_remove(&c->node);
        list_prepend(&db->blocks, &c->node);
    }
    decode_columns(db, c, column);
    return db->error_code == SQLITE_OK ? c : NULL;
}

// The new block is published at once, because load reads each range from the table.
static struct cached_block *split(struct history_db *db, struct cached_block *c)
{
    struct cached_block *upper = mem_new(struct cached_block);
    upper->decoded_until = COLUMN_COUNT;
    history_block_split(&c->block, &upper->block);
    publish(db, upper);
    make_cache_room(db);
    list_prepend(&db->blocks, &upper->node);
    return upper;
}

// ---- keys --------------------------------------------------------------------------------------
// Subjects are hashes, so each key changes a page of its own. Deliveries, which are half of all
// events, avoid that: they are searched only near a known time, and are sorted by day first.

static void put_key(struct history_db *db, const struct history_row *row)
{
    static const char KEY[] = "INSERT INTO keys VALUES (?2, ?3, ?1, ?4)"
                              " ON CONFLICT DO UPDATE SET other_time = ?4 WHERE other_time != ?4";
    static const char DELIVERY[] = "INSERT OR IGNORE INTO deliveries VALUES (?4, ?2, ?1)";
    const struct history_position at = row->at;
    // Only failures and gaps are searched by their other time.
    bool is_span = at.kind == HISTORY_FAILED || at.kind == HISTORY_GAP;
    history_sql_run(db, at.kind == HISTORY_DELIVERED
                            ? sql_at(db, DELIVERY, at, at.time / DELIVERIES_DAY)
                            : sql_at(db, KEY, at, is_span ? row->other_time : 0));
}

static void remove_key(struct history_db *db, struct history_position at)
{
    static const char KEY[] = "DELETE FROM keys WHERE " POSITION_IS;
    static const char DELIVERY[] =
        "DELETE FROM deliveries WHERE day = ?4 AND subject = ?2 AND time = ?1";
    history_sql_run(db, at.kind == HISTORY_DELIVERED
                            ? sql_at(db, DELIVERY, at, at.time / DELIVERIES_DAY)
                            : sql_at(db, KEY, at));
}

// ---- rows --------------------------------------------------------------------------------------

const struct history_block *history_db_block(struct history_db *db, struct history_position at,
                                             enum history_column column)
{
    const struct cached_block *c = use_block(db, at, column);
    return c ? &c->block : &NO_BLOCK;
}

uint64_t history_db_block_seq(struct history_db *db, struct history_position at)
{
    return (uint64_t)history_sql_number(db, sql_at(db, "SELECT seq" FROM_BLOCK_AT, at));
}

const struct history_block *history_db_oldest_block(struct history_db *db)
{
    static const char OLDEST[] =
        "SELECT " POSITION_COLUMNS " FROM blocks ORDER BY " POSITION_COLUMNS " LIMIT 1";
    struct history_position first = NO_BLOCK.first;
    history_sql_first(db, history_sql(db, OLDEST), &first);
    return history_db_block(db, first, COLUMN_KEYS);
}

const struct history_row *history_db_find(struct history_db *db, struct history_position at,
                                          enum history_column column)
{
    return history_block_find(history_db_block(db, at, column), at);
}

str history_db_labels_at(struct history_db *db, struct history_position at)
{
    const struct history_row *row = history_db_find(db, at, COLUMN_LABELS);
    return row ? row->labels : S("");
}

struct history_event history_row_event(const struct history_row *row)
{
    struct history_event e = {0};
    history_event_decode(row->details, &e);
    e.kind = row->at.kind;
    e.subject = (uint64_t)row->at.subject;
    e.time = row->at.time;
    e.other_time = row->other_time;
    e.labels = row->labels;
    e.signature = HISTORY_KIND_BIT(e.kind) & HISTORY_KINDS_NOTIFICATION ? row->signature : 0;
    return e;
}

struct history_event history_db_event(struct history_db *db, struct history_position at,
                                      struct arena *mem)
{
    const struct history_row *row = history_db_find(db, at, COLUMN_DETAILS);
    if (!row) {
        fail_damaged(db);
        return (struct history_event){.kind = HISTORY_GAP};
    }
    struct history_row copy = *row;
    copy.labels = arena_str(mem, row->labels);
    copy.details = arena_str(mem, row->details);
    return history_row_event(&copy);
}

static str details_of(struct history_event e, struct buf *out)
{
    e.subject = e.signature = 0;
    e.time = e.other_time = 0;
    e.labels = S("");
    history_event_encode(&e, out);
    return buf_str(out);
}

void history_db_put(struct history_db *db, const struct history_event *e, uint64_t source)
{
    buf_clear(&db->details);
    const struct history_row row = {
        .at = history_position_of(e),
        .other_time = e->other_time,
        .signature =
            e->kind == HISTORY_GAP ? UINT64_MAX : e->signature | history_signature(e->labels),
        .source = source,
        .seq = db->status.last_seq + 1,
        .labels = e->labels,
        .details = details_of(*e, &db->details),
    };
    struct cached_block *c = use_block(db, row.at, COLUMN_DETAILS);
    if (!c)
        return;
    put_key(db, &row);
    history_block_put(&c->block, &row);
    c->state = BLOCK_CHANGED;
    while (c->block.bytes > HISTORY_BLOCK_BYTES_MAX && c->block.rows.count > 1)
        c = split(db, c);
}

void history_db_remove(struct history_db *db, struct history_position at)
{
    struct cached_block *c = use_block(db, at, COLUMN_DETAILS);
    struct history_row *row = c ? history_block_find(&c->block, at) : NULL;
    if (!row)
        return;
    history_block_remove(&c->block, row);
    c->state = BLOCK_CHANGED;
    remove_key(db, at);
}
