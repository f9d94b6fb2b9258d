// SPDX-License-Identifier: Apache-2.0
// Routes alerts to their groups, and loads, starts and drains the dispatcher.
#include "alertmanager/dispatch/dispatch.h"

#include "alertmanager/dispatch/dispatch_internal.h"
#include "base/core/alloc.h"
#include "base/core/invariant.h"

// The most alerts that a replaced dispatcher releases in one loop iteration.
#define FORGET_SLICE 1024
// For the metric of dispatch time, only one alert in 61 is timed, since reading the clock costs
// more than dispatching a resend. The number is prime so that it does not coincide with batch
// sizes.
#define TIMED_ONE_IN 61

// ---- an alert's entries ------------------------------------------------------------------------

struct group_entry *alert_entries_find(const struct dispatcher *d, const struct labels *labels)
{
    return labels_map_find(&d->alert_entries, labels);
}

static struct group_entry *alert_entries_new(struct dispatcher *d, struct labels *labels)
{
    d->scratch.count = 0;
    route_match_with_fallbacks(d->opt.config->route, labels, &d->scratch);
    size_t count = d->scratch.count;
    struct group_entry *entries =
        slab_alloc(&d->opt.labels->symbols.slab, count * sizeof(*entries));
    for (size_t i = 0; i < count; i++)
        entries[i] = (struct group_entry){.route = d->scratch.items[i], .is_last = i + 1 == count};
    labels_map_set(&d->alert_entries, labels, entries);
    return entries;
}

void alert_entries_free_if_unused(struct dispatcher *d, struct labels *labels)
{
    struct group_entry *entries = alert_entries_find(d, labels);
    size_t count = 0;
    for (struct group_entry *m = entries; m; m = entry_next(m), count++) {
        if (m->alert)
            return;
    }
    labels_map_set(&d->alert_entries, labels, NULL);
    slab_free(&d->opt.labels->symbols.slab, entries, count * sizeof(*entries));
}

// ---- alerts ------------------------------------------------------------------------------------

static void entry_update(struct dispatcher *d, struct group_entry *m, struct alert *a)
{
    if (m->alert) {
        group_renew(m->group, m, a);
    } else {
        struct labels *group_labels = route_group_labels(m->route, d->opt.labels, a->labels);
        struct group *g = dispatcher_find(d, m->route, group_labels);
        if (g)
            labels_unref(group_labels);
        else
            g = group_create(d, m->route, group_labels, S(""));
        group_join(g, m, a);
    }
    if (d->opt.on_grouped)
        d->opt.on_grouped(d->opt.owner, &m->group->notify, a);
}

static void on_alert(void *owner, struct alert *a, UNUSED bool is_created)
{
    struct dispatcher *d = owner;
    struct dispatch_stats *stats = d->opt.stats;
    unsigned stands_for = ++stats->alerts <= TIMED_ONE_IN ? 1 : TIMED_ONE_IN;
    bool is_timed = stands_for == 1 || stats->alerts % TIMED_ONE_IN == 0;
    mono_ns begin = is_timed ? env_mono(d->opt.env) : 0;
    struct group_entry *known = alert_entries_find(d, a->labels);
    for (struct group_entry *m = known ? known : alert_entries_new(d, a->labels); m;
         m = entry_next(m))
        entry_update(d, m, a);
    if (!known)
        rerouted_match(d, a);
    if (is_timed)
        stats->alert_seconds += stands_for * dur_to_seconds(env_mono(d->opt.env) - begin);
}

static bool is_in_all_groups(struct group_entry *alert_entries)
{
    for (struct group_entry *m = alert_entries; m; m = entry_next(m)) {
        if (!m->alert)
            return false;
    }
    return alert_entries != NULL;
}

void dispatcher_put_into_groups(struct dispatcher *d, struct alert *a)
{
    if (!is_in_all_groups(alert_entries_find(d, a->labels)))
        on_alert(d, a, false);
}

static bool needs_alert(void *owner, const struct alert *a)
{
    const struct dispatcher *d = owner;
    return d->state < DISPATCHER_DELAYED || alert_entries_find(d, a->labels) ||
           rerouted_has_alert(d, a->labels);
}

// ---- starting ----------------------------------------------------------------------------------

