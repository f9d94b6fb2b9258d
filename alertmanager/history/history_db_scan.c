// SPDX-License-Identifier: Apache-2.0
// Reads events from the history. A block's keys include each event's signature (a Bloom filter of
// its labels), so most events that do not match are skipped without decompressing their texts.
#include "alertmanager/history/history_db_internal.h"

#define SLICE_STEPS       500000 // a slice of this many steps takes about 50 ms; a key costs one
#define EVENT_STEPS       4      // the cost of testing an event's texts
#define LOOKUP_STEPS      40     // the cost of finding an alert by its fingerprint
#define BLOCK_STEPS       600    // the cost of testing the alerts of another block
#define ALERTS_CACHED_MAX 30000
#define BLOCKS_CACHED_BYTES_MAX ((size_t)2 << 20)
// A delivery counts as the retry of a failed notification only within this time.
#define RETRIED_WITHIN DUR_HOURS(1)

struct cached_alert {
    bool matches, matches_receiver; // the matchers on other names, and those on "receiver"
    str name;                       // the alertname, encoded as a label set
};

static const struct cached_alert MISMATCH;

struct block_matches { // the alerts in one block that match the matchers on other names
    VEC(uint64_t) fingerprints;
};

static bool find_event_of(struct history_db *db, uint64_t fingerprint, struct history_position *ret)
{
    sqlite3_stmt *s = history_sql(db,
                                  "SELECT " POSITION_COLUMNS " FROM keys WHERE subject = ?"
                                  " AND " IS_OF_ALERT " ORDER BY kind DESC, time DESC LIMIT 1",
                                  (int64_t)fingerprint);
    return history_sql_first(db, s, ret);
}

static str stored_labels(struct history_db *db, uint64_t fingerprint)
{
    struct history_position at;
    return find_event_of(db, fingerprint, &at) ? history_db_labels_at(db, at) : S("");
}

str history_db_labels(struct history_db *db, uint64_t fingerprint, struct arena *mem)
{
    return arena_str(mem, stored_labels(db, fingerprint));
}

str history_db_annotations(struct history_db *db, uint64_t fingerprint, struct arena *mem)
{
    struct history_position at;
    sqlite3_stmt *s = history_sql(db,
                                  "SELECT " POSITION_COLUMNS " FROM keys WHERE subject = ?"
                                  " AND kind = ? ORDER BY time DESC LIMIT 1",
                                  (int64_t)fingerprint, HISTORY_FIRING);
    return history_sql_first(db, s, &at) ? history_db_event(db, at, mem).annotations : S("");
}

time_ns history_db_oldest(struct history_db *db)
{
    const struct history_block *b = history_db_oldest_block(db);
    return b->rows.count > 0 ? b->rows.items[0].at.time : 0;
}

time_ns history_db_newest(struct history_db *db)
{
    const struct history_block *b =
        history_db_block(db, (struct history_position){.time = TIME_MAX}, COLUMN_KEYS);
    return b->rows.count > 0 ? b->rows.items[b->rows.count - 1].at.time : 0;
}

uint64_t history_db_count_gaps(struct history_db *db, time_ns from, time_ns to)
{
    return (uint64_t)history_sql_number(
        db, history_sql(db,
                        "SELECT count(*) FROM keys INDEXED BY gap_keys WHERE " IS_GAP
                        " AND time >= ? AND other_time < ?",
                        from, to));
}

static time_ns next_delivery_time(struct history_db *db, const struct history_event *failed)
{
    time_ns from = MAX(failed->time, 0), found = 0;
    time_ns to = add_saturated(MIN(failed->other_time, db->now), RETRIED_WITHIN);
    for (int64_t day = from / DELIVERIES_DAY; !found && day <= to / DELIVERIES_DAY; day++)
        found = history_sql_number(
            db, history_sql(db,
                            "SELECT min(time) FROM deliveries WHERE day = ? AND subject = ?"
                            " AND time BETWEEN ? AND ?",
                            day, (int64_t)failed->subject, failed->time, to));
    return found;
}

