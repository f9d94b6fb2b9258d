// SPDX-License-Identifier: Apache-2.0
// Reads events from the history. The index by time includes each event's subject and its signature
// (a Bloom filter of its labels), so most events that do not match are skipped without reading the
// table.
#include "alertmanager/history/history_db_internal.h"

#define SLICE_STEPS       100000 // a slice of this many steps takes about 50 ms
#define LOOKUP_STEPS      8      // the cost of a table lookup; an index entry costs one step
#define ALERTS_CACHED_MAX 30000
// A delivery counts as the retry of a failed notification only within this time.
#define RETRIED_WITHIN DUR_HOURS(1)

struct cached_alert {
    bool matches, matches_receiver; // the matchers on other names, and those on "receiver"
    str name;                       // the alertname, encoded as a label set
};

static str stored_labels(struct history_db *db, uint64_t fingerprint) // valid until the next call
{
    sqlite3_stmt *s =
        history_sql(db, "SELECT labels FROM alerts WHERE fingerprint = ?", (int64_t)fingerprint);
    return history_sql_next(db, s) ? history_sql_bytes(s, 0) : S("");
}

str history_db_labels(struct history_db *db, uint64_t fingerprint, struct arena *mem)
{
    return arena_str(mem, stored_labels(db, fingerprint));
}

time_ns history_db_oldest(struct history_db *db)
{
    return history_sql_number(db, history_sql(db, "SELECT min(time) FROM events"));
}

uint64_t history_db_count_gaps(struct history_db *db, time_ns from, time_ns to)
{
    return (uint64_t)history_sql_number(
        db, history_sql(db,
                        "SELECT count(*) FROM events INDEXED BY gaps WHERE " IS_GAP
                        " AND time >= ? AND other_time < ?",
                        from, to));
}

time_ns history_db_delivered_at(struct history_db *db, const struct history_event *failed)
{
    return history_sql_number(
        db, history_sql(db,
                        "SELECT min(time) FROM events WHERE subject = ? AND kind = ?"
                        " AND time BETWEEN ? AND ?",
                        (int64_t)failed->subject, HISTORY_DELIVERED, failed->time,
                        add_saturated(failed->other_time, RETRIED_WITHIN)));
}

// ---- matching ----------------------------------------------------------------------------------

// A matcher on "receiver" tests a notification's receiver, and the label of any other event.
static bool is_on_receiver(const struct matcher *m)
{
    return str_eq(m->name, S("receiver"));
}

static bool receiver_matches(const struct matchers *matchers, str receiver)
{
    for (size_t i = 0; i < matchers->count; i++) {
        const struct matcher *m = &matchers->items[i];
        if (is_on_receiver(m) && !matcher_matches_value(m, receiver))
            return false;
    }
    return true;
}

static bool receiver_label_matches(const struct matchers *matchers, str labels)
{
    return receiver_matches(matchers, history_labels_value(labels, S("receiver")));
}

static bool labels_match(const struct matchers *matchers, str labels)
{
    for (size_t i = 0; i < matchers->count; i++) {
        const struct matcher *m = &matchers->items[i];
        if (!is_on_receiver(m) && !matcher_matches_value(m, history_labels_value(labels, m->name)))
            return false;
    }
    return true;
}

static const struct cached_alert *find_alert(struct history_scan *scan, struct history_db *db,
                                             uint64_t fingerprint)
{
    static const struct cached_alert MISMATCH;
    if (scan->filter.has_fingerprint && fingerprint != scan->filter.fingerprint)
        return &MISMATCH;
    uint64_t key = hash_mix(fingerprint, db->opt.seed);
    const struct cached_alert *known = map_find(&scan->alerts, key, map_eq_any, NULL);
    if (known)
        return known;
    if (scan->alerts.count == ALERTS_CACHED_MAX) {
        map_clear(&scan->alerts);
        arena_clear(&scan->alerts_mem);
    }
    scan->steps += LOOKUP_STEPS;
    str labels = stored_labels(db, fingerprint);
    struct cached_alert *alert = arena_new(&scan->alerts_mem, struct cached_alert);
    alert->matches = labels.n > 0 && labels_match(&scan->filter.matchers, labels);
    if (alert->matches) {
        alert->matches_receiver = receiver_label_matches(&scan->filter.matchers, labels);
        struct history_labels_writer name = {.mem = &scan->row_mem};
        history_labels_add(&name, S("alertname"), history_labels_value(labels, S("alertname")));
        alert->name = arena_str(&scan->alerts_mem, buf_str(&name.out));
    }
    map_insert(&scan->alerts, key, alert);
    return alert;
}

