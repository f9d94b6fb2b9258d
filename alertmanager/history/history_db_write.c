// SPDX-License-Identifier: Apache-2.0
// Merges events into the history.
//
// A merge only ever widens a row's time span, so a row that peers pass to each other soon stops
// changing. It then has the same time on all peers, so any of them can continue a page of results
// that another has begun.
#include "alertmanager/history/history_db_internal.h"
#include "alertmanager/states/alert.h"
#include "base/core/containers/vec.h"
#include "base/model/annotations.h"
#include "base/text/codec/pb.h"

#define FAILURE_UPDATE_EVERY DUR_SECONDS(10)
// The peers get one alert within this time, and store that time only to the millisecond.
#define SAME_ARRIVAL_WITHIN DUR_SECONDS(1)
// The most earlier rows of the same subject that an event is compared with.
#define CANDIDATES_MAX 64

struct record {
    time_ns time;
    str bytes;
};

struct writer {
    struct history_db *db;
    uint64_t source;
    struct arena mem;           // cleared for each event
    VEC(struct record) records; // those that are written together
    bool has_stored;            // the current event has changed a row
    struct buf changes;         // the records that have changed rows, length-prefixed
};

// ---- rows --------------------------------------------------------------------------------------

// Stores `merged`, which has come of the event `given`, in place of `old` if that is not NULL. A
// row is never exported back to its source, so one whose times the merge has changed gets source 0
// (this peer), and goes to all peers.
static void store(struct writer *w, const struct history_event *merged,
                  const struct history_event *given, const struct history_event *old)
{
    bool is_as_given = merged->time == given->time && merged->other_time == given->other_time;
    if (old && old->time != merged->time)
        history_db_remove(w->db, history_position_of(old));
    history_db_put(w->db, merged, is_as_given ? w->source : 0);
    w->has_stored = true;
}

// Selects the rows of the event's subject and kind up to a time, newest first.
static sqlite3_stmt *select_earlier(struct writer *w, const struct history_event *e, time_ns until)
{
    return history_sql(w->db,
                       "SELECT " POSITION_COLUMNS " FROM keys WHERE subject = ? AND kind = ?"
                       " AND time <= ? ORDER BY time DESC LIMIT ?",
                       (int64_t)e->subject, e->kind, until, CANDIDATES_MAX);
}

