// SPDX-License-Identifier: Apache-2.0
// Merging events into the history, and exporting them to peers.
//
// A merge only ever widens a row's time span, so a row that peers pass to each other soon stops
// changing. It then has the same time on all peers, so any of them can continue a page of results
// that another has begun.
#include "alertmanager/history/history_db_internal.h"
#include "alertmanager/states/alert.h"
#include "base/core/vec.h"
#include "base/text/codec/pb.h"

#define FAILURE_UPDATE_EVERY DUR_SECONDS(10)
// The most earlier rows of the same subject that an event is compared with.
#define CANDIDATES_MAX 64
// A transaction writes at most 1/64 of the size limit, to keep the WAL small.
#define TRANSACTION_SHARE           64
#define TRANSACTION_BYTES_WHEN_FULL ((uint64_t)384 << 10)
#define EXPORT_ROWS_MAX             20000

struct record {
    int64_t subject;
    str bytes;
};

struct writer {
    struct history_db *db;
    uint64_t source;
    struct arena mem; // cleared for each event
    struct buf details;
    VEC(struct record) records; // those of one transaction
};

struct stored {
    int64_t seq;
    struct history_event event;
};

// ---- rows --------------------------------------------------------------------------------------

static str details_of(struct writer *w, struct history_event e)
{
    if (history_kind_is_of_alert(e.kind))
        e.labels = S("");
    e.subject = 0;
    e.time = e.other_time = 0;
    buf_clear(&w->details);
    history_event_encode(&e, &w->details);
    return buf_str(&w->details);
}

// Returns the source database to store with a merged row. A row is never exported back to its
// source, so a row whose times the merge has changed gets source 0 (this peer), and goes to all
// peers.
static uint64_t source_after_merge(const struct writer *w, const struct history_event *given,
                                   const struct history_event *merged)
{
    return merged->time == given->time && merged->other_time == given->other_time ? w->source : 0;
}

// Stores the event under the next sequence number, in place of the row `old` if that is not NULL.
static void store(struct writer *w, const struct history_event *e, uint64_t source,
                  const struct stored *old)
{
    static const char INSERT[] = "INSERT INTO events VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?9)";
    static const char UPDATE[] = "UPDATE events SET seq = ?1, time = ?4, other_time = ?5,"
                                 " signature = ?6, source = ?7, details = ?9 WHERE seq = ?8";
    struct history_db *db = w->db;
    uint64_t signature =
        e->kind == HISTORY_GAP ? UINT64_MAX : e->signature | history_signature(e->labels);
    sqlite3_stmt *s = history_sql(db, old ? UPDATE : INSERT, (int64_t)++db->status.last_seq,
                                  e->kind, (int64_t)e->subject, e->time, e->other_time,
                                  (int64_t)signature, (int64_t)source, old ? old->seq : 0);
    history_sql_bind(s, 9, details_of(w, *e));
    history_sql_run(db, s);
    if (!old && history_kind_is_of_alert(e->kind) && e->kind != HISTORY_RESOLVED) {
        s = history_sql(db, "INSERT OR IGNORE INTO alerts VALUES (?, ?)", (int64_t)e->subject);
        history_sql_bind(s, 2, e->labels);
        history_sql_run(db, s);
    }
}

static void remove_row(struct writer *w, int64_t seq)
{
    history_sql_run(w->db, history_sql(w->db, "DELETE FROM events WHERE seq = ?", seq));
}

// Selects the rows of the event's subject and kind up to a time, newest first.
static sqlite3_stmt *select_earlier(struct writer *w, const struct history_event *e, time_ns until)
{
    return history_sql(w->db,
                       "SELECT " EVENT_COLUMNS " FROM events WHERE subject = ? AND kind = ?"
                       " AND time <= ? ORDER BY time DESC LIMIT ?",
                       (int64_t)e->subject, e->kind, until, CANDIDATES_MAX);
}

