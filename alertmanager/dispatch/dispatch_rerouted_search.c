// SPDX-License-Identifier: Apache-2.0
// Searches the ledger for rerouted incidents (see dispatch_rerouted.h), and finds their alerts and
// the groups that take them over.
#include "alertmanager/dispatch/dispatch_rerouted.h"
#include "base/core/alloc.h"
#include "base/core/invariant.h"
#include "notify/delivery/delivery.h"
#include "notify/ledger/ledger_log.h"

#define SEARCH_SLICE   1024           // the most ledger records visited in one loop iteration
#define SEARCH_SPACING DUR_SECONDS(1) // the minimum pause between two searches
// The pause between two searches is also at least this many times the last search's duration.
#define SEARCH_SHARE 20

// ---- finding a record's route and integration ---------------------------------------------------

const struct integration *integration_in(const struct config_receiver *receiver,
                                         const struct ledger_record *r)
{
    for (size_t i = 0; receiver && i < receiver->integration_count; i++) {
        if (ledger_identity(receiver->integrations[i]->destination) ==
            ledger_identity(r->destination))
            return receiver->integrations[i];
    }
    return NULL;
}

static const struct integration *find_integration(const struct config *c,
                                                  const struct ledger_record *r)
{
    return integration_in(config_find_receiver(c, r->key.receiver), r);
}

static bool has_key_of(const struct route *route, const struct ledger_record *r)
{
    return str_starts(r->key.group_key, route->key) &&
           str_starts(str_skip(r->key.group_key, route->key.n), S(":{"));
}

static bool shares_incident(const void *item, const void *record)
{
    const struct route *route = item;
    return has_key_of(route, record) && integration_in(route->receiver, record);
}

static bool is_home(const void *item, const void *record)
{
    const struct route *route = item;
    const struct ledger_record *r = record;
    return str_eq(route->receiver->name, r->key.receiver) && shares_incident(route, r);
}

static void index_route(void *owner, const struct route *route)
{
    struct dispatcher *d = owner;
    map_insert(&d->rerouted.routes, hash_seeded(d->seed, route->key), (void *)route);
}

// Returns a route with the record's group key for which `fits` is true, or NULL. A group key is
// "<route key>:{<labels>}". Both parts may contain ":{", so each occurrence is tried.
static const struct route *find_route(struct dispatcher *d, const struct ledger_record *r,
                                      typeof(is_home) *fits)
{
    const struct route *route = NULL;
    str key = r->key.group_key;
    if (d->rerouted.routes.count == 0)
        route_walk(d->opt.config->route, index_route, d);
    for (size_t i = 0; !route && i < key.n; i++) {
        if (str_starts(str_skip(key, i), S(":{")))
            route =
                map_find(&d->rerouted.routes, hash_seeded(d->seed, str_slice(key, 0, i)), fits, r);
    }
    return route;
}

static const struct route *find_home(struct dispatcher *d, const struct ledger_record *r)
{
    return find_route(d, r, is_home);
}

static bool is_other_same_key_route(const void *item, const void *route)
{
    return item != route && route_has_same_key(item, route);
}

// Returns the route for a rerouted incident's own group. The time intervals of `home` do not hold
// if it has a twin, or if the alert now has another group at that receiver (see rerouted_apply).
static const struct route *timing_route(const struct dispatcher *d, const struct route *home,
                                        const struct group *present)
{
    const struct route *root = d->opt.config->route;
    const struct route *route = home;
    if (!home)
        route = present && present->route->primary ? present->route : root;
    bool has_intervals = route->active_names.count + route->mute_names.count > 0;
    bool has_same_key_route = map_find(&d->rerouted.routes, hash_seeded(d->seed, route->key),
                                       is_other_same_key_route, route);
    return has_same_key_route || (has_intervals && present && present->route != route) ? root
                                                                                       : route;
}

// ---- matching ----------------------------------------------------------------------------------