struct history_next_delivery history_db_next_delivery(struct history_db *db,
                                                      const struct history_event *failed)
{
    time_ns at = next_delivery_time(db, failed);
    if (!at)
        return (struct history_next_delivery){0};
    defer(arena_done) struct arena mem = {0};
    const struct history_event delivered = history_db_event(
        db, (struct history_position){at, (int64_t)failed->subject, HISTORY_DELIVERED}, &mem);
    return (struct history_next_delivery){at, history_count_omitted(failed, &delivered)};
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

bool history_filter_finds_words(struct history_filter *f, str labels)
{
    search_begin(&f->words);
    for (struct label l; !search_has_all(&f->words) && history_labels_next(&labels, &l);)
        search_read(&f->words, l.value);
    return search_has_all(&f->words);
}

static bool labels_match(struct history_filter *filter, str labels)
{
    for (size_t i = 0; i < filter->matchers.count; i++) {
        const struct matcher *m = &filter->matchers.items[i];
        if (!is_on_receiver(m) && !matcher_matches_value(m, history_labels_value(labels, m->name)))
            return false;
    }
    return history_filter_finds_words(filter, labels);
}

static const struct cached_alert *find_cached(const struct history_scan *scan,
                                              const struct history_db *db, uint64_t fingerprint)
{
    if (scan->filter.has_fingerprint && fingerprint != scan->filter.fingerprint)
        return &MISMATCH;
    return map_find(&scan->alerts, hash_mix(fingerprint, db->opt.seed), map_eq_any, NULL);
}

static void make_cache_room(struct history_scan *scan)
{
    if (scan->alerts.count == ALERTS_CACHED_MAX) {
        map_clear(&scan->alerts);
        arena_clear(&scan->alerts_mem);
    }
    if (scan->blocks_mem.used_bytes > BLOCKS_CACHED_BYTES_MAX) {
        map_clear(&scan->blocks);
        arena_clear(&scan->blocks_mem);
    }
}

static const struct cached_alert *alert_of(struct history_scan *scan, struct history_db *db,
                                           const struct history_event *e)
{
    const struct cached_alert *known = find_cached(scan, db, e->subject);
    if (known)
        return known;
    make_cache_room(scan);
    scan->steps += EVENT_STEPS;
    str labels = history_db_labels_at(db, history_position_of(e));
    struct cached_alert *alert = arena_new(&scan->alerts_mem, struct cached_alert);
    alert->matches = labels.n > 0 && labels_match(&scan->filter, labels);
    if (alert->matches) {
        alert->matches_receiver = receiver_label_matches(&scan->filter.matchers, labels);
        struct history_labels_writer name = {.mem = &scan->row_mem};
        history_labels_add(&name, S("alertname"), history_labels_value(labels, S("alertname")));
        alert->name = arena_str(&scan->alerts_mem, buf_str(&name.out));
    }
    map_insert(&scan->alerts, hash_mix(e->subject, db->opt.seed), alert);
    return alert;
}

// A notification's alerts may be spread over any number of blocks. All alerts of a block are tested
// together, so that a scan decompresses it only once for this.
static const struct block_matches *
matches_in_block(struct history_scan *scan, struct history_db *db, struct history_position at)
{
    uint64_t key = hash_mix(history_db_block_seq(db, at), db->opt.seed);
    struct block_matches *found = map_find(&scan->blocks, key, map_eq_any, NULL);
    if (found)
        return found;
    scan->steps += BLOCK_STEPS;
    found = arena_new(&scan->blocks_mem, struct block_matches);
    const struct history_block *b = history_db_block(db, at, COLUMN_LABELS);
    for (size_t i = 0; i < b->rows.count; i++) {
        const struct history_row *row = &b->rows.items[i];
        if (history_kind_is_of_alert(row->at.kind) && row->labels.n > 0 &&
            labels_match(&scan->filter, row->labels))
            vec_push_in(&found->fingerprints, &scan->blocks_mem, (uint64_t)row->at.subject);
    }
    map_insert(&scan->blocks, key, found);
    return found;
}

static bool member_matches(struct history_scan *scan, struct history_db *db, uint64_t fingerprint)
{
    const struct cached_alert *known = find_cached(scan, db, fingerprint);
    if (known)
        return known->matches;
    make_cache_room(scan);
    scan->steps += LOOKUP_STEPS;
    struct history_position at;
    if (find_event_of(db, fingerprint, &at)) {
        const struct block_matches *block = matches_in_block(scan, db, at);
        for (size_t i = 0; i < block->fingerprints.count; i++) {
            if (block->fingerprints.items[i] == fingerprint)
                return true;
        }
    }
    map_insert(&scan->alerts, hash_mix(fingerprint, db->opt.seed), (void *)&MISMATCH);
    return false;
}

// Returns whether the labels that all alerts of a notification share are enough to match the
// filter. It is false if a matcher's label is not among them: some of the alerts may still have
// that label, so the caller checks each alert.
static bool shared_labels_match(struct history_filter *filter, str labels)
{
    for (size_t i = 0; i < filter->matchers.count; i++) {
        const struct matcher *m = &filter->matchers.items[i];
        if (!is_on_receiver(m) && history_labels_value(labels, m->name).n == 0)
            return false;
    }
    return !filter->has_fingerprint && labels_match(filter, labels);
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
        if (member_matches(scan, db, m.fingerprint))
            return true;
    }
    return false;
}

