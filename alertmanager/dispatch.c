// SPDX-License-Identifier: Apache-2.0
// Which alert goes to which groups; starting, loading, and whose turn it is to flush.
#include "alertmanager/dispatch.h"

#include "alertmanager/dispatch_internal.h"
#include "base/core/alloc.h"
#include "base/core/hash.h"

#define FORGET_SLICE 1024 // alerts that a replaced dispatcher gives back per loop turn
#define TIMED_ONE_IN 61   // looking at the clock costs more than a heartbeat; prime, unlike batches

// ---- placements --------------------------------------------------------------------------------

struct member *placement_find(const struct dispatcher *d, const struct labels *labels)
{
    return labels_map_find(&d->placements, labels);
}

static struct member *placement_new(struct dispatcher *d, struct labels *labels)
{
    d->scratch.count = 0;
    route_match(d->opt.config->route, labels, &d->scratch);
    size_t count = d->scratch.count;
    struct member *members = slab_alloc(&d->opt.labels->symbols.slab, count * sizeof(*members));
    for (size_t i = 0; i < count; i++)
        members[i] = (struct member){.route = d->scratch.items[i], .is_last = i + 1 == count};
    labels_map_set(&d->placements, labels, members);
    return members;
}

void placement_free_if_unused(struct dispatcher *d, struct labels *labels)
{
    struct member *members = placement_find(d, labels);
    size_t count = 0;
    for (struct member *m = members; m; m = member_next(m), count++) {
        if (m->alert)
            return;
    }
    labels_map_set(&d->placements, labels, NULL);
    slab_free(&d->opt.labels->symbols.slab, members, count * sizeof(*members));
}

// ---- alerts ------------------------------------------------------------------------------------

static void member_update(struct dispatcher *d, struct member *m, struct alert *a)
{
    if (m->alert) {
        group_renew(m->group, m, a);
    } else {
        struct labels *group_labels = route_group_labels(m->route, d->opt.labels, a->labels);
        struct group *g = group_get(d, m->route, group_labels, a);
        if (!g)
            return;
        group_join(g, m, a);
    }
    if (d->opt.on_grouped)
        d->opt.on_grouped(d->opt.owner, &m->group->notify, a);
}

static void on_alert(void *owner, struct alert *a, bool is_created)
{
    (void)is_created;
    struct dispatcher *d = owner;
    struct dispatch_stats *stats = d->opt.stats;
    unsigned stands_for = ++stats->alerts <= TIMED_ONE_IN ? 1 : TIMED_ONE_IN;
    bool is_timed = stands_for == 1 || stats->alerts % TIMED_ONE_IN == 0;
    mono_ns begin = is_timed ? env_mono(d->opt.env) : 0;
    struct member *known = placement_find(d, a->labels);
    for (struct member *m = known ? known : placement_new(d, a->labels); m; m = member_next(m))
        member_update(d, m, a);
    if (!known)
        placement_free_if_unused(d, a->labels);
    if (is_timed)
        stats->alert_seconds += stands_for * dur_to_seconds(env_mono(d->opt.env) - begin);
}

// ---- starting ----------------------------------------------------------------------------------

bool dispatcher_is_loaded(const struct dispatcher *d)
{
    return alerts_walk_is_done(&d->loading);
}

bool dispatcher_is_running(const struct dispatcher *d)
{
    return d->has_started && dispatcher_is_loaded(d);
}

static void run_kept_ticks(struct dispatcher *d)
{
    map_each (struct group, g, &d->groups)
        group_run_tick(g);
}

static void on_start(void *owner)
{
    struct dispatcher *d = owner;
    d->has_started = true;
    run_kept_ticks(d);
}

// At most so many flushes begin per loop turn; the others wait in line.
static void on_flush_turn(void *owner)
{
    struct dispatcher *d = owner;
    struct list *node = NULL;
    for (int i = 0; i < DISPATCH_FLUSHES_PER_TURN && (node = list_take_first(&d->ready)); i++)
        group_flush(list_item(node, struct group, ready_node));
    if (!list_is_empty(&d->ready))
        env_timer_after(d->opt.env, &d->flush_timer, 0);
}

// ---- loading -----------------------------------------------------------------------------------

static void load(void *owner, struct alert *a)
{
    if (!placement_find(owner, a->labels)) // else it has come again meanwhile
        on_alert(owner, a, false);
}

static void on_load_end(void *owner)
{
    struct dispatcher *d = owner;
    run_kept_ticks(d);
    if (!list_is_empty(&d->waiters) && !timer_is_set(&d->wait_timer))
        env_timer_after(d->opt.env, &d->wait_timer, 0);
}

static void on_wait_turn(void *owner)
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
    if (dispatcher_is_loaded(d) && !timer_is_set(&d->wait_timer))
        env_timer_after(d->opt.env, &d->wait_timer, 0);
}

void dispatcher_move_waiters(struct dispatcher *from, struct dispatcher *to)
{
    struct list *node = NULL;
    while ((node = list_take_first(&from->waiters)) != NULL)
        dispatcher_wait_loaded(to, list_item(node, struct dispatch_waiter, node));
}

// ---- life --------------------------------------------------------------------------------------