// Returns the integration that now has the record's type and index in the receiver, or NULL. It is
// NULL too if the group already has a record for that integration's destination.
static const struct integration *find_replacement(const struct config *c,
                                                  const struct ledger_record *r)
{
    const struct config_receiver *receiver = config_find_receiver(c, r->key.receiver);
    for (size_t i = 0; receiver && i < receiver->integration_count; i++) {
        const struct integration *in = receiver->integrations[i];
        if (in->idx != r->key.idx || !str_eq(in->ops->name, r->key.integration))
            continue;
        const struct ledger_record *known = ledger_find(r->ledger, &r->key, in->destination);
        return !known || known->key.idx == LEDGER_IDX_NONE ? in : NULL;
    }
    return NULL;
}

// Returns the integration's record under the group key of `r`.
static struct ledger_record *open_beside(const struct ledger_record *r,
                                         const struct integration *in)
{
    struct ledger_record *other = ledger_open(r->ledger, r->key.group_key, in);
    ledger_sync(other, NULL);
    return other;
}

// Returns one of the alert's groups that has this integration, or NULL.
static const struct group *find_group_with(const struct dispatcher *d, const struct alert *a,
                                           const struct integration *in)
{
    each_group_entry (m, in ? alert_entries_find(d, a->labels) : NULL) {
        if (str_eq(m->group->notify.receiver, in->receiver))
            return m->group;
    }
    return NULL;
}

// An integration that had another position in the alert's present group has only moved.
static bool has_moved(const struct dispatcher *d, const struct alert *a,
                      const struct integration *in)
{
    const struct group *g = find_group_with(d, a, in);
    if (!g)
        return false;
    struct notify_log_key key = notify_log_key_of(&g->notify, in);
    const struct ledger_record *r = ledger_find(d->opt.ledger, &key, in->destination);
    return r && r->key.idx != in->idx && r->key.idx != LEDGER_IDX_NONE;
}

static void pass_to_replacement(struct dispatcher *d, struct ledger_record *r,
                                const struct alert *a)
{
    const struct integration *in = find_replacement(d->opt.config, r);
    // Clear the record's index, so that an integration that is later added at this index does not
    // take the record over too.
    r->key.idx = LEDGER_IDX_NONE;
    ledger_changed(r);
    if (!in || has_moved(d, a, in))
        return;
    ledger_inherit(open_beside(r, in), r);
    rerouted_search_soon(d);
}

static struct rerouted_incident *rerouted_get(struct dispatcher *d, struct ledger_record *r,
                                              const struct alert *a)
{
    struct labels *labels = group_key_labels(r->key.group_key, d->opt.labels, a->labels);
    uint64_t hash = rerouted_hash(labels, r->destination);
    struct rerouted_incident *o = map_find(&d->rerouted.all, hash, has_record, r);
    if (o) {
        labels_unref(labels);
        return o;
    }
    o = mem_new(struct rerouted_incident);
    o->record = r;
    o->integration = find_integration(d->opt.config, r);
    o->home = find_home(d, r);
    const struct route *route = timing_route(d, o->home, find_group_with(d, a, o->integration));
    o->group = group_create(d, route, labels, r->key.group_key);
    o->group->notify.is_escalation |= r->is_escalation;
    o->group->notify.is_escalation_or_fallback |= r->is_escalation;
    o->group->rerouted = o;
    o->group->notify.receiver = r->key.receiver;
    o->group->notify.integrations = &o->integration;
    o->group->notify.integration_count = o->integration != NULL;
    group_reserve_recount(o->group);
    r->refs++;
    map_insert(&d->rerouted.all, hash, o);
    map_insert(&d->rerouted.by_record, hash_mix((uintptr_t)r, 0), o);
    if (o->integration)
        ledger_open(d->opt.ledger, r->key.group_key, o->integration);
    ledger_sync(r, NULL);
    if (o->group->route != o->home && r->group_interval > 0)
        o->group->notify.group_interval = r->group_interval;
    schedule_rerouted(o->group, r);
    return o;
}

static bool is_continued_sibling(const void *item, const void *incident)
{
    const struct rerouted_incident *other = item, *o = incident;
    return other != o && other->heir &&
           str_eq(other->record->key.group_key, o->record->key.group_key);
}