static bool next_stored(struct writer *w, sqlite3_stmt *s, struct stored *ret)
{
    if (!history_sql_next(w->db, s))
        return false;
    *ret = (struct stored){sqlite3_column_int64(s, 0), history_db_row(s, &w->mem)};
    return true;
}

// ---- episodes ----------------------------------------------------------------------------------

static bool is_start_unseen(const struct history_event *e)
{
    return e->time == e->other_time;
}

// Returns whether two HISTORY_FIRING events are about the same period of firing.
// - If the first event's period has ended, the second event must overlap it.
// - Otherwise the second event continues that period, unless both its arrival and its startsAt are
//   much later, which means that a resolution was missed.
static bool is_same_episode(const struct history_event *a, const struct history_event *b)
{
    const struct history_event *first = a->time <= b->time ? a : b, *second = first == a ? b : a;
    if (first->other_time && is_start_unseen(second) && second->starts_at <= first->ends_at)
        return true;
    if (first->other_time)
        return second->time < first->other_time || second->time == first->time;
    return MIN(second->time, second->starts_at) <
           add_saturated(first->time, HISTORY_MISSED_RESOLUTION);
}

static bool widens(const struct history_event *e, const struct history_event *known)
{
    if (e->time < known->time)
        return true;
    if (!e->other_time || !known->other_time)
        return e->other_time != 0;
    return !is_start_unseen(e) && e->other_time > known->other_time;
}

// Merges the stored period of firing `known` into `e`. The annotations come from the event that
// began first. If the start was observed for neither, it stays marked as unobserved.
static void absorb(struct history_event *e, const struct history_event *known)
{
    bool stays_unseen = is_start_unseen(e) && is_start_unseen(known);
    if (known->time <= e->time) {
        e->time = known->time;
        e->annotations = known->annotations;
    }
    e->starts_at = MIN(e->starts_at, known->starts_at);
    if (known->other_time > e->other_time) {
        e->other_time = known->other_time;
        e->ends_at = known->ends_at;
        e->outcome = known->outcome;
    }
    if (stays_unseen)
        e->other_time = e->time;
}

static void remove_end(struct writer *w, const struct history_event *e)
{
    if (e->other_time)
        history_sql_run(
            w->db,
            history_sql(w->db, "DELETE FROM events WHERE subject = ? AND kind = ? AND time = ?",
                        (int64_t)e->subject, HISTORY_RESOLVED, e->other_time));
}

// Finds the stored HISTORY_FIRING events that `e` merges with. If `e` has no end yet, it merges
// only with the nearest later event, which supplies the end.
static size_t find_same_episodes(struct writer *w, const struct history_event *e,
                                 struct stored ret[CANDIDATES_MAX])
{
    size_t count = 0;
    sqlite3_stmt *s = select_earlier(
        w, e, e->other_time ? add_saturated(e->other_time, ALERT_EVALUATION_DELAY_MAX) : TIME_MAX);
    for (struct stored row; next_stored(w, s, &row);) {
        if (is_same_episode(e, &row.event)) {
            count = e->other_time ? count : 0;
            ret[count++] = row;
        }
        if (row.event.time <= e->time)
            break;
    }
    sqlite3_reset(s);
    return count;
}

static void write_episode(struct writer *w, struct history_event *e)
{
    const struct history_event given = *e;
    struct stored same[CANDIDATES_MAX];
    size_t count = find_same_episodes(w, e, same);
    if (count == 1 && !widens(e, &same[0].event))
        return;
    for (size_t i = 0; i < count; i++) {
        absorb(e, &same[i].event);
        remove_end(w, &same[i].event);
        if (i > 0)
            remove_row(w, same[i].seq);
    }
    store(w, e, source_after_merge(w, &given, e), count > 0 ? &same[0] : NULL);
    if (!e->other_time)
        return;
    const struct history_event end = {.kind = HISTORY_RESOLVED,
                                      .subject = e->subject,
                                      .time = e->other_time,
                                      .other_time = e->time,
                                      .labels = e->labels,
                                      .outcome = e->outcome};
    store(w, &end, source_after_merge(w, &given, &end), NULL);
}

