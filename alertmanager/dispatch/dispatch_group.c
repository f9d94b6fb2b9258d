// SPDX-License-Identifier: Apache-2.0
// Creates and removes aggregation groups, and maintains their entries.
#include "alertmanager/dispatch/dispatch_internal.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"

// ---- lifecycle ----------------------------------------------------------------------------------

struct group_id {
    const struct route *route;
    const struct labels *labels;
};

static uint64_t group_hash(struct group_id id)
{
    return hash_mix(labels_hash(id.labels), id.route->index);
}

static bool is_group(const void *item, const void *key)
{
    const struct group *g = item;
    const struct group_id *id = key;
    return g->route == id->route && g->notify.group_labels == id->labels && !g->rerouted;
}

struct group *dispatcher_find(const struct dispatcher *d, const struct route *route,
                              const struct labels *group_labels)
{
    struct group_id id = {route, group_labels};
    return map_find(&d->groups, group_hash(id), is_group, &id);
}

static str text_dup(str text)
{
    return text.n ? str_from(mem_dup(text), text.n) : S("");
}

static void text_free(str text)
{
    if (text.n)
        mem_free((void *)text.p);
}

static void describe(struct group *g, struct labels *group_labels, str group_key)
{
    const struct route *r = g->route;
    defer(buf_done) struct buf key = {0};
    defer(buf_done) struct buf alt = {0};
    if (group_key.n == 0) {
        buf_put_group_key(&key, r, group_labels);
        buf_put_group_key_alt(&alt, r, group_labels);
        group_key = buf_str(&key);
    }
    g->notify = (struct notify_group){
        .receiver = r->receiver->name,
        .group_key = text_dup(group_key),
        .group_key_alt = text_dup(buf_str(&alt)),
        .group_labels = group_labels,
        .route_id = r->id,
        .group_interval = r->group_interval,
        .escalation_wait = r->primary ? 0 : r->wait,
        .is_escalation = r->is_escalation,
        .is_escalation_or_fallback = route_is_escalation_or_fallback(r),
        .has_fallback = r->fallback != NULL,
        .repeat_interval = r->repeat_interval,
        .integrations = r->receiver->integrations,
        .integration_count = r->receiver->integration_count,
        .uuid = env_uuid(g->dispatcher->opt.env, g->uuid).p,
        .list = group_list,
        .collect = group_collect_and_end_acks,
        .end_reported_acks = group_end_reported_acks,
        .release = group_release,
        .route_labels = group_render,
        .choose_record = group_choose_record,
        .owes_live_page = group_owes_live_page,
        .has_active_same_key_route = group_has_active_same_key_route,
        .count_sent_elsewhere = group_count_sent_elsewhere,
        .fires_elsewhere = group_fires_elsewhere,
        .put_fallback_reason = r->primary ? group_put_fallback_reason : NULL,
    };
}

struct group *group_create(struct dispatcher *d, const struct route *route,
                           struct labels *group_labels, str group_key)
{
    struct group *g = mem_new(struct group);
    g->dispatcher = d;
    g->route = route;
    g->is_sorted = true;
    list_init(&g->flushes);
    schedule_init(g);
    describe(g, group_labels, group_key);
    if (route->is_escalation)
        escalation_init(g);
    map_insert(&d->groups, group_hash((struct group_id){route, group_labels}), g);
    g->key_hash = hash_seeded(d->seed, g->notify.group_key);
    map_insert(&d->keys, g->key_hash, g);
    group_reserve_recount(g);
    return g;
}

void group_dissolve(struct group *g)
{
    assert(g->entry_count == 0);
    struct dispatcher *d = g->dispatcher;
    struct labels *labels = (struct labels *)g->notify.group_labels;
    group_cancel_flushes(g);
    schedule_cancel(g);
    group_reserve_end(g);
    rerouted_free(g->rerouted);
    map_remove_item(&d->groups, group_hash((struct group_id){g->route, labels}), g);
    map_remove_item(&d->keys, g->key_hash, g);
    text_free(g->notify.group_key);
    text_free(g->notify.group_key_alt);
    labels_unref(g->rendered);
    labels_unref(labels);
    mem_free(g->entries);
    mem_free(g->hashes);
    mem_free(g->escalation);
    mem_free(g);
}

struct ledger_record *group_own_record(const struct group *g, size_t i)
{
    const struct integration *in = g->notify.integrations[i];
    struct notify_log_key key = notify_log_key_of(&g->notify, in);
    return ledger_find(g->dispatcher->opt.ledger, &key, in->destination);
}

struct ledger_record *group_next_record(const struct group *g, size_t *i)
{
    while (g && *i < g->notify.integration_count) {
        struct ledger_record *r = group_record(g, (*i)++);
        if (r)
            return r;
    }
    return NULL;
}

bool group_has_open_episode(const struct group *g)
{
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;) {
        if (ledger_has_open_episode(r))
            return true;
    }
    return false;
}

// ---- entries -----------------------------------------------------------------------------------

static void forget_rendered(struct group *g)
{
    labels_unref(g->rendered);
    g->rendered = NULL;
}