// Returns whether another group notifies the destination under the incident's key. If two did, the
// "resolved" of one would close the other's incident, as after a receiver is split.
static bool is_key_in_use(struct dispatcher *d, const struct rerouted_incident *o)
{
    uint64_t hash = rerouted_hash(o->group->notify.group_labels, o->record->destination);
    return find_route(d, o->record, shares_incident) ||
           map_find(&d->rerouted.all, hash, is_continued_sibling, o);
}

// Returns whether the group may take over the ledger record of a removed route.
static bool may_inherit(const struct group *g, const struct rerouted_incident *o)
{
    return o->integration && o->integration == integration_in(g->route->receiver, o->record) &&
           g->notify.group_labels == o->group->notify.group_labels &&
           !is_key_in_use(g->dispatcher, o);
}

// How well an integration of another receiver stands for a record's destination.
enum likeness { UNLIKE, LIKE_BUT_FOR_SECRETS, LIKE_BUT_FOR_WAIT, ALIKE };

// An escalation must not get an ordinary page before its wait is over. Another token on another
// route may be another team's, which gets an owed page, but no resolution of what it never got.
static enum likeness likeness_of(const struct route *route, const struct integration *in,
                                 const struct ledger_record *r, const struct ledger_episode *e)
{
    if (route->is_escalation && !r->is_escalation)
        return UNLIKE;
    if (ledger_identity(in->destination) == ledger_identity(r->destination))
        return route_is_escalation_or_fallback(route) == r->is_escalation ? ALIKE
                                                                          : LIKE_BUT_FOR_WAIT;
    bool may_be_rotated = has_key_of(route, r) || episode_is_owed_page(e);
    return may_be_rotated && ledger_differ_only_in_secrets(in->destination, r->destination)
               ? LIKE_BUT_FOR_SECRETS
               : UNLIKE;
}

// Returns the integration that has the record's destination among the alert's present receivers, or
// NULL. Other receivers do not count, since teams may share a URL or key. If the record's receiver
// is gone, it may have been renamed while its token was rotated.
static const struct integration *find_successor(const struct config *c,
                                                const struct ledger_record *r,
                                                const struct alert *a,
                                                const struct ledger_episode *e)
{
    defer(route_list_done) struct route_list routes = {0};
    route_match_with_fallbacks(c->route, a->labels, &routes);
    const struct integration *best = NULL;
    enum likeness to_beat =
        config_find_receiver(c, r->key.receiver) ? LIKE_BUT_FOR_SECRETS : UNLIKE;
    for (size_t i = 0; i < routes.count; i++) {
        const struct config_receiver *receiver = routes.items[i]->receiver;
        for (size_t k = 0; k < receiver->integration_count; k++) {
            enum likeness likeness = likeness_of(routes.items[i], receiver->integrations[k], r, e);
            if (likeness > to_beat) {
                to_beat = likeness;
                best = receiver->integrations[k];
            }
        }
    }
    return best;
}

// Passes on what is owed to a destination that has left its receiver: to the integration that
// replaces it there, and to the alert's successor. Returns the successor's record, or else `r`.
static struct ledger_record *pass_on(struct dispatcher *d, struct ledger_record *r,
                                     const struct alert *a, uint64_t hash)
{
    pass_to_replacement(d, r, a);
    const struct integration *in = find_successor(d->opt.config, r, a, ledger_episode(r, hash));
    if (!in)
        return r;
    struct ledger_record *successor = open_beside(r, in);
    ledger_pass_episode(successor, r, hash);
    delivery_minimal_inherit(successor, r);
    return successor;
}