static bool event_matches(struct history_scan *scan, struct history_db *db, struct history_event *e)
{
    if (history_kind_is_of_alert(e->kind)) {
        const struct cached_alert *alert = alert_of(scan, db, e);
        e->labels = alert->name;
        return alert->matches && alert->matches_receiver;
    }
    scan->steps += EVENT_STEPS;
    history_scan_complete(db, &scan->row_mem, e);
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
    struct history_position at;
    sqlite3_stmt *s = history_sql(db,
                                  "SELECT " POSITION_COLUMNS " FROM keys INDEXED BY gap_keys"
                                  " WHERE " IS_GAP " AND time >= ?1 AND other_time < ?1"
                                  " ORDER BY time LIMIT 1",
                                  scan->filter.to);
    if (!history_sql_first(db, s, &at))
        return;
    struct history_event e = history_db_event(db, at, &scan->row_mem);
    scan->visit(scan, db, &e);
}

struct wanted { // what the keys of a matching event have
    unsigned kinds;
    uint64_t signature;
    time_ns from, to;
};

static bool lasts_until(const struct history_row *row, time_ns time)
{
    if (row->at.kind == HISTORY_FIRING)
        return row->other_time == 0 || row->other_time >= time;
    return row->at.kind == HISTORY_FAILED && row->other_time >= time;
}

// Only a scan with visits_spanning reads rows after its range.
static bool is_wanted_after_range(const struct history_row *row, time_ns from)
{
    if (row->at.kind == HISTORY_FIRING)
        return row->other_time == 0;
    return row->at.kind == HISTORY_RESOLVED && row->other_time < from;
}

static bool may_match(const struct history_row *row, struct wanted wanted)
{
    if (row->at.time < wanted.from && !lasts_until(row, wanted.from))
        return false;
    if (row->at.time >= wanted.to && !is_wanted_after_range(row, wanted.from))
        return false;
    return (HISTORY_KIND_BIT(row->at.kind) & wanted.kinds) &&
           (row->signature & wanted.signature) == wanted.signature;
}

// Returns false if the slice or the scan ends here.
static bool visit_row(struct history_scan *scan, struct history_db *db,
                      const struct history_row *row)
{
    const struct history_position at = row->at;
    struct history_event e = {.kind = at.kind,
                              .subject = (uint64_t)at.subject,
                              .time = at.time,
                              .other_time = row->other_time};
    arena_clear(&scan->row_mem);
    if (event_matches(scan, db, &e) && !scan->visit(scan, db, &e)) {
        scan->state = SCAN_STOPPED;
        return false;
    }
    scan->position = at;
    return scan->steps < SLICE_STEPS;
}

// The scan runs backwards in time, so it passes an acknowledgement before the page that it answers.
static void skip_row(struct history_scan *scan, const struct history_db *db,
                     const struct history_row *row)
{
    scan->steps++;
    if (row->at.kind == HISTORY_ACK)
        map_add(&scan->acknowledged, hash_mix((uint64_t)row->at.subject, db->opt.seed), scan);
}

// Visits the events in the time range. Returns false if the slice or the scan has ended before the
// last one. A visit may read other blocks, so the scan looks its own up again after each.
static bool visit_range(struct history_scan *scan, struct history_db *db, struct wanted wanted)
{
    const time_ns from = scan->visits_ongoing ? TIME_MIN : scan->filter.from;
    while (scan->position.time >= from) {
        struct history_position before = scan->position;
        before.kind--;
        const struct history_block *b = history_db_block(db, before, COLUMN_KEYS);
        size_t count = history_block_count_before(b, scan->position);
        for (; count > 0 && !may_match(&b->rows.items[count - 1], wanted); count--)
            skip_row(scan, db, &b->rows.items[count - 1]);
        if (count > 0 && b->rows.items[count - 1].at.time >= from) {
            if (!visit_row(scan, db, &b->rows.items[count - 1]))
                return false;
            continue;
        }
        if (b->first.time < from || b->first.kind == 0)
            break;
        scan->position = b->first;
        if (scan->steps >= SLICE_STEPS)
            return false;
    }
    return true;
}

// The same for the failures that began before the time range and last into it.
static bool visit_earlier_failures(struct history_scan *scan, struct history_db *db,
                                   struct wanted wanted)
{
    if (!(wanted.kinds & HISTORY_KIND_BIT(HISTORY_FAILED)))
        return true;
    const struct history_position at = scan->position;
    sqlite3_stmt *s =
        history_sql(db,
                    "SELECT " POSITION_COLUMNS " FROM keys INDEXED BY failure_keys WHERE " IS_FAILED
                    " AND other_time >= ?4 AND time < ?4 AND (" POSITION_COLUMNS ") < (?1, ?2, ?3)"
                    " ORDER BY time DESC, subject DESC",
                    at.time, at.subject, at.kind, scan->filter.from);
    while (history_sql_next(db, s)) {
        const struct history_row *row = history_db_find(db, history_sql_position(s), COLUMN_KEYS);
        if (row && may_match(row, wanted) && !visit_row(scan, db, row))
            return false;
    }
    return true;
}

