// SPDX-License-Identifier: Apache-2.0
// The events arrive newest first. The history has one for each integration that delivered a page,
// so a page stays open for older events of its other integrations, and is counted when it closes.
//
// Deliveries with the same `page` are one page, unless an integration occurs again, as it does
// with each repeat. That rule also joins the deliveries whose `page` is unknown. Deliveries at the
// same time belong together, rather than to a later repeat (keep_for_older_repeat).
#include "alertmanager/history/history_summary.h"

#include "notify/notify.h"
#include "notify/text_map.h"

#define OPEN_PAGES_MAX     20000
#define ACK_DELAYS_MAX     500000
#define UNENDED_STARTS_MAX 100000
#define TOGETHER_WITHIN  DUR_SECONDS(5) // integrations that work deliver one page within this time
#define NIGHT_FIRST_HOUR 22
#define DAY_FIRST_HOUR   8

struct page {
    struct list node;
    uint64_t key;
    time_ns first_at;        // of its deliveries
    time_ns acknowledged_at; // 0: it was not
    bool is_repeat, is_escalation, has_role, has_members;
    VEC(uint64_t) integrations; // hashes of their names
    // How many of the integrations have delivered well after first_at, and when the first of them.
    size_t later_count;
    time_ns later_at;
    VEC(struct history_name *) names; // those that it counts for, with duplicates
};

// ---- names and buckets -------------------------------------------------------------------------

// Returns the figures of an alert name or receiver, creating them if necessary. Returns NULL if the
// name is empty or HISTORY_NAMES_MAX is reached.
static struct history_name *figures_of(struct history_summary *s, struct map *names, str name)
{
    if (name.n == 0)
        return NULL;
    struct history_name *item = text_map_get(names, hash_seeded(s->seed, name), name,
                                             HISTORY_NAMES_MAX, sizeof(*item), &s->mem);
    s->is_truncated |= !item;
    return item;
}

static str alert_name_of(const struct history_event *e)
{
    return history_labels_value(e->labels, S("alertname"));
}

static struct history_bucket *bucket_at(struct history_summary *s, time_ns time)
{
    const struct history_filter *f = &s->scan->filter;
    dur_ns width = (sub_saturated(f->to, f->from) - 1) / (dur_ns)s->bucket_count + 1;
    return &s->buckets[sub_saturated(CLAMP(time, f->from, f->to - 1), f->from) / width];
}

// ---- episodes ----------------------------------------------------------------------------------

static void add_firing_time(struct history_summary *s, str alert_name, time_ns began_at,
                            time_ns ended_at)
{
    const struct history_filter *f = &s->scan->filter;
    struct history_name *name = figures_of(s, &s->alert_names, alert_name);
    if (name)
        name->firing_ns = add_saturated(
            name->firing_ns, sub_saturated(MIN(ended_at, f->to), MAX(began_at, f->from)));
}

// Counts one period of firing in every bucket that it overlaps. Until history_summary_finish adds
// them up, each bucket's `resolved` holds only the difference from the previous bucket.
static void add_ended(struct history_summary *s, str alert_name, time_ns began_at, time_ns ended_at)
{
    add_firing_time(s, alert_name, began_at, ended_at);
    bucket_at(s, began_at)->resolved++;
    bucket_at(s, ended_at)[1].resolved--;
}

static const time_ns *unended_start_of(const struct history_summary *s, uint64_t fingerprint)
{
    return map_find(&s->unended_starts, hash_mix(fingerprint, s->seed), map_eq_any, NULL);
}

static void note_unended_start(struct history_summary *s, const struct history_event *e)
{
    if (unended_start_of(s, e->subject)) // the alert has a later episode
        return;
    if (s->unended_starts.count == UNENDED_STARTS_MAX) // the others may count from startsAt
        return;
    time_ns *start = arena_new(&s->mem, time_ns);
    *start = e->time;
    map_insert(&s->unended_starts, hash_mix(e->subject, s->seed), start);
}