static void match(struct dispatcher *d, struct alert *a, struct ledger_record *r, uint64_t hash)
{
    if (!find_integration(d->opt.config, r))
        r = pass_on(d, r, a, hash);
    struct group_entry *alert_entries = alert_entries_find(d, a->labels);
    each_group_entry (m, alert_entries) {
        if (str_eq(m->group->notify.group_key, r->key.group_key) && is_home(m->group->route, r))
            return;
    }
    struct rerouted_incident *o = rerouted_get(d, r, a);
    rerouted_add_alert(o, a->labels);
    each_group_entry (m, alert_entries) {
        if (!may_inherit(m->group, o))
            continue;
        const struct ledger_episode *e = ledger_episode(r, hash);
        // A new peer may have flushed the group before it found this incident.
        struct ledger_record *own = group_own_record_beside(m->group, o);
        if (e->state == EPISODE_SENT && ledger_episode(own, hash)->state == EPISODE_OWED)
            ledger_cancel_sent(own, r);
        if (rerouted_yields_to(o, own))
            continue;
        if (!o->heir || m->group->route->index < o->heir->index)
            o->heir = m->group->route;
        if (route_has_same_key(o->heir, m->group->route))
            schedule_resume(m->group, m->alert, r, e);
    }
}

void rerouted_match(struct dispatcher *d, struct alert *a)
{
    struct map *unmatched = &d->rerouted.unmatched;
    if (unmatched->count == 0)
        return;
    uint64_t hash = labels_xxh64(a->labels);
    for (struct ledger_record *r; (r = map_remove(unmatched, hash, map_eq_any, NULL)); r->refs--) {
        if (episode_is_shown(ledger_episode(r, hash)) || (!find_home(d, r) && ledger_is_open(r)))
            match(d, a, r, hash);
    }
    if (unmatched->count == 0)
        map_done(unmatched);
}

bool rerouted_lacks(void *dispatcher, const struct alert *a)
{
    const struct map *unmatched = &((struct dispatcher *)dispatcher)->rerouted.unmatched;
    uint64_t hash = labels_xxh64(a->labels);
    const struct ledger_record *r = map_find(unmatched, hash, map_eq_any, NULL);
    return r && episode_is_open(ledger_episode(r, hash));
}

// ---- searching ---------------------------------------------------------------------------------

static void clear_unmatched(struct rerouted_incidents *all)
{
    map_each (struct ledger_record, r, &all->unmatched)
        r->refs--;
    map_done(&all->unmatched);
}

static void on_searched(void *owner)
{
    struct dispatcher *d = owner;
    struct rerouted_incidents *all = &d->rerouted;
    mono_ns now = env_mono(d->opt.env);
    all->next_at = now + MAX(SEARCH_SPACING, (now - all->started_at) * SEARCH_SHARE);
    if (all->is_wanted)
        env_timer_set(d->opt.env, &all->timer, all->next_at);
    dispatcher_matched(d);
}

static void on_alert(void *owner, struct alert *a)
{
    rerouted_match(owner, a);
}

// Moves the record to the new destination if a secret in the integration's URL was rotated. That is
// assumed if the integration at the same index has a URL that differs only in a secret, and the
// receiver no longer has the old URL. If it has both, they are taken to be different recipients.
// Returns the record that has r's episodes afterwards.
static struct ledger_record *follow_rotation(struct dispatcher *d, struct ledger_record *r)
{
    if (find_integration(d->opt.config, r))
        return r;
    const struct integration *in = find_replacement(d->opt.config, r);
    if (!in || !ledger_differ_only_in_secrets(in->destination, r->destination))
        return r;
    const struct ledger_record *known = ledger_find(r->ledger, &r->key, in->destination);
    if (known && !ledger_is_unsent(known))
        return r;
    struct ledger_record *moved = ledger_open(r->ledger, r->key.group_key, in);
    delivery_move_record(moved, r);
    return moved;
}

// Adds the record to `unmatched`, once for each alert that its destination may show as firing. If
// the record's route is gone, its resolved alerts are added too. Then all peers choose the same
// group to take the record over, whether they search before or after an alert resolves.
static void index_record(struct dispatcher *d, struct ledger_record *r)
{
    size_t shown = 0;
    for (size_t i = 0; i < r->count; i++)
        shown += episode_is_shown(&r->episodes[i]);
    bool needs_heir = shown > 0 && shown < r->count && !find_home(d, r);
    for (size_t i = 0; i < r->count; i++) {
        const struct ledger_episode *e = &r->episodes[i];
        if (episode_is_shown(e) || (needs_heir && e->state == EPISODE_CLOSED)) {
            map_insert(&d->rerouted.unmatched, e->hash, r);
            r->refs++;
        }
    }
}