bool dispatcher_is_loaded(const struct dispatcher *d)
{
    return alerts_walk_is_done(&d->loading);
}

bool dispatcher_is_running(const struct dispatcher *d)
{
    return d->state >= DISPATCHER_RUNNING;
}

static void on_start(void *owner)
{
    struct dispatcher *d = owner;
    if (!invariant(d->state == DISPATCHER_DELAYED))
        return;
    d->state = DISPATCHER_RUNNING;
    env_timer_after(d->opt.env, &d->flush_timer, 0);
}

void dispatcher_matched(struct dispatcher *d)
{
    if (d->state != DISPATCHER_MATCHING)
        return;
    d->state = DISPATCHER_DELAYED;
    if (d->opt.start_at <= env_mono(d->opt.env)) {
        on_start(d);
        return;
    }
    env_timer_set(d->opt.env, &d->start_timer, d->opt.start_at);
    schedule_begin_start_delay(d);
}

// ---- loading -----------------------------------------------------------------------------------

static void load(void *owner, struct alert *a)
{
    if (!alert_entries_find(owner, a->labels)) // otherwise a post has added it during loading
        on_alert(owner, a, false);
}

static void on_load_end(void *owner)
{
    struct dispatcher *d = owner;
    if (d->state == DISPATCHER_LOADING) {
        d->state = DISPATCHER_MATCHING;
        rerouted_search(d);
    }
    if (!list_is_empty(&d->waiters))
        dispatcher_ensure_timer(d, &d->wait_timer, 0);
}

static void on_wait_timer(void *owner)
{
    struct dispatcher *d = owner;
    struct list *node = NULL;
    while (dispatcher_is_loaded(d) && (node = list_take_first(&d->waiters)) != NULL) {
        struct dispatch_waiter *w = list_item(node, struct dispatch_waiter, node);
        w->on_loaded(w->owner);
    }
}

void dispatcher_wait_loaded(struct dispatcher *d, struct dispatch_waiter *w)
{
    list_append(&d->waiters, &w->node);
    if (dispatcher_is_loaded(d))
        dispatcher_ensure_timer(d, &d->wait_timer, 0);
}

void dispatcher_move_waiters(struct dispatcher *from, struct dispatcher *to)
{
    struct list *node = NULL;
    while ((node = list_take_first(&from->waiters)) != NULL)
        dispatcher_wait_loaded(to, list_item(node, struct dispatch_waiter, node));
}

// ---- lifecycle ----------------------------------------------------------------------------------

struct dispatcher *dispatcher_new(const struct dispatcher_options *opt)
{
    struct dispatcher *d = mem_new(struct dispatcher);
    d->opt = *opt;
    d->seed = env_random(opt->env);
    config_ref(opt->config);
    schedule_start(d);
    flushes_init(d);
    rerouted_init(d);
    list_init(&d->waiters);
    timer_init(&d->start_timer, on_start, d);
    timer_init(&d->wait_timer, on_wait_timer, d);

    d->loading = (struct alerts_walk){.visit = load, .on_end = on_load_end, .owner = d};
    alerts_walk_begin(&d->loading, opt->env, opt->alerts);
    d->subscriber = (struct alerts_subscriber){.name = "dispatcher",
                                               .on_alert = on_alert,
                                               .needs = needs_alert,
                                               .lacks = rerouted_lacks,
                                               .owner = d};
    alerts_subscribe(opt->alerts, &d->subscriber);
    if (dispatcher_is_loaded(d))
        on_load_end(d);
    return d;
}

static void report_if_drained(struct dispatcher *d)
{
    if (d->state == DISPATCHER_DRAINING && list_is_empty(&d->flushes) &&
        !timer_is_set(&d->forget_timer))
        env_timer_after(d->opt.env, &d->drained_timer, 0);
}

void dispatcher_flush_ended(struct dispatcher *d)
{
    if (list_is_empty(&d->flushes))
        env_timer_cancel(d->opt.env, &d->owed_pages_timer);
    report_if_drained(d);
}

static void stop_flushing(struct dispatcher *d)
{
    d->state = DISPATCHER_DRAINING;
    env_timer_cancel(d->opt.env, &d->start_timer);
    schedule_stop(d);
    rerouted_stop(d);
}