void history_scan_run(struct history_scan *scan, struct history_db *db)
{
    const struct history_filter *filter = &scan->filter;
    struct history_position *at = &scan->position;
    struct wanted wanted = {filter->kinds & HISTORY_KINDS_ALL, required_signature(filter, db),
                            filter->from, filter->to};
    if (filter->receiver.n > 0)
        wanted.kinds &= HISTORY_KINDS_NOTIFICATION | HISTORY_KIND_BIT(HISTORY_GAP);
    if (at->kind == 0 && (wanted.kinds & HISTORY_KIND_BIT(HISTORY_GAP)))
        visit_later_gap(scan, db);
    time_ns end = scan->visits_spanning ? TIME_MAX : filter->to;
    if (at->kind == 0 || at->time >= end)
        *at = (struct history_position){end, INT64_MIN, HISTORY_FIRING};
    scan->steps = 0;
    if (visit_range(scan, db, wanted) && visit_earlier_failures(scan, db, wanted))
        scan->state = SCAN_EXHAUSTED;
}

void history_scan_complete(struct history_db *db, struct arena *mem, struct history_event *e)
{
    *e = history_db_event(db, history_position_of(e), mem);
}

str history_scan_member_name(struct history_scan *scan, struct history_db *db, uint64_t fingerprint)
{
    const struct cached_alert *alert = find_cached(scan, db, fingerprint);
    struct history_position at;
    scan->steps += alert ? 1 : LOOKUP_STEPS + BLOCK_STEPS;
    if (!alert && find_event_of(db, fingerprint, &at))
        alert = alert_of(
            scan, db,
            &(struct history_event){.kind = at.kind, .subject = fingerprint, .time = at.time});
    return alert && alert->matches ? history_labels_value(alert->name, S("alertname")) : S("");
}

// Finds an alert's first event of that kind between two times, which are excluded.
static bool find_between(struct history_db *db, uint64_t fingerprint, enum history_kind kind,
                         time_ns after, time_ns before, struct history_position *ret)
{
    sqlite3_stmt *s = history_sql(db,
                                  "SELECT " POSITION_COLUMNS " FROM keys WHERE subject = ?"
                                  " AND kind = ? AND time > ? AND time < ? ORDER BY time LIMIT 1",
                                  (int64_t)fingerprint, kind, after, before);
    return history_sql_first(db, s, ret);
}

time_ns history_scan_acknowledged_at(struct history_scan *scan, struct history_db *db,
                                     const struct history_event *e)
{
    if (scan->acknowledged.count == 0) // as at a site that acknowledges only in its paging service
        return 0;
    time_ns first = scan->filter.to;
    str members = e->members;
    for (struct history_member m; history_members_next(&members, &m); scan->steps++) {
        uint64_t hash = hash_mix(m.fingerprint, db->opt.seed);
        if (m.is_resolved || !map_find(&scan->acknowledged, hash, map_eq_any, NULL))
            continue;
        struct history_position ack = {.time = e->time}, again;
        scan->steps += LOOKUP_STEPS;
        while (find_between(db, m.fingerprint, HISTORY_ACK, ack.time, first, &ack) &&
               !find_between(db, m.fingerprint, HISTORY_FIRING, e->time, ack.time, &again)) {
            scan->steps += BLOCK_STEPS;
            if (!str_eq(history_db_event(db, ack, &scan->row_mem).outcome, S("undone")))
                first = ack.time;
        }
    }
    return first < scan->filter.to ? first : 0;
}

bool history_filter_selects_by_name(const struct history_filter *f)
{
    for (size_t i = 0; i < f->matchers.count; i++) {
        const struct matcher *m = &f->matchers.items[i];
        if ((m->op == MATCH_EQ || m->op == MATCH_RE) &&
            (str_eq(m->name, S("alertname")) || str_eq(m->name, S("receiver"))))
            return true;
    }
    return f->receiver.n > 0 || f->has_fingerprint || f->words.count > 0;
}

bool history_filter_needs_receiver(const struct history_filter *f)
{
    return f->receiver.n > 0 || !receiver_matches(&f->matchers, S(""));
}

void history_scan_done(struct history_scan *scan)
{
    matchers_done(&scan->filter.matchers);
    map_done(&scan->alerts);
    map_done(&scan->blocks);
    map_done(&scan->acknowledged);
    arena_done(&scan->alerts_mem);
    arena_done(&scan->blocks_mem);
    arena_done(&scan->row_mem);
}