// Returns whether the labels that all alerts of a notification share are enough to match the
// filter. It is false if a matcher's label is not among them: some of the alerts may still have
// that label, so the caller checks each alert.
static bool shared_labels_match(const struct history_filter *filter, str labels)
{
    for (size_t i = 0; i < filter->matchers.count; i++) {
        const struct matcher *m = &filter->matchers.items[i];
        if (!is_on_receiver(m) && history_labels_value(labels, m->name).n == 0)
            return false;
    }
    return !filter->has_fingerprint && labels_match(&filter->matchers, labels);
}

static bool notification_matches(struct history_scan *scan, struct history_db *db,
                                 const struct history_event *e)
{
    if ((scan->filter.receiver.n > 0 && !str_eq(e->receiver, scan->filter.receiver)) ||
        !receiver_matches(&scan->filter.matchers, e->receiver))
        return false;
    if (shared_labels_match(&scan->filter, e->labels))
        return true;
    str members = e->members;
    for (struct history_member m; history_members_next(&members, &m); scan->steps++) {
        if (find_alert(scan, db, m.fingerprint)->matches)
            return true;
    }
    return false;
}

static void read_details(struct history_scan *scan, struct history_db *db, struct arena *mem,
                         struct history_event *e)
{
    sqlite3_stmt *s =
        history_sql(db, "SELECT " EVENT_COLUMNS " FROM events WHERE seq = ?", scan->seq);
    scan->steps += LOOKUP_STEPS;
    if (history_sql_next(db, s))
        *e = history_db_row(s, mem);
}

static bool event_matches(struct history_scan *scan, struct history_db *db, struct history_event *e)
{
    if (history_kind_is_of_alert(e->kind)) {
        const struct cached_alert *alert = find_alert(scan, db, e->subject);
        e->labels = alert->name;
        return alert->matches && alert->matches_receiver;
    }
    read_details(scan, db, &scan->row_mem, e);
    if (e->kind == HISTORY_SILENCE)
        return shared_labels_match(&scan->filter, e->labels) &&
               receiver_label_matches(&scan->filter.matchers, e->labels);
    return e->kind == HISTORY_GAP || notification_matches(scan, db, e);
}

// ---- scanning ----------------------------------------------------------------------------------

static uint64_t required_signature(const struct history_filter *filter, struct history_db *db)
{
    uint64_t bits =
        filter->has_fingerprint ? history_signature(stored_labels(db, filter->fingerprint)) : 0;
    for (size_t i = 0; i < filter->matchers.count; i++) {
        const struct matcher *m = &filter->matchers.items[i];
        if (m->op == MATCH_EQ && m->value.n > 0 && !is_on_receiver(m))
            bits |= history_label_signature(m->name, m->value);
    }
    return bits;
}

// Visits the first HISTORY_GAP event that spans the end of the time range. A gap is stored under
// its end time, so the scan of the range does not find it.
static void visit_later_gap(struct history_scan *scan, struct history_db *db)
{
    sqlite3_stmt *s = history_sql(db,
                                  "SELECT seq FROM events INDEXED BY gaps WHERE " IS_GAP
                                  " AND time >= ?1 AND other_time < ?1 ORDER BY time LIMIT 1",
                                  scan->filter.to);
    if (!history_sql_next(db, s))
        return;
    struct history_event e = {.kind = HISTORY_GAP};
    scan->seq = sqlite3_column_int64(s, 0);
    read_details(scan, db, &scan->row_mem, &e);
    scan->visit(scan, db, &e);
}

// Visits the rows of `s`. Returns false if the slice or the scan has ended before the last one.
static bool visit_rows(struct history_scan *scan, struct history_db *db, sqlite3_stmt *s)
{
    for (; scan->steps < SLICE_STEPS; scan->steps++) {
        if (!history_sql_next(db, s))
            return true;
        struct history_position next = {sqlite3_column_int64(s, 3), sqlite3_column_int64(s, 2),
                                        sqlite3_column_int(s, 1)};
        struct history_event e = {.kind = next.kind,
                                  .subject = (uint64_t)next.subject,
                                  .time = next.time,
                                  .other_time = sqlite3_column_int64(s, 4)};
        scan->seq = sqlite3_column_int64(s, 0);
        arena_clear(&scan->row_mem);
        if (event_matches(scan, db, &e) && !scan->visit(scan, db, &e)) {
            scan->state = SCAN_STOPPED;
            return false;
        }
        scan->position = next;
    }
    return false;
}