static void add_start(struct history_summary *s, const struct history_event *e)
{
    if (e->other_time == 0)
        note_unended_start(s, e);
    if (e->time >= s->scan->filter.to)
        return;
    struct history_name *name = figures_of(s, &s->alert_names, alert_name_of(e));
    bucket_at(s, e->time)->episodes++;
    if (name) {
        name->episodes++;
        name->has_unended_episode |= e->other_time == 0;
    }
    if (e->other_time >= s->scan->filter.to)
        add_ended(s, alert_name_of(e), e->time, e->other_time);
}

// ---- pages -------------------------------------------------------------------------------------

static bool is_at_night(const struct history_summary *s, time_ns time)
{
    int32_t east_s = 0;
    for (size_t i = 0; i < s->offsets.count && s->offsets.items[i].since <= time; i++)
        east_s = s->offsets.items[i].east_s;
    int hour = civil_from_time(time, east_s).hour;
    return hour >= NIGHT_FIRST_HOUR || hour < DAY_FIRST_HOUR;
}

static bool is_acknowledgeable(const struct page *p)
{
    return !p->is_repeat && !p->is_escalation && p->has_members;
}

static void count_page(struct history_summary *s, const struct page *p, struct history_name *name)
{
    name->pages++;
    name->repeats += p->is_repeat;
    name->night_pages += is_at_night(s, p->first_at);
    name->escalations += p->is_escalation && !p->is_repeat;
    name->has_unknown_role |= !p->has_role;
    name->acknowledgeable += is_acknowledgeable(p);
    if (p->acknowledged_at == 0)
        return;
    if (s->ack_count++ < ACK_DELAYS_MAX)
        vec_push_in(&name->ack_delays, &s->mem, sub_saturated(p->acknowledged_at, p->first_at));
    else
        s->is_truncated = true;
}

static void page_free(struct page *p)
{
    vec_done(&p->integrations);
    vec_done(&p->names);
    mem_free(p);
}

static void count_page_for_names(struct history_summary *s, const struct page *p)
{
    s->page_count++;
    for (size_t i = 0; i < p->names.count; i++) {
        struct history_name *name = p->names.items[i];
        if (name->last_page != s->page_count)
            count_page(s, p, name);
        name->last_page = s->page_count;
    }
}

static void close_page(struct history_summary *s, struct page *p)
{
    count_page_for_names(s, p);
    list_remove(&p->node);
    map_remove_item(&s->open_pages, p->key, p);
    page_free(p);
}

// Makes room for a page at `time`. The newest open page has waited longest, usually for an
// integration that has never delivered it. Only if that wait was short may the figures be inexact.
static void make_room(struct history_summary *s, time_ns time)
{
    if (s->open_pages.count < OPEN_PAGES_MAX)
        return;
    struct page *p = list_item(s->open_order.next, struct page, node);
    s->is_truncated |= sub_saturated(p->first_at, time) < DUR_HOURS(1);
    close_page(s, p);
}

// Returns the index in p->integrations, or their count if the page lacks the integration.
static size_t find_integration(const struct page *p, uint64_t integration)
{
    size_t i = 0;
    while (i < p->integrations.count && p->integrations.items[i] != integration)
        i++;
    return i;
}

static bool is_together(const struct page *p, time_ns time)
{
    return sub_saturated(p->first_at, time) <= TOGETHER_WITHIN;
}

// Only the pager gets a repeat at 11:00, so the chat's delivery of 10:30 has joined that page. Now
// the pager's delivery of 10:30 shows that these were two repeats. This counts the later one, and
// leaves the deliveries of 10:30 in `p`.
static void keep_for_older_repeat(struct history_summary *s, struct page *p)
{
    struct page later = *p;
    later.first_at = p->later_at;
    count_page_for_names(s, &later);
    p->integrations.count -= p->later_count;
    memmove(p->integrations.items, p->integrations.items + p->later_count,
            p->integrations.count * sizeof(uint64_t));
    p->later_count = 0;
    p->names.count = 0;
}

