// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/history/history_query.h"

#include "base/core/memory/alloc.h"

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
    if (q->skips_heartbeats && history_event_is_heartbeat(e)) {
        q->skipped_count++;
        return true;
    }
    if (q->count == q->limit || q->page_bytes > HISTORY_PAGE_BYTES_MAX)
        return false;
    size_t used_before = q->mem.used_bytes;
    struct history_item *item = &q->items[q->count++];
    history_scan_complete(db, &q->mem, e);
    item->event = *e;
    if (e->kind == HISTORY_FAILED)
        item->next_delivery = history_db_next_delivery(db, e);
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

static bool add_to_summary(struct history_scan *scan, struct history_db *db,
                           struct history_event *e)
{
    if (!str_eq(e->role, S(HISTORY_ROLE_TEST)))
        history_summary_add(&query_of(scan)->summary, db, e);
    return true;
}

// ---- lifecycle ----------------------------------------------------------------------------------

static void run_slice(struct history_task *task, struct history_db *db)
{
    struct history_query *q = container_of(task, struct history_query, task);
    history_scan_run(&q->scan, db);
    if (q->scan.state != SCAN_UNDER_WAY)
        places_distinguish(q->places.items, q->places.count);
    if (q->scan.state != SCAN_UNDER_WAY && q->bucket_count > 0) {
        history_summary_finish(&q->summary);
        q->oldest_event_at = history_db_oldest(db);
    }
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
        history_summary_init(&q->summary, &q->scan, q->bucket_count, q->seed);
        q->scan.visit = add_to_summary;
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
    history_summary_done(&q->summary);
    arena_done(&q->mem);
    mem_free(q);
}