// ---- other events ------------------------------------------------------------------------------

// Returns whether two HISTORY_MUTED events are duplicates. The same muting is reported by every
// peer and every group, and again after each reload.
static bool is_same_muting(const struct history_event *a, const struct history_event *b)
{
    const struct history_event *first = a->time <= b->time ? a : b, *second = first == a ? b : a;
    return second->other_time <= first->time && str_eq(a->cause, b->cause) &&
           str_eq(a->id, b->id) && str_eq(a->inhibited_by, b->inhibited_by) &&
           str_eq(a->receiver, b->receiver) && str_eq(a->intervals, b->intervals);
}

static bool is_duplicate(const struct history_event *e, const struct history_event *known)
{
    if (e->kind == HISTORY_MUTED)
        return is_same_muting(e, known);
    return e->kind == HISTORY_FAILED ? str_eq(e->id, known->id) : e->time == known->time;
}

// Merges `known` into its duplicate `e`. Returns false if `e` adds nothing.
static bool merge_duplicate(struct history_event *e, const struct history_event *known)
{
    bool is_earlier = e->time < known->time;
    // A duplicate may add the user: only the peer that served the request knows who expired a
    // silence.
    if (e->kind != HISTORY_FAILED)
        return is_earlier || (e->user.n > 0 && known->user.n == 0);
    bool is_later = e->other_time > add_saturated(known->other_time, FAILURE_UPDATE_EVERY);
    time_ns first = MIN(e->time, known->time);
    if (e->other_time < known->other_time)
        *e = *known;
    e->time = first;
    return is_earlier || is_later;
}

static void write_event(struct writer *w, struct history_event *e)
{
    const struct history_event given = *e;
    bool is_exact = e->kind != HISTORY_MUTED && e->kind != HISTORY_FAILED;
    sqlite3_stmt *s = select_earlier(w, e, is_exact ? e->time : TIME_MAX);
    struct stored known;
    bool is_known = false;
    while (!is_known && next_stored(w, s, &known)) {
        is_known = is_duplicate(e, &known.event);
        if (is_exact)
            break;
    }
    sqlite3_reset(s);
    if (is_known && !merge_duplicate(e, &known.event))
        return;
    store(w, e, source_after_merge(w, &given, e), is_known ? &known : NULL);
}

// ---- batches -----------------------------------------------------------------------------------

// Events that were pruned here are not imported again, or the peers would pass them around forever.
static bool is_too_old(const struct writer *w, const struct history_event *e)
{
    return w->source && e->time <= history_db_complete_since(w->db);
}

static bool decode(str record, struct history_event *ret)
{
    *ret = (struct history_event){0};
    return history_event_decode(record, ret) && ret->kind != HISTORY_RESOLVED &&
           !(ret->kind == HISTORY_FIRING && ret->other_time && ret->other_time < ret->time);
}

static int record_cmp(const void *left, const void *right)
{
    const struct record *a = left, *b = right;
    if (a->subject != b->subject)
        return a->subject < b->subject ? -1 : 1;
    return (a->bytes.p > b->bytes.p) - (a->bytes.p < b->bytes.p);
}

// Takes about `bytes` of the events, and sorts them by subject. A transaction then visits each page
// of the indexes by subject once, here and at the peers that import the rows. The events of one
// subject keep their order. Returns how many were malformed.
static size_t take_records(struct writer *w, str *events, size_t bytes)
{
    size_t malformed = 0, left_after = events->n - bytes;
    w->records.count = 0;
    for (str record; events->n > left_after;) {
        struct history_event e;
        if (pb_take_record(events, HISTORY_EVENT_BYTES_MAX, &record, NULL) != PB_RECORD)
            record = *events = S("");
        if (decode(record, &e))
            vec_push(&w->records, (struct record){(int64_t)e.subject, record});
        else
            malformed++;
    }
    if (w->records.count > 1)
        qsort(w->records.items, w->records.count, sizeof(struct record), record_cmp);
    return malformed;
}