// Returns whether no older delivery can change the page.
static bool is_complete(const struct page *p, uint64_t integration_count)
{
    return p->integrations.count == integration_count && !(p->is_repeat && p->later_count > 0);
}

// Adds a delivery to the open page of its receiver and group, or to a new page. Returns that page.
static struct page *add_to_page(struct history_summary *s, struct history_db *db,
                                const struct history_event *e)
{
    bool is_repeat = history_event_is_repeat(e);
    uint64_t key = hash_seeded(s->seed + is_repeat, e->receiver);
    key = hash_mix(hash_mix(hash_seeded(key, e->group_labels), e->route), e->page);
    uint64_t integration = hash_seeded(s->seed, e->integration);

    struct page *p = map_find(&s->open_pages, key, map_eq_any, NULL);
    size_t index = p ? find_integration(p, integration) : 0;
    if (p && is_repeat && index < p->later_count && is_together(p, e->time))
        keep_for_older_repeat(s, p);
    else if (p && index < p->integrations.count)
        close_page(s, take(&p));
    if (!p) {
        make_room(s, e->time);
        p = mem_new(struct page);
        *p = (struct page){.key = key,
                           .is_repeat = is_repeat,
                           .is_escalation = str_eq(e->role, S("escalation")),
                           .has_role = e->role.n > 0,
                           .has_members = e->members.n > 0};
        map_insert(&s->open_pages, key, p);
        list_append(&s->open_order, &p->node);
    }
    if (!is_together(p, e->time)) {
        p->later_count = p->integrations.count;
        p->later_at = p->first_at;
    }
    vec_push(&p->integrations, integration);
    p->first_at = e->time;
    if (is_acknowledgeable(p))
        p->acknowledged_at = history_scan_acknowledged_at(s->scan, db, e) ?: p->acknowledged_at;
    return p;
}

// ---- notifications -----------------------------------------------------------------------------

static bool is_for_firing(const struct history_event *e)
{
    return e->firing_count > 0 && !str_eq(e->cause, notify_reason_str(NOTIFY_SOME_RESOLVED));
}

// `page` is NULL if the notification is no page for that name.
static void count_notification(struct history_summary *s, struct history_name *name,
                               const struct history_event *e, struct page *page)
{
    if (!name)
        return;
    if (name->last_notification != s->notification_count)
        ++*(e->kind == HISTORY_DELIVERED ? &name->delivered : &name->failed);
    name->last_notification = s->notification_count;
    if (page && (page->names.count == 0 || page->names.items[page->names.count - 1] != name))
        vec_push(&page->names, name);
}

// Counts a notification with several alert names for those of its changed alerts. A repeat has
// none, and Tocsin up to 0.3 did not record them. Then a page counts for the firing alerts, and any
// other notification for the resolved ones.
static void count_for_causes(struct history_summary *s, struct history_db *db,
                             const struct history_event *e, struct page *page)
{
    const bool pages = is_for_firing(e);
    str members = e->members;
    struct history_member m;
    for (size_t i = 0; history_members_next(&members, &m); i++) {
        bool is_cause = e->changed_count > 0 ? i < e->changed_count : m.is_resolved != pages;
        if (!is_cause)
            continue;
        str name = history_scan_member_name(s->scan, db, m.fingerprint);
        count_notification(s, figures_of(s, &s->alert_names, name), e, m.is_resolved ? NULL : page);
    }
}

