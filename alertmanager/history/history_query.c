// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/history/history_query.h"

#include "base/core/alloc.h"
#include "notify/notify.h"

static struct history_query *query_of(struct history_scan *scan)
{
    return container_of(scan, struct history_query, scan);
}

// ---- pages -------------------------------------------------------------------------------------

static struct label_view view_of(str labels, struct arena *mem)
{
    VEC(struct label) list = {0};
    for (struct label l; history_labels_next(&labels, &l);)
        vec_push_in(&list, mem, l);
    return (struct label_view){list.items, list.count};
}

static void add_place(struct history_query *q, struct history_db *db, uint64_t fingerprint,
                      str labels)
{
    defer(arena_done) struct arena scratch = {0};
    struct label_view annotations =
        view_of(history_db_annotations(db, fingerprint, &scratch), &scratch);
    struct place place = place_of(view_of(labels, &q->mem), annotations);
    place_add_details(&place);
    vec_push_in(&q->places, &q->mem, place);
}

static bool add_to_page(struct history_scan *scan, struct history_db *db, struct history_event *e)
{
    struct history_query *q = query_of(scan);
    if (q->count == q->limit || q->page_bytes > HISTORY_PAGE_BYTES_MAX)
        return false;
    size_t used_before = q->mem.used_bytes;
    struct history_item *item = &q->items[q->count++];
    history_scan_complete(db, &q->mem, e);
    item->event = *e;
    if (e->kind == HISTORY_FAILED)
        item->delivered_at = history_db_delivered_at(db, e);
    if (q->wants_places && history_kind_is_of_alert(e->kind))
        add_place(q, db, e->subject, e->labels);
    str members = e->members;
    struct history_member m;
    for (size_t i = 0; i < HISTORY_MEMBERS_SHOWN && history_members_next(&members, &m); i++) {
        item->member_labels[i] = history_db_labels(db, m.fingerprint, &q->mem);
        if (q->wants_places && item->member_labels[i].n > 0)
            add_place(q, db, m.fingerprint, item->member_labels[i]);
    }
    q->page_bytes += q->mem.used_bytes - used_before;
    return true;
}

// ---- pages of alerts ---------------------------------------------------------------------------

static bool add_alert(struct history_scan *scan, UNUSED struct history_db *db,
                      struct history_event *e)
{
    struct history_query *q = query_of(scan);
    struct json_writer *w = &q->alerts_writer;
    if (q->alerts.n > HISTORY_ALERTS_BYTES_MAX)
        return false;
    char digits[16];
    struct buf fingerprint = {.p = digits, .cap = sizeof(digits), .max = sizeof(digits)};
    buf_put_hex64(&fingerprint, e->subject);
    json_object_begin(w);
    json_member_str(w, "fingerprint", buf_str(&fingerprint));
    json_put_key(w, S("labels"));
    history_labels_put_json(w, e->labels);
    json_object_end(w);
    return true;
}

static void list_alerts(struct history_task *task, struct history_db *db)
{
    struct history_query *q = container_of(task, struct history_query, task);
    q->alerts_writer = (struct json_writer){.out = &q->alerts, .escape = JSON_ESCAPE_GO};
    json_array_begin(&q->alerts_writer);
    history_scan_alerts(&q->scan, db);
    json_array_end(&q->alerts_writer);
    q->gap_count = history_db_count_gaps(db, q->scan.filter.from, q->scan.filter.to);
    q->oldest_event_at = history_db_oldest(db);
}

// ---- summaries ---------------------------------------------------------------------------------

static bool has_name(const void *item, const void *name)
{
    return str_eq(((const struct history_name *)item)->name, *(const str *)name);
}

// Returns the counters for an alert name or receiver name, creating them if necessary. Returns
// `spare`, whose counts are discarded, if the name is empty or HISTORY_NAMES_MAX is reached.
static struct history_counts *counts_of(struct history_query *q, struct map *names, str name,
                                        struct history_counts *spare)
{
    uint64_t hash = hash_seeded(q->seed, name);
    struct history_name *item = map_find(names, hash, has_name, &name);
    if (item)
        return &item->counts;
    if (name.n == 0 || names->count == HISTORY_NAMES_MAX)
        return spare;
    item = arena_new(&q->mem, struct history_name);
    item->name = arena_str(&q->mem, name);
    map_insert(names, hash, item);
    return &item->counts;
}

static struct history_counts *bucket_at(struct history_query *q, time_ns time)
{
    const struct history_filter *f = &q->scan.filter;
    dur_ns width = (sub_saturated(f->to, f->from) - 1) / (dur_ns)q->bucket_count + 1;
    return &q->buckets[sub_saturated(CLAMP(time, f->from, f->to - 1), f->from) / width];
}

// Counts one period of firing in every time bucket that it overlaps. Until finish_summary adds them
// up, each bucket's `resolved` holds only the difference from the previous bucket.
static void add_episode(struct history_query *q, struct history_counts *name, time_ns began_at,
                        time_ns ended_at)
{
    const struct history_filter *f = &q->scan.filter;
    name->firing_ns =
        add_saturated(name->firing_ns, sub_saturated(MIN(ended_at, f->to), MAX(began_at, f->from)));
    bucket_at(q, began_at)->resolved++;
    bucket_at(q, ended_at)[1].resolved--;
}

static bool is_page(const struct history_event *e)
{
    return e->firing_count > 0 && !str_eq(e->cause, notify_reason_str(NOTIFY_SOME_RESOLVED));
}

static void count_notification(const struct history_query *q, struct history_counts *counts,
                               const struct history_event *e, bool as_page)
{
    if (counts->last_counted != q->notification_count) {
        counts->last_counted = q->notification_count;
        ++*(e->kind == HISTORY_DELIVERED ? &counts->delivered : &counts->failed);
    }
    if (as_page && e->kind == HISTORY_DELIVERED && counts->last_paged != q->notification_count) {
        counts->last_paged = q->notification_count;
        counts->pages++;
    }
}