static void write_record(struct writer *w, str record)
{
    struct history_event e;
    arena_clear(&w->mem);
    if (decode(record, &e) && !is_too_old(w, &e))
        (e.kind == HISTORY_FIRING ? write_episode : write_event)(w, &e);
}

// Each event may add two index pages to the WAL, so transactions shrink as the size limit nears.
static size_t transaction_bytes_max(const struct history_db_status *s)
{
    uint64_t room = s->bytes_max - MIN(s->bytes, s->bytes_max);
    uint64_t when_full = MIN(s->bytes_max / TRANSACTION_SHARE, TRANSACTION_BYTES_WHEN_FULL);
    return (size_t)MAX(room / TRANSACTION_SHARE, when_full) + 1;
}

size_t history_db_write(struct history_db *db, str events, uint64_t source)
{
    struct writer w = {.db = db, .source = source};
    size_t malformed = 0;
    while (events.n > 0 && db->error_code == SQLITE_OK) {
        size_t bytes = MIN(events.n, transaction_bytes_max(&db->status));
        malformed += take_records(&w, &events, bytes);
        history_db_make_room(db, bytes);
        history_sql_run(db, history_sql(db, "BEGIN"));
        for (size_t i = 0; i < w.records.count; i++)
            write_record(&w, w.records.items[i].bytes);
        history_sql_run(db, history_sql(db, "COMMIT"));
    }
    arena_done(&w.mem);
    buf_done(&w.details);
    vec_done(&w.records);
    return malformed;
}

void history_db_write_gap(struct history_db *db, time_ns since, str cause)
{
    defer(buf_done) struct buf record = {0}, events = {0};
    history_event_encode(&(struct history_event){.kind = HISTORY_GAP,
                                                 .subject = db->opt.seed,
                                                 .time = db->now,
                                                 .other_time = since,
                                                 .cause = cause,
                                                 .peer = db->opt.peer},
                         &record);
    pb_put_record(&events, buf_str(&record));
    history_db_write(db, buf_str(&events), 0);
}

// ---- peers -------------------------------------------------------------------------------------

uint64_t history_db_cursor(struct history_db *db, uint64_t source)
{
    return (uint64_t)history_sql_number(
        db, history_sql(db, "SELECT seq FROM cursors WHERE source = ?", (int64_t)source));
}

void history_db_set_cursor(struct history_db *db, uint64_t source, uint64_t seq)
{
    history_sql_run(db, history_sql(db, "REPLACE INTO cursors VALUES (?, ?, ?)", (int64_t)source,
                                    (int64_t)seq, db->now));
}

uint64_t history_db_export(struct history_db *db, uint64_t after, uint64_t reader, struct buf *out)
{
    defer(arena_done) struct arena mem = {0};
    defer(buf_done) struct buf record = {0};
    size_t end = out->n + HISTORY_EVENT_BYTES_MAX;
    sqlite3_stmt *s =
        history_sql(db, "SELECT " EVENT_COLUMNS ", source FROM events WHERE seq > ? ORDER BY seq",
                    (int64_t)after);
    for (size_t rows = 0; history_sql_next(db, s); rows++) {
        bool is_wanted = sqlite3_column_int(s, 1) != HISTORY_RESOLVED &&
                         (uint64_t)sqlite3_column_int64(s, 6) != reader;
        buf_clear(&record);
        if (is_wanted) {
            arena_clear(&mem);
            struct history_event e = history_db_row(s, &mem);
            if (history_kind_is_of_alert(e.kind))
                e.labels = history_db_labels(db, e.subject, &mem);
            history_event_encode(&e, &record);
        }
        if (rows == EXPORT_ROWS_MAX || (rows > 0 && out->n + record.n > end))
            return after;
        if (is_wanted && record.n <= HISTORY_EVENT_BYTES_MAX)
            pb_put_record(out, buf_str(&record));
        after = (uint64_t)sqlite3_column_int64(s, 0);
    }
    return MAX(after, db->status.last_seq);
}