#define SELECT_ROWS(index, range)                                                                  \
    "SELECT seq, kind, subject, time, other_time FROM events INDEXED BY " index                    \
    " WHERE signature & ?5 = ?5 AND ?6 >> kind & 1 AND (time, subject, kind) < (?1, ?2, ?3)"       \
    " AND " range " ORDER BY time DESC, subject DESC, kind DESC"

void history_scan_run(struct history_scan *scan, struct history_db *db)
{
    // The events in the range are followed by the failures that began before it and last into it.
    static const char *const SELECTS[] = {
        SELECT_ROWS("events_by_time", "time >= ?4"),
        SELECT_ROWS("failures", IS_FAILED " AND other_time >= ?4 AND time < ?4"),
    };
    const struct history_filter *filter = &scan->filter;
    struct history_position *at = &scan->position;
    unsigned kinds = filter->kinds & HISTORY_KINDS_ALL;
    if (filter->receiver.n > 0)
        kinds &= HISTORY_KINDS_NOTIFICATION | HISTORY_KIND_BIT(HISTORY_GAP);
    if (at->kind == 0 && (kinds & HISTORY_KIND_BIT(HISTORY_GAP)))
        visit_later_gap(scan, db);
    if (at->kind == 0 || at->time >= filter->to)
        *at = (struct history_position){filter->to, INT64_MIN, HISTORY_FIRING};
    int64_t signature = (int64_t)required_signature(filter, db);
    scan->steps = 0;
    for (size_t i = 0; i < ARRAY_LEN(SELECTS); i++) {
        if (!visit_rows(scan, db,
                        history_sql(db, SELECTS[i], at->time, at->subject, at->kind, filter->from,
                                    signature, kinds)))
            return;
    }
    scan->state = SCAN_EXHAUSTED;
}

static bool has_event_in_range(struct history_db *db, int64_t fingerprint,
                               const struct history_filter *filter)
{
    return history_sql_number(
        db, history_sql(db,
                        "SELECT 1 FROM events INDEXED BY events_by_subject WHERE subject = ?"
                        " AND kind IN (?, ?, ?, ?) AND time >= ? AND time < ? LIMIT 1",
                        fingerprint, HISTORY_FIRING, HISTORY_RESOLVED, HISTORY_MUTED, HISTORY_ACK,
                        filter->from, filter->to));
}

// The cost depends on the number of alerts, and not on how often they have fired.
void history_scan_alerts(struct history_scan *scan, struct history_db *db)
{
    const struct history_position start = scan->position;
    sqlite3_stmt *s =
        history_sql(db, "SELECT fingerprint FROM alerts WHERE fingerprint >= ? ORDER BY 1",
                    start.kind ? start.subject : INT64_MIN);
    for (size_t examined = 0; history_sql_next(db, s); examined++) {
        int64_t fingerprint = sqlite3_column_int64(s, 0);
        if (start.kind && fingerprint == start.subject)
            continue;
        bool is_full = examined >= HISTORY_ALERTS_EXAMINED_MAX;
        if (!is_full && has_event_in_range(db, fingerprint, &scan->filter)) {
            struct history_event e = {.subject = (uint64_t)fingerprint,
                                      .labels = stored_labels(db, (uint64_t)fingerprint)};
            is_full = !scan->visit(scan, db, &e);
        }
        if (is_full) {
            scan->state = SCAN_STOPPED;
            return;
        }
        scan->position = (struct history_position){0, fingerprint, HISTORY_FIRING};
    }
    scan->state = SCAN_EXHAUSTED;
}

void history_scan_complete(struct history_scan *scan, struct history_db *db, struct arena *mem,
                           struct history_event *e)
{
    read_details(scan, db, mem, e);
    if (history_kind_is_of_alert(e->kind))
        e->labels = history_db_labels(db, e->subject, mem);
}

void history_scan_done(struct history_scan *scan)
{
    matchers_done(&scan->filter.matchers);
    map_done(&scan->alerts);
    arena_done(&scan->alerts_mem);
    arena_done(&scan->row_mem);
}