void dispatcher_drain(struct dispatcher *d, void (*on_drained)(void *owner), void *owner)
{
    assert(d->state != DISPATCHER_DRAINING);
    timer_init(&d->drained_timer, on_drained, owner);
    stop_flushing(d);
    map_each (struct group, g, &d->groups)
        group_drain(g);
    d->has_late_outcome = !list_is_empty(&d->flushes);
    report_if_drained(d);
}

static void stop_listening(struct dispatcher *d)
{
    while (list_take_first(&d->waiters))
        continue;
    alerts_unsubscribe(d->opt.alerts, &d->subscriber);
    env_timer_cancel(d->opt.env, &d->wait_timer);
    alerts_walk_cancel(&d->loading);
}

// Removes all alerts from their groups. Returns false if the time slice (NULL: unlimited) ends
// first. The cursor stays valid between calls, since no groups are created any more.
static bool empty_groups(struct dispatcher *d, struct slice *slice)
{
    struct group *g;
    for (size_t next = d->forgotten; (g = map_next(&d->groups, &next)) != NULL;
         d->forgotten = next) {
        while (g->entry_count > 0) {
            if (slice && !slice_has_time(slice))
                return false;
            group_leave(g, g->entries[g->entry_count - 1]);
        }
        if (list_is_empty(&g->flushes))
            group_dissolve(g);
    }
    return true;
}

static void forget_slice(void *owner)
{
    struct dispatcher *d = owner;
    struct slice slice = slice_begin(d->opt.env, FORGET_SLICE);
    if (!empty_groups(d, &slice))
        env_timer_after(d->opt.env, &d->forget_timer, 0);
    report_if_drained(d);
}

void dispatcher_forget_alerts(struct dispatcher *d)
{
    stop_listening(d);
    env_timer_cancel(d->opt.env, &d->drained_timer);
    timer_init(&d->forget_timer, forget_slice, d);
    forget_slice(d);
}

void dispatcher_free(struct dispatcher *d)
{
    if (!d)
        return;
    stop_listening(d);
    env_timer_cancel(d->opt.env, &d->forget_timer);
    empty_groups(d, NULL);
    map_each (struct group, g, &d->groups)
        group_dissolve(g);
    stop_flushing(d);
    rerouted_done(d);
    env_timer_cancel(d->opt.env, &d->drained_timer);
    map_done(&d->groups);
    map_done(&d->keys);
    invariant(d->alert_entries.count == 0);
    labels_map_done(&d->alert_entries);
    route_list_done(&d->scratch);
    config_unref(d->opt.config);
    mem_free(d);
}

// ---- reading -----------------------------------------------------------------------------------

struct group *dispatcher_next(const struct dispatcher *d, size_t *cursor)
{
    return map_next(&d->groups, cursor);
}

struct group *dispatcher_walk_next(struct dispatcher *d, struct map_walk *w)
{
    return map_walk_next(&d->groups, w);
}

size_t dispatcher_group_count(const struct dispatcher *d)
{
    return d->groups.count;
}

static void count_alert(struct group_entry *alert_entries, time_ns now,
                        size_t ret[ALERT_STATE_COUNT])
{
    enum alert_state highest = ALERT_UNPROCESSED;
    bool is_firing = false;
    each_group_entry (m, alert_entries) {
        if (alert_is_resolved(m->alert, now))
            continue;
        is_firing = true;
        highest = MAX(highest, alert_mark_state(&m->mark));
    }
    if (is_firing)
        ret[highest]++;
}

// Counts in batches, so that the group entries and alerts, which are scattered in memory, can be
// prefetched.
bool dispatcher_count_alerts(const struct dispatcher *d, struct slice *slice, struct alert_count *c)
{
    struct group_entry *row[32];
    time_ns now = env_now(d->opt.env);
    if (c->of != d)
        *c = (struct alert_count){.of = d};
    while (!slice || slice_has_time(slice)) {
        size_t count = 0;
        while (count < ARRAY_LEN(row) &&
               (row[count] = labels_map_next(&d->alert_entries, &c->next)) != NULL)
            __builtin_prefetch(row[count++]);
        for (size_t i = 0; i < count; i++)
            __builtin_prefetch(row[i]->alert);
        for (size_t i = 0; i < count; i++)
            count_alert(row[i], now, c->by_state);
        if (count < ARRAY_LEN(row))
            return true;
    }
    return false;
}