// `page` is NULL if the notification is no page.
static void count_for_names(struct history_summary *s, struct history_db *db,
                            const struct history_event *e, struct page *page)
{
    bool is_delivered = e->kind == HISTORY_DELIVERED;
    str alert_name = alert_name_of(e);
    s->notification_count++;
    if (!s->keeps_heartbeats && history_event_is_heartbeat(e)) {
        count_notification(s, figures_of(s, &s->heartbeats, alert_name), e, page);
        return;
    }
    struct history_bucket *bucket = bucket_at(s, e->time);
    ++*(is_delivered ? &bucket->delivered : &bucket->failed);
    count_notification(s, figures_of(s, &s->receivers, e->receiver), e, page);
    if (alert_name.n > 0)
        count_notification(s, figures_of(s, &s->alert_names, alert_name), e, page);
    else
        count_for_causes(s, db, e, page);
}

static void add_notification(struct history_summary *s, struct history_db *db,
                             const struct history_event *e)
{
    bool is_page = e->kind == HISTORY_DELIVERED && is_for_firing(e);
    struct page *page = is_page ? add_to_page(s, db, e) : NULL;
    count_for_names(s, db, e, page);
    if (page && is_complete(page, e->integration_count))
        close_page(s, page);
}

// ---- the summary -------------------------------------------------------------------------------

void history_summary_init(struct history_summary *s, struct history_scan *scan, size_t bucket_count,
                          uint64_t seed)
{
    s->scan = scan;
    s->seed = seed;
    s->bucket_count = bucket_count;
    s->buckets = arena_array(&s->mem, struct history_bucket, bucket_count + 1);
    s->keeps_heartbeats = history_filter_selects_by_name(&scan->filter);
    list_init(&s->open_order);
    scan->visits_spanning = true;
    scan->filter.kinds = HISTORY_KIND_BIT(HISTORY_FIRING) | HISTORY_KIND_BIT(HISTORY_RESOLVED) |
                         HISTORY_KINDS_NOTIFICATION | HISTORY_KIND_BIT(HISTORY_GAP);
}

void history_summary_add(struct history_summary *s, struct history_db *db,
                         const struct history_event *e)
{
    if (e->kind == HISTORY_FIRING)
        add_start(s, e);
    else if (e->kind == HISTORY_RESOLVED)
        add_ended(s, alert_name_of(e), e->other_time, e->time);
    else if (e->kind == HISTORY_GAP)
        s->gap_count++;
    else
        add_notification(s, db, e);
}

static int compare_delays(const void *left, const void *right)
{
    dur_ns a = *(const dur_ns *)left, b = *(const dur_ns *)right;
    return (a > b) - (a < b);
}

static void sort_delays(const struct map *names)
{
    map_each (struct history_name, name, names) {
        if (name->ack_delays.count > 0)
            qsort(name->ack_delays.items, name->ack_delays.count, sizeof(dur_ns), compare_delays);
    }
}

void history_summary_finish(struct history_summary *s)
{
    list_each_safe (node, &s->open_order)
        close_page(s, list_item(node, struct page, node));
    sort_delays(&s->alert_names);
    sort_delays(&s->receivers);
    for (size_t i = 1; i < s->bucket_count; i++)
        s->buckets[i].resolved += s->buckets[i - 1].resolved;
}

void history_summary_add_firing(struct history_summary *s, const struct labels *labels,
                                time_ns since, time_ns now)
{
    const struct history_filter *f = &s->scan->filter;
    // After a restart, `since` is only the alert's startsAt, which may be long before its arrival.
    const time_ns *recorded_start = unended_start_of(s, labels->fingerprint);
    if (recorded_start)
        since = MAX(since, *recorded_start);
    if (MIN(now, f->to) > MAX(since, f->from) && f->receiver.n == 0 &&
        (!f->has_fingerprint || f->fingerprint == labels->fingerprint) &&
        matchers_match(&f->matchers, labels))
        add_firing_time(s, labels_value(labels, S("alertname"), NULL), since, now);
}

void history_summary_done(struct history_summary *s)
{
    map_each (struct page, p, &s->open_pages)
        page_free(p);
    map_done(&s->open_pages);
    map_done(&s->unended_starts);
    map_done(&s->alert_names);
    map_done(&s->receivers);
    map_done(&s->heartbeats);
    arena_done(&s->mem);
}