static bool next_stored(struct writer *w, sqlite3_stmt *s, struct history_event *ret)
{
    if (!history_sql_next(w->db, s))
        return false;
    *ret = history_db_event(w->db, history_sql_position(s), &w->mem);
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

static str recovery_value_of(const struct history_event *e)
{
    return history_labels_value(e->annotations, S(RECOVERY_VALUE_ANNOTATION));
}

static str with_recovery_value(str annotations, str value /* empty: none */, struct arena *mem)
{
    struct history_labels_writer w = {.mem = mem};
    if (value.n)
        history_labels_add(&w, S(RECOVERY_VALUE_ANNOTATION), value);
    for (struct label l; history_labels_next(&annotations, &l);) {
        if (!str_eq(l.name, S(RECOVERY_VALUE_ANNOTATION)))
            history_labels_add(&w, l.name, l.value);
    }
    return buf_str(&w.out);
}

// Merges the stored period of firing `known` into `e`. The annotations come from the event that
// began first, and the value at recovery from the one that ended last. If the start was observed
// for neither, it stays marked as unobserved.
static void absorb(struct history_event *e, const struct history_event *known, struct arena *mem)
{
    str value = recovery_value_of(known->other_time > e->other_time ? known : e);
    bool stays_unseen = is_start_unseen(e) && is_start_unseen(known);
    if (known->time <= e->time) {
        e->time = known->time;
        e->annotations = known->annotations;
    }
    if (!str_eq(value, recovery_value_of(e)))
        e->annotations = with_recovery_value(e->annotations, value, mem);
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
        history_db_remove(
            w->db, (struct history_position){e->other_time, (int64_t)e->subject, HISTORY_RESOLVED});
}

// Finds the stored HISTORY_FIRING events that `e` merges with. If `e` has no end yet, it merges
// only with the nearest later event, which supplies the end.
static size_t find_same_episodes(struct writer *w, const struct history_event *e,
                                 struct history_event ret[CANDIDATES_MAX])
{
    size_t count = 0;
    sqlite3_stmt *s = select_earlier(
        w, e, e->other_time ? add_saturated(e->other_time, ALERT_EVALUATION_DELAY_MAX) : TIME_MAX);
    for (struct history_event row; next_stored(w, s, &row);) {
        if (is_same_episode(e, &row)) {
            count = e->other_time ? count : 0;
            ret[count++] = row;
        }
        if (row.time <= e->time)
            break;
    }
    sqlite3_reset(s);
    return count;
}

// An alert with a startsAt of 09:50 arrives at 10:00. After a restart, the alert store only knows
// 09:50, and the episode's end is reported with that start. The merge would then widen the episode,
// so this puts the recorded start in its place.
static void replace_guessed_start(struct writer *w, struct history_event *e)
{
    e->is_start_guessed = 0;
    sqlite3_stmt *s = select_earlier(w, e, sub_saturated(e->other_time, 1));
    struct history_event newest;
    if (next_stored(w, s, &newest) && !is_start_unseen(&newest))
        e->time = MAX(e->time, newest.time);
    sqlite3_reset(s);
}

static void write_episode(struct writer *w, struct history_event *e)
{
    if (e->is_start_guessed)
        replace_guessed_start(w, e);
    const struct history_row *row = history_db_find(w->db, history_position_of(e), COLUMN_KEYS);
    if (row && row->other_time == e->other_time) // the usual import, which needs no search
        return;
    const struct history_event given = *e;
    UNZEROED struct history_event same[CANDIDATES_MAX];
    size_t count = find_same_episodes(w, e, same);
    if (count == 1 && !widens(e, &same[0]))
        return;
    for (size_t i = 0; i < count; i++) {
        absorb(e, &same[i], &w->mem);
        remove_end(w, &same[i]);
        if (i > 0)
            history_db_remove(w->db, history_position_of(&same[i]));
    }
    store(w, e, &given, count > 0 ? &same[0] : NULL);
    if (!e->other_time)
        return;
    str annotations = with_recovery_value(S(""), recovery_value_of(e), &w->mem);
    const struct history_event end = {.kind = HISTORY_RESOLVED,
                                      .subject = e->subject,
                                      .time = e->other_time,
                                      .other_time = e->time,
                                      .labels = e->labels,
                                      .annotations = annotations,
                                      .outcome = e->outcome};
    store(w, &end, &given, NULL);
}

// ---- other events ------------------------------------------------------------------------------

// Of several alerts that inhibit, each peer names the one that it has got first. Only their names
// are therefore compared.
static str inhibitor_name(const struct history_event *e)
{
    return history_labels_value(e->inhibited_by, S("alertname"));
}

// Returns whether two HISTORY_MUTED events are duplicates. The same muting is reported by every
// peer and every group, and again after each reload and restart.
static bool is_same_muting(const struct history_event *a, const struct history_event *b)
{
    const struct history_event *first = a->time <= b->time ? a : b, *second = first == a ? b : a;
    bool is_one_episode = second->other_time <= add_saturated(first->time, SAME_ARRIVAL_WITHIN) ||
                          (a->starts_at != 0 && a->starts_at == b->starts_at);
    return is_one_episode && str_eq(a->cause, b->cause) && str_eq(a->id, b->id) &&
           str_eq(inhibitor_name(a), inhibitor_name(b)) && str_eq(a->receiver, b->receiver) &&
           str_eq(a->intervals, b->intervals);
}

// Returns whether two HISTORY_FAILED events are attempts to send one notification. Its idempotency
// key changes when an alert resolves, but only a further firing alert makes it another page.
static bool is_same_failure(const struct history_event *a, const struct history_event *b)
{
    const struct history_event *first = a->time <= b->time ? a : b, *second = first == a ? b : a;
    bool has_no_further_alert = second->newest_start != 0 && second->newest_start <= first->time &&
                                second->firing_count <= first->firing_count;
    return str_eq(a->id, b->id) || (has_no_further_alert && str_eq(a->cause, b->cause));
}

static bool is_duplicate(const struct history_event *e, const struct history_event *known)
{
    if (e->kind == HISTORY_MUTED)
        return is_same_muting(e, known);
    if (e->kind == HISTORY_ACK) // its record gets a later version whenever the alert returns
        return str_eq(e->id, known->id) && str_eq(e->outcome, known->outcome);
    return e->kind == HISTORY_FAILED ? is_same_failure(e, known) : e->time == known->time;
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
    // A failure has the alerts of its first attempt, and the result of its last attempt.
    const struct history_event last = e->other_time < known->other_time ? *known : *e;
    if (!is_earlier)
        *e = *known;
    e->other_time = last.other_time;
    e->peer = last.peer;
    e->outcome = last.outcome;
    e->error = last.error;
    return is_earlier || is_later;
}

// Looks for a duplicate at the event's own position. If another event is there, such as a muting by
// another route at the same instant, this one moves to the next nanosecond.
static bool find_at_position(struct writer *w, struct history_event *e, struct history_event *ret)
{
    for (; history_db_find(w->db, history_position_of(e), COLUMN_KEYS); e->time++) {
        arena_clear(&w->mem);
        *ret = history_db_event(w->db, history_position_of(e), &w->mem);
        if (is_duplicate(e, ret) || e->time == TIME_MAX)
            return true;
    }
    return false;
}

// An alert has one acknowledgement at a time, so a duplicate is not older than the one before.
static bool is_former_ack(const struct history_event *stored, const struct history_event *e)
{
    return e->kind == HISTORY_ACK && stored->time < e->time && !str_eq(stored->id, e->id);
}

static bool find_at_other_time(struct writer *w, const struct history_event *e,
                               struct history_event *ret)
{
    if (e->kind != HISTORY_MUTED && e->kind != HISTORY_ACK && e->kind != HISTORY_FAILED)
        return false;
    sqlite3_stmt *s = select_earlier(w, e, TIME_MAX);
    bool is_found = false;
    while (!is_found && next_stored(w, s, ret) && !is_former_ack(ret, e))
        is_found = is_duplicate(e, ret);
    sqlite3_reset(s);
    return is_found;
}

static void write_event(struct writer *w, struct history_event *e)
{
    const struct history_event given = *e;
    struct history_event known;
    bool is_known = find_at_position(w, e, &known) || find_at_other_time(w, e, &known);
    if (!is_known || merge_duplicate(e, &known))
        store(w, e, &given, is_known ? &known : NULL);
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
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    return (a->bytes.p > b->bytes.p) - (a->bytes.p < b->bytes.p);
}

// Takes about `bytes` of the events, and sorts them by time, so that each block is decompressed
// once. An episode's start and end have the same time, and keep their order. Returns how many were
// malformed.
static size_t take_records(struct writer *w, str *events, size_t bytes)
{
    size_t malformed = 0, left_after = events->n - bytes;
    w->records.count = 0;
    for (str record; events->n > left_after;) {
        struct history_event e;
        if (pb_take_record(events, HISTORY_EVENT_BYTES_MAX, &record, NULL) != PB_RECORD)
            record = *events = S("");
        if (decode(record, &e))
            vec_push(&w->records, (struct record){e.time, record});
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
    w->has_stored = false;
    if (decode(record, &e) && !is_too_old(w, &e))
        (e.kind == HISTORY_FIRING ? write_episode : write_event)(w, &e);
    // More changes than the journal takes are saved by a commit, which needs no copy of them.
    if (w->has_stored && w->changes.n <= history_db_transaction_bytes(w->db))
        pb_put_record(&w->changes, record);
}

static void writer_done(struct writer *w)
{
    arena_done(&w->mem);
    vec_done(&w->records);
    buf_done(&w->changes);
}

size_t history_db_write(struct history_db *db, str events, uint64_t source)
{
    defer(writer_done) struct writer w = {.db = db, .source = source};
    size_t malformed = 0;
    while (events.n > 0 && db->error_code == SQLITE_OK) {
        size_t bytes = MIN(events.n, history_db_write_bytes(db));
        malformed += take_records(&w, &events, bytes);
        history_db_make_room(db, bytes);
        buf_clear(&w.changes);
        for (size_t i = 0; i < w.records.count; i++)
            write_record(&w, w.records.items[i].bytes);
        history_db_publish(db);
        history_db_save(db, buf_str(&w.changes));
    }
    if (source == 0)
        db->has_unwritten = db->error_code != SQLITE_OK;
    return malformed;
}

void history_db_replay(struct history_db *db, str events)
{
    defer(writer_done) struct writer w = {.db = db};
    for (str record; pb_take_record(&events, HISTORY_EVENT_BYTES_MAX, &record, NULL) == PB_RECORD;)
        write_record(&w, record);
}

// Each gap has its own subject, since two that end at the same time would be duplicates.
void history_db_note_gap(struct history_db *db, time_ns since, time_ns until, str cause)
{
    defer(buf_done) struct buf record = {0};
    since = MAX(since, history_db_complete_since(db));
    history_event_encode(&(struct history_event){.kind = HISTORY_GAP,
                                                 .subject = db->opt.seed + ++db->gap_count,
                                                 .time = until,
                                                 .other_time = MIN(since, until),
                                                 .cause = cause,
                                                 .peer = db->opt.peer},
                         &record);
    pb_put_record(&db->gaps, buf_str(&record));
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
