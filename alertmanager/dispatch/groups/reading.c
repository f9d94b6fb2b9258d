// SPDX-License-Identifier: Apache-2.0
// Reads the groups, for the other layers, the API and the metrics.
#include "alertmanager/dispatch/groups/groups.h"

bool dispatcher_is_loaded(const struct dispatcher *d)
{
    return alerts_walk_is_done(&d->loading);
}

bool dispatcher_is_running(const struct dispatcher *d)
{
    return d->state >= DISPATCHER_RUNNING;
}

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

// ---- one group ---------------------------------------------------------------------------------

struct group *group_from_notify(struct notify_group *n)
{
    return container_of(n, struct group, notify);
}

const struct route *group_route(const struct group *g)
{
    return g->route;
}

const struct notify_group *group_notify(const struct group *g)
{
    return &g->notify;
}

mono_ns group_next_tick(const struct group *g)
{
    return MIN(next_regular_tick(g), g->schedule.due[TICK_UNMUTE_LIMIT]);
}

bool group_is_planning(const struct group *g)
{
    const struct group_flush *last = last_flush(g);
    return last && last->kind != FLUSH_RECORD && pipeline_flush_is_muting(last->flush);
}

struct alert_mark *group_alert_mark(struct group *g, const struct labels *labels)
{
    // A flush asks for its alerts in order, so the entry after the last one usually saves a lookup.
    struct group_entry *m = g->marked_next < g->entry_count ? g->entries[g->marked_next] : NULL;
    if (!m || m->alert->labels != labels)
        m = group_find_entry(g, labels);
    if (!m) { // the alert is rerouted, or has left the group
        g->marked_next = 0;
        return NULL;
    }
    g->marked_next = m->at + 1;
    return &m->mark;
}

void group_count_alerts(const struct group *g, time_ns now, size_t ret[ALERT_STATE_COUNT])
{
    memset(ret, 0, ALERT_STATE_COUNT * sizeof(*ret));
    for (size_t i = 0; i < g->entry_count; i++) {
        if (!alert_is_resolved(g->entries[i]->alert, now))
            ret[alert_mark_state(&g->entries[i]->mark)]++;
    }
}

size_t group_alert_count(const struct group *g)
{
    return g->entry_count;
}

struct group_alert group_alert_at(struct group *g, size_t i)
{
    assert(i < g->entry_count);
    group_sort(g);
    return (struct group_alert){g->entries[i]->alert, g->entries[i]->mark};
}