// Returns whether the newest entry is the only one that is not from the disk. Upstream keeps no
// alerts over a restart, so that alert would open the group there.
static bool is_first_since_start(const struct group *g)
{
    size_t i = g->entry_count - 1;
    if (i == 0 || g->entries[i]->alert->is_restored || g->entries[i]->alert->is_replica)
        return false;
    while (i > 0 && g->entries[i - 1]->alert->is_restored)
        i--;
    return i == 0;
}

void group_join(struct group *g, struct group_entry *m, struct alert *a)
{
    forget_rendered(g);
    if (g->entry_count == g->entry_cap) {
        g->entry_cap = g->entry_cap ? g->entry_cap * 2 : 4;
        g->entries = mem_resize(g->entries, g->entry_cap, sizeof(struct group_entry *));
    }
    m->group = g;
    m->alert = alert_ref(a);
    m->at = g->entry_count;
    m->mark = (struct alert_mark){0};
    g->entries[g->entry_count++] = m;
    g->is_sorted = g->entry_count == 1;
    group_reserve(g);
    mem_free(take(&g->hashes));
    const struct alert_restored *restored = alert_restored(a);
    if (restored && (restored->may_have_sent_firing || restored->may_have_sent_resolved))
        group_import_marks(g, restored);
    if (restored && g->notify.is_escalation_or_fallback)
        waits_import(g, a);
    if (g->schedule.state == GROUP_CLOSING)
        schedule_reopen(g, a);
    else if (g->schedule.state != GROUP_ACTIVE || g->notify.flush_id == 0)
        schedule_alert(g, a);
    else
        schedule_if_old(g, a);
    if (g->schedule.state == GROUP_ACTIVE && !g->notify.is_escalation_or_fallback &&
        is_first_since_start(g))
        schedule_reopen(g, a);
    waits_check_soon(g);
}

static bool is_resend(const struct alert *before, const struct alert *a)
{
    return a->starts_at.t == before->starts_at.t &&
           alert_is_resolved(a, a->updated_at) == alert_is_resolved(before, a->updated_at);
}

// A peer that had the alert firing when it expired here decides whether a later startsAt is a new
// episode.
static void forget_hold(struct group *g, const struct alert *a)
{
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        struct ledger_record *r = group_record(g, i);
        struct ledger_episode e = *ledger_episode(r, labels_xxh64(a->labels));
        if (e.state == EPISODE_NONE)
            continue;
        episode_forget_hold(&e);
        ledger_set_episode(r, &e);
    }
}

static bool has_fired_at_peer(const struct alert *held, const struct alert *a)
{
    return a->is_replica && a->ends_at.t > MAX(a->updated_at, held->ends_at.t) &&
           a->starts_at.t > held->starts_at.t && alert_changed_at(a, TIME_MIN) < held->ends_at.t;
}

void group_renew(struct group *g, struct group_entry *m, struct alert *a)
{
    forget_rendered(g);
    struct alert *before = m->alert;
    m->alert = alert_ref(a);
    if (g->schedule.state == GROUP_IDLE)
        schedule_alert(g, a);
    else if (g->schedule.state == GROUP_CLOSING)
        schedule_reopen(g, a);
    else if (alert_is_resolved(before, a->updated_at))
        schedule_if_old(g, a);
    if (m->mark.was_held && has_fired_at_peer(before, a))
        forget_hold(g, a);
    if (before->is_restored)
        schedule_confirmed(g);
    if (g->notify.is_escalation && !is_resend(before, a))
        waits_check_soon(g);
    alert_unref(before);
}

void group_leave(struct group *g, struct group_entry *m)
{
    forget_rendered(g);
    struct group_entry *last = g->entries[--g->entry_count];
    if (last != m) {
        g->entries[m->at] = last;
        last->at = m->at;
        g->is_sorted = false;
    }
    mem_free(take(&g->hashes));
    group_reserve(g);
    defer(alert_unref_p) struct alert *a = take(&m->alert);
    m->route = g->route;
    alert_entries_free_if_unused(g->dispatcher, a->labels);
}

struct ranked_entry {
    struct alert_rank rank;
    struct group_entry *entry;
};

static int compare_entries(const void *a, const void *b)
{
    const struct ranked_entry *x = a, *y = b;
    return alert_rank_cmp(&x->rank, &y->rank);
}

// No two entries have the same labels, so the result does not depend on the order of arrival.
void group_sort(struct group *g)
{
    if (g->is_sorted)
        return;
    struct ranked_entry *all = mem_array(struct ranked_entry, g->entry_count);
    // A separate short loop lets the cache misses overlap.
    for (size_t i = 0; i < g->entry_count; i++)
        all[i] = (struct ranked_entry){{.labels = g->entries[i]->alert->labels}, g->entries[i]};
    for (size_t i = 0; i < g->entry_count; i++) {
        __builtin_prefetch(all[MIN(i + 8, g->entry_count - 1)].rank.labels->values);
        all[i].rank = alert_rank(all[i].rank.labels);
    }
    qsort(all, g->entry_count, sizeof(*all), compare_entries);
    for (size_t i = 0; i < g->entry_count; i++) {
        g->entries[i] = all[i].entry;
        g->entries[i]->at = (uint32_t)i;
    }
    mem_free(all);
    g->is_sorted = true;
}

struct group_entry *group_find_entry(const struct group *g, const struct labels *labels)
{
    each_group_entry (m, alert_entries_find(g->dispatcher, labels)) {
        if (m->group == g)
            return m;
    }
    return NULL;
}
