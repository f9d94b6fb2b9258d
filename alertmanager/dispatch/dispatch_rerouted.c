// SPDX-License-Identifier: Apache-2.0
// Decides which group flushes a rerouted incident (see dispatch_rerouted.h), and with which alerts.
#include "alertmanager/dispatch/dispatch_rerouted.h"

#include "alertmanager/dispatch/muting.h"
#include "base/core/alloc.h"
#include "notify/delivery/delivery.h"

static bool is_same(const void *item, const void *other)
{
    return item == other;
}

// ---- which group flushes a rerouted incident ---------------------------------------------------

struct inheritance {
    const struct group *heir;
    struct rerouted_incident **best;
};

static time_ns latest_start(const struct ledger_record *r)
{
    time_ns latest = TIME_MIN;
    for (size_t i = 0; i < r->count; i++)
        latest = MAX(latest, r->episodes[i].starts_at);
    return latest;
}

// The incident that last got a new alert is continued. All peers choose alike.
static bool is_preferred(const struct ledger_record *a, const struct ledger_record *b)
{
    time_ns start = latest_start(a), other = latest_start(b);
    return start != other ? start > other : str_cmp(a->key.group_key, b->key.group_key) < 0;
}

static bool consider(const void *item, const void *inheritance)
{
    struct rerouted_incident *o = (struct rerouted_incident *)item;
    const struct inheritance *in = inheritance;
    if (o->heir && route_has_same_key(o->heir, in->heir->route) && ledger_is_open(o->record) &&
        (!*in->best || is_preferred(o->record, (*in->best)->record)))
        *in->best = o;
    return false;
}

bool rerouted_yields_to(const struct rerouted_incident *o, const struct ledger_record *own)
{
    return own && (ledger_is_open(own) || own->last.version > o->record->last.version);
}

// Returns the rerouted incident whose ledger record the group flushes for a destination, or NULL.
// `own` is the record under the group's own key, and may be NULL.
static struct rerouted_incident *rerouted_of(const struct group *g, uint64_t destination,
                                             const struct ledger_record *own)
{
    const struct map *all = &g->dispatcher->rerouted.all;
    if (g->rerouted || all->count == 0)
        return g->rerouted;
    uint64_t hash = rerouted_hash(g->notify.group_labels, destination);
    struct rerouted_incident *inherited = NULL;
    map_find(all, hash, consider, &(struct inheritance){g, &inherited});
    if (inherited && !rerouted_yields_to(inherited, own))
        return inherited;
    return ledger_is_open(own) ? map_find(all, hash, has_record, own) : NULL;
}

static struct rerouted_incident *rerouted_at(const struct group *g, size_t i)
{
    if (g->dispatcher->rerouted.all.count == 0)
        return NULL;
    return rerouted_of(g, g->notify.integrations[i]->destination, group_own_record(g, i));
}

struct ledger_record *group_record(const struct group *g, size_t i)
{
    const struct rerouted_incident *o = rerouted_at(g, i);
    return o ? o->record : group_own_record(g, i);
}

struct ledger_record *group_own_record_beside(const struct group *g,
                                              const struct rerouted_incident *o)
{
    struct notify_log_key key = notify_log_key_of(&g->notify, o->integration);
    return ledger_find(o->record->ledger, &key, o->record->destination);
}

struct group *rerouted_find_host(const struct rerouted_incident *o)
{
    const struct dispatcher *d = o->group->dispatcher;
    struct group *g = o->heir ? dispatcher_find(d, o->heir, o->group->notify.group_labels)
                              : dispatcher_find_by_key(d, &o->record->key);
    for (size_t i = 0; g && i < g->notify.integration_count; i++) {
        if (rerouted_at(g, i) == o)
            return g;
    }
    return NULL;
}

// ---- a rerouted incident's alerts --------------------------------------------------------------

void rerouted_add_alert(struct rerouted_incident *o, struct labels *labels)
{
    if (map_find(&o->alerts, labels_hash(labels), is_same, labels))
        return;
    map_insert(&o->alerts, labels_hash(labels), labels_ref(labels));
    map_insert(&o->group->dispatcher->rerouted.by_alert, labels_hash(labels), o);
}

static void remove_alert(struct rerouted_incident *o, struct labels *labels)
{
    map_remove_item(&o->alerts, labels_hash(labels), labels);
    map_remove_item(&o->group->dispatcher->rerouted.by_alert, labels_hash(labels), o);
    labels_unref(labels);
}

bool rerouted_need(const struct dispatcher *d, const struct labels *labels)
{
    return map_find(&d->rerouted.by_alert, labels_hash(labels), map_eq_any, NULL) != NULL;
}

struct sent_search {
    const struct ledger_record *record;
    const struct ledger_episode *episode;
};