struct dispatcher *dispatcher_new(const struct dispatcher_options *opt)
{
    struct dispatcher *d = mem_new(struct dispatcher);
    d->opt = *opt;
    d->seed = env_random(opt->env);
    config_ref(opt->config);
    list_init(&d->ready);
    list_init(&d->waiters);
    timer_init(&d->start_timer, on_start, d);
    timer_init(&d->flush_timer, on_flush_turn, d);
    timer_init(&d->wait_timer, on_wait_turn, d);

    d->has_started = opt->start_at <= env_mono(opt->env);
    if (!d->has_started)
        env_timer_set(opt->env, &d->start_timer, opt->start_at);
    d->loading = (struct alerts_walk){.visit = load, .on_end = on_load_end, .owner = d};
    alerts_walk_begin(&d->loading, opt->env, opt->alerts);
    d->subscriber =
        (struct alerts_subscriber){.name = "dispatcher", .on_alert = on_alert, .owner = d};
    alerts_subscribe(opt->alerts, &d->subscriber);
    return d;
}

static void tell_if_held(struct dispatcher *d)
{
    if (d->is_held && d->flushes_open == 0 && !timer_is_set(&d->forget_timer))
        env_timer_after(d->opt.env, &d->held_timer, 0);
}

void dispatcher_flush_ended(struct dispatcher *d)
{
    d->flushes_open--;
    tell_if_held(d);
}

void dispatcher_hold(struct dispatcher *d, void (*on_held)(void *owner), void *owner)
{
    assert(!d->is_held);
    timer_init(&d->held_timer, on_held, owner);
    env_timer_cancel(d->opt.env, &d->flush_timer);
    map_each (struct group, g, &d->groups)
        group_hold(g);
    d->is_held = true;
    tell_if_held(d);
}

static void stop_listening(struct dispatcher *d)
{
    while (list_take_first(&d->waiters))
        continue;
    alerts_unsubscribe(d->opt.alerts, &d->subscriber);
    env_timer_cancel(d->opt.env, &d->start_timer);
    env_timer_cancel(d->opt.env, &d->wait_timer);
    alerts_walk_cancel(&d->loading);
}

// No group is made any more, so the cursor holds. False: the slice is over. NULL: it never is.
static bool empty_groups(struct dispatcher *d, struct slice *slice)
{
    struct group *g;
    for (size_t next = d->forgotten; (g = map_next(&d->groups, &next)) != NULL;
         d->forgotten = next) {
        while (g->member_count > 0) {
            if (slice && !slice_goes_on(slice))
                return false;
            group_leave(g, g->members[g->member_count - 1]);
        }
        group_forget_ends(g);
        if (group_is_over(g))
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
    tell_if_held(d);
}

void dispatcher_forget_alerts(struct dispatcher *d)
{
    stop_listening(d);
    d->is_replaced = true;
    env_timer_cancel(d->opt.env, &d->held_timer);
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
    env_timer_cancel(d->opt.env, &d->flush_timer);
    env_timer_cancel(d->opt.env, &d->held_timer);
    map_done(&d->groups);
    map_done(&d->keys);
    assert(d->placements.count == 0);
    labels_map_done(&d->placements);
    route_list_done(&d->scratch);
    config_unref(d->opt.config);
    mem_free(d);
}

// ---- what the log says -------------------------------------------------------------------------

static bool has_group_key(const void *item, const void *key)
{
    return str_eq(((const struct group *)item)->notify.group_key, *(const str *)key);
}

// Of two groups with one key (routes with the same matchers) only the older one is kept in phase.
struct group *dispatcher_find(const struct dispatcher *d, str group_key)
{
    return map_find(&d->keys, hash_seeded(d->seed, group_key), has_group_key, &group_key);
}

void dispatcher_message_logged(struct dispatcher *d, str group_key)
{
    struct group *g = dispatcher_find(d, group_key);
    if (g)
        group_message_logged(g);
}

const struct labels *dispatcher_group_labels(const struct dispatcher *d, str group_key)
{
    const struct group *g = dispatcher_find(d, group_key);
    return g ? g->notify.group_labels : NULL;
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

static void count_alert(struct member *placement, time_ns now, size_t ret[ALERT_STATE_COUNT])
{
    enum alert_state highest = ALERT_UNPROCESSED;
    bool is_firing = false;
    for (struct member *m = placement; m; m = member_next(m)) {
        if (!m->alert || alert_is_resolved(m->alert, now))
            continue;
        is_firing = true;
        highest = MAX(highest, alert_mark_state(&m->mark));
    }
    if (is_firing)
        ret[highest]++;
}

// In rows, so that memory is fetched ahead: placements and alerts are all over the place.
bool dispatcher_count_alerts(const struct dispatcher *d, struct slice *slice, struct alert_count *c)
{
    struct member *row[32];
    time_ns now = env_now(d->opt.env);
    if (c->of != d)
        *c = (struct alert_count){.of = d};
    while (!slice || slice_goes_on(slice)) {
        size_t count = 0;
        while (count < ARRAY_LEN(row) &&
               (row[count] = labels_map_next(&d->placements, &c->next)) != NULL)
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