// Counts a notification with several alert names for those of its changed alerts. A repeat has
// none, and Tocsin up to 0.3 did not record them. Then a page counts for the firing alerts, and any
// other notification for the resolved ones.
static void count_for_causes(struct history_query *q, struct history_db *db,
                             const struct history_event *e)
{
    const bool pages = is_page(e);
    str members = e->members;
    struct history_member m;
    for (size_t i = 0; history_members_next(&members, &m); i++) {
        bool is_cause = e->changed_count > 0 ? i < e->changed_count : m.is_resolved != pages;
        if (!is_cause)
            continue;
        struct history_counts spare = {0};
        str name = history_scan_member_name(&q->scan, db, m.fingerprint);
        count_notification(q, counts_of(q, &q->alert_names, name, &spare), e,
                           pages && !m.is_resolved);
    }
}

static bool add_to_summary(struct history_scan *scan, struct history_db *db,
                           struct history_event *e)
{
    struct history_query *q = query_of(scan);
    struct history_counts spare = {0}, *bucket = bucket_at(q, e->time);
    str alert_name = history_labels_value(e->labels, S("alertname"));
    struct history_counts *name = counts_of(q, &q->alert_names, alert_name, &spare);
    if (e->kind == HISTORY_FIRING) {
        bucket->episodes++;
        name->episodes++;
        if (e->other_time >= scan->filter.to)
            add_episode(q, name, e->time, e->other_time);
    } else if (e->kind == HISTORY_RESOLVED) {
        add_episode(q, name, e->other_time, e->time);
    } else if (e->kind == HISTORY_GAP) {
        q->gap_count++;
    } else {
        q->notification_count++;
        count_notification(q, bucket, e, is_page(e));
        count_notification(q, counts_of(q, &q->receivers, e->receiver, &spare), e, is_page(e));
        if (alert_name.n > 0)
            count_notification(q, name, e, is_page(e));
        else
            count_for_causes(q, db, e);
    }
    return true;
}

void history_query_add_firing(struct history_query *q, const struct labels *labels, time_ns since,
                              time_ns now)
{
    const struct history_filter *f = &q->scan.filter;
    dur_ns length = sub_saturated(MIN(now, f->to), MAX(since, f->from));
    if (length <= 0 || f->receiver.n > 0 ||
        (f->has_fingerprint && f->fingerprint != labels->fingerprint) ||
        !matchers_match(&f->matchers, labels))
        return;
    struct history_counts spare = {0};
    struct history_counts *name =
        counts_of(q, &q->alert_names, labels_value(labels, S("alertname"), NULL), &spare);
    name->firing_ns = add_saturated(name->firing_ns, length);
}

static void finish_summary(struct history_query *q)
{
    for (size_t i = 1; i < q->bucket_count; i++)
        q->buckets[i].resolved += q->buckets[i - 1].resolved;
}

// ---- lifecycle ----------------------------------------------------------------------------------

static void run_slice(struct history_task *task, struct history_db *db)
{
    struct history_query *q = container_of(task, struct history_query, task);
    history_scan_run(&q->scan, db);
    if (q->scan.state != SCAN_UNDER_WAY)
        places_distinguish(q->places.items, q->places.count);
}

static void on_slice_done(struct history_task *task, const struct err *err)
{
    struct history_query *q = container_of(task, struct history_query, task);
    struct err closing = ERR_INIT;
    if (q->on_done && err->code == ERR_NONE && q->scan.state == SCAN_UNDER_WAY) {
        if (history_submit(q->history, task))
            return;
        err_set(&closing, ERR_CANCELED, "shutting down");
        err = &closing;
    }
    q->history = NULL;
    finish_summary(q);
    if (q->on_done)
        q->on_done(q->owner, err);
    else
        history_query_free(q);
}

struct history_query *history_query_new(uint64_t seed)
{
    struct history_query *q = mem_new(struct history_query);
    q->seed = seed;
    q->task = (struct history_task){.run = run_slice, .on_done = on_slice_done};
    return q;
}

bool history_query_start(struct history_query *q, struct history *h)
{
    struct history_filter *filter = &q->scan.filter;
    assert(filter->from < filter->to &&
           (q->limit > 0) + q->lists_alerts + (q->scan.visit != NULL) + (q->bucket_count > 0) == 1);
    if (q->lists_alerts) {
        q->task.run = list_alerts;
        q->scan.visit = add_alert;
    } else if (q->limit > 0) {
        q->items = arena_array(&q->mem, struct history_item, q->limit);
        q->scan.visit = add_to_page;
    } else if (q->bucket_count > 0) {
        q->buckets = arena_array(&q->mem, struct history_counts, q->bucket_count + 1);
        q->scan.visit = add_to_summary;
        q->scan.visits_spanning = true;
        filter->kinds = HISTORY_KIND_BIT(HISTORY_FIRING) | HISTORY_KIND_BIT(HISTORY_RESOLVED) |
                        HISTORY_KINDS_NOTIFICATION | HISTORY_KIND_BIT(HISTORY_GAP);
    }
    history_flush(h);
    q->history = history_submit(h, &q->task) ? h : NULL;
    return q->history != NULL;
}

void history_query_free(struct history_query *q)
{
    if (q->history && !history_withdraw(q->history, &q->task)) {
        q->on_done = NULL;
        return;
    }
    history_scan_done(&q->scan);
    buf_done(&q->alerts);
    map_done(&q->alert_names);
    map_done(&q->receivers);
    arena_done(&q->mem);
    mem_free(q);
}