static bool has_sent(const void *item, const void *search)
{
    const struct sent_search *s = search;
    const struct rerouted_incident *o = item;
    const struct ledger_episode *e = ledger_episode(o->record, s->episode->hash);
    return o->record != s->record && !o->home &&
           str_eq(o->record->key.receiver, s->record->key.receiver) &&
           episode_has_delivered(e, s->episode) && e->at > s->episode->at;
}

bool rerouted_has_sent(const struct group *g, const struct ledger_record *r,
                       const struct ledger_episode *e)
{
    return map_find(&g->dispatcher->rerouted.all,
                    rerouted_hash(g->notify.group_labels, r->destination), has_sent,
                    &(struct sent_search){r, e}) != NULL;
}

static bool is_logged_as_shown(const struct ledger_episode *e)
{
    enum episode_state logged = episode_logged_state(e);
    return logged != EPISODE_NONE && logged != EPISODE_CLOSED;
}

// Returns whether the destination knows no open incident under the record's key.
static bool is_unopened(const struct ledger_record *r)
{
    return !ledger_any_episode(r, is_logged_as_shown) && !r->is_firing && !delivery_has_request(r);
}

static bool has_all_owed_pages(const struct group *g, const struct rerouted_incident *o)
{
    map_each (struct labels, labels, &o->alerts) {
        if (episode_owes_firing(ledger_episode(o->record, labels_xxh64(labels))) &&
            !group_find_entry(g, labels))
            return false;
    }
    return true;
}

// Implements notify_group.choose_record: returns the ledger record that a flush uses, which is
// `own` unless the group has taken over a record with an old group key. In that case all of the
// group's alerts are added to the rerouted incident. They can then still be resolved under the old
// key if a peer later starts to notify under the new one.
struct ledger_record *group_choose_record(struct notify_group *n, struct ledger_record *own)
{
    struct group *g = group_from_notify(n);
    struct rerouted_incident *o = rerouted_of(g, own->destination, own);
    if (!o)
        return own;
    if (g->rerouted)
        return o->record;
    // Stop the flushes of the incident's own group, whose notifications would lack the alerts of
    // `g`.
    group_drain(o->group);
    if (o->record == own)
        return own;
    // A peer that is unreachable may have delivered what this one keeps retrying.
    bool is_in_doubt = !list_is_empty(&o->record->deliveries) &&
                       alerts_reach(g->dispatcher->opt.alerts) == REACH_SOME;
    if (!is_in_doubt && is_unopened(o->record) && !own->sender && has_all_owed_pages(g, o)) {
        delivery_move_record(own, o->record);
        rerouted_search_soon(g->dispatcher);
        return own;
    }
    for (size_t i = 0; i < g->entry_count; i++)
        rerouted_add_alert(o, g->entries[i]->alert->labels);
    return o->record;
}

// Returns whether the group's notification includes an alert that is now routed elsewhere. A
// regular group leaves such an alert out while it keeps firing. Otherwise the group's notification
// could not become "resolved" when all of its own alerts have resolved.
static bool is_listed(const struct group *g, const struct rerouted_alert *item)
{
    const struct ledger_episode *e = ledger_episode(item->record, item->hash);
    if (g->rerouted || !episode_awaits_resolution(e))
        return episode_is_open(e);
    return alerts_is_over(g->dispatcher->opt.alerts, item->alert, env_now(g->dispatcher->opt.env));
}

size_t group_put_rerouted_alerts(const struct group *g, struct buf *out)
{
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct rerouted_incident *o = rerouted_at(g, i);
        const struct labels *labels;
        for (size_t at = 0; o && (labels = map_next(&o->alerts, &at)) != NULL;) {
            if (group_find_entry(g, labels))
                continue;
            struct rerouted_alert item = {alerts_find(g->dispatcher->opt.alerts, labels),
                                          labels_xxh64(labels), o->record};
            if (item.alert && is_listed(g, &item))
                buf_put(out, str_from(&item, sizeof(item)));
        }
    }
    return out->n / sizeof(struct rerouted_alert);
}

void rerouted_apply(const struct group *g, struct notify_alert *a, time_ns now)
{
    defer(route_list_done) struct route_list routes = {0};
    route_match_with_fallbacks(g->dispatcher->opt.config->route, a->labels, &routes);
    size_t integration_count = 0, own_count = 0, muted_count = 0;
    for (size_t i = 0; i < routes.count; i++) {
        const struct route *route = routes.items[i];
        integration_count += route->receiver->integration_count;
        if (str_eq(route->receiver->name, g->notify.receiver)) {
            own_count++;
            muted_count += muting_is_on(route, group_env(g), now);
        }
    }
    a->is_withdrawn = integration_count == 0;
    if (own_count > 0 && muted_count == own_count)
        a->mute = MUTE_BY_ROUTE;
}