// Returns false if the time slice ends before all records are indexed.
static bool index_episodes(struct dispatcher *d)
{
    if (d->opt.is_safe_mode)
        return true; // safe mode does not look for rerouted incidents
    for (struct slice slice = slice_begin(d->opt.env, SEARCH_SLICE); slice_has_time(&slice);) {
        struct ledger_record *r = map_walk_next(&d->opt.ledger->records, &d->rerouted.records);
        if (!r)
            return true;
        index_record(d, follow_rotation(d, r));
    }
    return false;
}

void rerouted_search(struct dispatcher *d)
{
    struct rerouted_incidents *all = &d->rerouted;
    if (!all->records.map) {
        clear_unmatched(all);
        all->started_at = env_mono(d->opt.env);
        all->is_wanted = false;
    }
    if (!index_episodes(d)) {
        env_timer_after(d->opt.env, &all->timer, 0);
        return;
    }
    if (all->unmatched.count > 0)
        alerts_walk_begin(&all->alerts, d->opt.env, d->opt.alerts);
    if (alerts_walk_is_done(&all->alerts))
        on_searched(d);
}

static void on_timer(void *owner)
{
    rerouted_search(owner);
}

void rerouted_search_soon(struct dispatcher *d)
{
    struct rerouted_incidents *all = &d->rerouted;
    if (d->state == DISPATCHER_LOADING || d->state == DISPATCHER_DRAINING)
        return;
    all->is_wanted = true;
    if (!timer_is_set(&all->timer) && alerts_walk_is_done(&all->alerts))
        env_timer_set(d->opt.env, &all->timer, MAX(all->next_at, env_mono(d->opt.env)));
}

void dispatcher_follow_drained(struct dispatcher *d, const struct dispatcher *drained)
{
    if (drained->has_late_outcome)
        rerouted_search_soon(d);
}

// Peers report notifications under unknown group keys while new routes are being rolled out, and
// after this process has started with an empty disk. Such a record starts a search for its alerts.
struct group *rerouted_record_changed(struct dispatcher *d, const struct ledger_record *r)
{
    const struct rerouted_incident *o =
        map_find(&d->rerouted.by_record, hash_mix((uintptr_t)r, 0), has_record, r);
    struct group *host = o ? rerouted_find_host(o) : NULL;
    if (!host && ledger_is_open(r))
        rerouted_search_soon(d);
    return host;
}

void rerouted_group_flushed(struct group *g, time_ns began_at)
{
    if (!g->has_merged_entry)
        return;
    g->has_merged_entry = false;
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;) {
        for (size_t k = 0; k < r->count; k++) {
            const struct ledger_episode *e = &r->episodes[k];
            if (!episode_is_open(e))
                continue;
            if (e->seen_s < ledger_seconds(began_at))
                rerouted_search_soon(g->dispatcher);
            else if (e->at >= began_at - DUR_SECONDS(1)) // too recent; check at next flush
                g->has_merged_entry = true;
        }
    }
}

void rerouted_init(struct dispatcher *d)
{
    timer_init(&d->rerouted.timer, on_timer, d);
    d->rerouted.alerts = (struct alerts_walk){.visit = on_alert, .on_end = on_searched, .owner = d};
}

void rerouted_stop(struct dispatcher *d)
{
    env_timer_cancel(d->opt.env, &d->rerouted.timer);
    map_walk_end(&d->rerouted.records);
    alerts_walk_cancel(&d->rerouted.alerts);
    clear_unmatched(&d->rerouted);
}

void rerouted_done(struct dispatcher *d)
{
    invariant(d->rerouted.all.count == 0);
    map_done(&d->rerouted.all);
    map_done(&d->rerouted.by_record);
    map_done(&d->rerouted.by_alert);
    map_done(&d->rerouted.routes);
}