size_t group_count_sent_elsewhere(const struct notify_group *n, const struct ledger_record *r)
{
    const struct group *g = container_of(n, const struct group, notify);
    const struct rerouted_incident *o =
        map_find(&g->dispatcher->rerouted.by_record, hash_mix((uintptr_t)r, 0), has_record, r);
    const struct labels *labels;
    size_t count = 0;
    for (size_t at = 0; o && (labels = map_next(&o->alerts, &at)) != NULL;) {
        struct rerouted_alert item = {alerts_find(g->dispatcher->opt.alerts, labels),
                                      labels_xxh64(labels), r};
        count += item.alert && ledger_episode(r, item.hash)->state == EPISODE_SENT &&
                 !group_find_entry(g, labels) && !is_listed(g, &item);
    }
    return count;
}

// Removes the alerts that the incident no longer needs. If its destination was removed from the
// configuration, resolved alerts are marked as ended without a notification. An edit may bring the
// destination back, and an alert that fires again must not count as already notified then.
static void drop_finished(struct rerouted_incident *o)
{
    const struct dispatcher_options *opt = &o->group->dispatcher->opt;
    struct ledger_edit edit = {.record = o->record};
    map_each (struct labels, labels, &o->alerts) {
        const struct alert *a = alerts_find(opt->alerts, labels);
        struct ledger_episode *e = ledger_edit(&edit, labels_xxh64(labels));
        if (a && !o->integration && e->state == EPISODE_SENT &&
            alerts_is_over(opt->alerts, a, env_now(opt->env))) {
            episode_suppress(e);
            ledger_changed(o->record);
        }
        if (!a || (o->integration ? !episode_is_shown(e) : e->state != EPISODE_SENT))
            remove_alert(o, labels);
        else if (episode_is_open(e))
            episode_see(e, env_now(opt->env));
    }
    ledger_edit_end(&edit);
}

// Returns the ledger record of o's destination for the alert's group under this route, or NULL. The
// record outlasts the group.
static const struct ledger_record *record_under(const struct rerouted_incident *o,
                                                const struct route *route,
                                                const struct labels *labels)
{
    struct labels *group_labels =
        route_group_labels(route, o->group->dispatcher->opt.labels, labels);
    defer(buf_done) struct buf group_key = {0};
    buf_put_group_key(&group_key, route, group_labels);
    labels_unref(group_labels);
    struct notify_log_key key = o->record->key;
    key.group_key = buf_str(&group_key);
    return ledger_find(o->record->ledger, &key, o->record->destination);
}

static bool is_sent_under_new_key(const struct rerouted_incident *o, const struct labels *labels,
                                  const struct ledger_episode *owed)
{
    defer(route_list_done) struct route_list routes = {0};
    route_match_with_fallbacks(o->group->dispatcher->opt.config->route, labels, &routes);
    for (size_t i = 0; i < routes.count; i++) {
        const struct route *route = routes.items[i];
        if (str_eq(route->receiver->name, o->record->key.receiver) &&
            (route->is_escalation || !o->record->is_escalation) &&
            episode_cancels(ledger_episode(record_under(o, route, labels), owed->hash), owed))
            return true;
    }
    return false;
}

// A peer that was reloaded before its flush notifies the alerts only under their new group keys.
static void cancel_sent_under_new_key(struct rerouted_incident *o)
{
    struct ledger_edit edit = {.record = o->record};
    map_each (struct labels, labels, &o->alerts) {
        struct ledger_episode *e = ledger_edit(&edit, labels_xxh64(labels));
        if (episode_owes_firing(e) && is_sent_under_new_key(o, labels, e)) {
            episode_cancel_firing(e);
            ledger_changed(o->record);
        }
    }
    ledger_edit_end(&edit);
}

bool rerouted_tick(struct rerouted_incident *o)
{
    struct group *host = rerouted_find_host(o);
    bool is_continued = host && o->heir;
    if (!is_continued)
        cancel_sent_under_new_key(o);
    drop_finished(o);
    if (o->alerts.count > 0)
        return o->integration && (!host || !group_is_active(host));
    if (!is_continued && list_is_empty(&o->group->flushes))
        group_dissolve(o->group);
    return false;
}

void rerouted_free(struct rerouted_incident *o)
{
    if (!o)
        return;
    struct rerouted_incidents *all = &o->group->dispatcher->rerouted;
    map_each (struct labels, labels, &o->alerts)
        remove_alert(o, labels);
    map_done(&o->alerts);
    map_remove_item(&all->all, rerouted_hash(o->group->notify.group_labels, o->record->destination),
                    o);
    map_remove_item(&all->by_record, hash_mix((uintptr_t)o->record, 0), o);
    o->record->refs--;
    mem_free(o);
}
