// SPDX-License-Identifier: Apache-2.0
// Finds the ledger record that a group uses for a destination. That is usually the record under the
// group's own key. After an edit of the routes, it may be that of a rerouted incident.
#include "alertmanager/dispatch/groups/groups.h"

// ---- a group's own records ---------------------------------------------------------------------

struct ledger_record *group_own_record(const struct group *g, size_t i)
{
    const struct integration *in = g->notify.integrations[i];
    struct notify_log_key key = notify_log_key_of(&g->notify, in);
    return ledger_find(g->dispatcher->opt.ledger, &key, in->destination);
}

struct ledger_record *group_own_record_beside(const struct group *g,
                                              const struct rerouted_incident *o)
{
    struct notify_log_key key = notify_log_key_of(&g->notify, o->integration);
    return ledger_find(o->record->ledger, &key, o->record->destination);
}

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

// ---- records under former group keys -----------------------------------------------------------

static bool has_record(const void *item, const void *record)
{
    return ((const struct rerouted_incident *)item)->record == record;
}

struct rerouted_incident *rerouted_find(const struct dispatcher *d, const struct ledger_record *r)
{
    return map_find(&d->rerouted.by_record, hash_mix((uintptr_t)r, 0), has_record, r);
}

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

// If an edit merges two routes, their heir can continue only one incident. It continues the
// incident that last got a new alert. The group key breaks a tie, so that all peers choose alike.
static bool is_preferred(const struct ledger_record *a, const struct ledger_record *b)
{
    time_ns start = latest_start(a), other = latest_start(b);
    return start != other ? start > other : str_cmp(a->key.group_key, b->key.group_key) < 0;
}

// A callback for map_find. It returns false, so that every incident is visited.
static bool keep_if_best_inheritance(const void *item, const void *inheritance)
{
    struct rerouted_incident *o = (struct rerouted_incident *)item;
    const struct inheritance *in = inheritance;
    // Two routes with the same key and receiver, as for day and night, both continue the incident.
    bool is_heir = o->heir && route_has_same_key(o->heir, in->heir->route);
    if (!is_heir)
        return false;
    if (!ledger_is_open(o->record)) // the incident has closed, so the next page uses the new key
        return false;
    if (!*in->best || is_preferred(o->record, (*in->best)->record))
        *in->best = o;
    return false;
}

bool rerouted_yields_to(const struct rerouted_incident *o, const struct ledger_record *own)
{
    if (!own)
        return false;
    // The group has an incident under its own key too, for example from a peer that got the edit
    // first. If the group took over the former key, that incident would never close.
    if (ledger_is_open(own))
        return true;
    // The group's own incident has closed, but was notified later. The group keeps its own key.
    return own->last.version > o->record->last.version;
}

struct rerouted_incident *rerouted_of(const struct group *g, uint64_t destination,
                                      const struct ledger_record *own)
{
    const struct map *all = &g->dispatcher->rerouted.all;
    if (g->rerouted) // this is an incident's own group
        return g->rerouted;
    if (all->count == 0) // the usual case
        return NULL;

    uint64_t hash = rerouted_hash(g->notify.group_labels, destination);
    struct rerouted_incident *inherited = NULL;
    map_find(all, hash, keep_if_best_inheritance, &(struct inheritance){g, &inherited});
    if (inherited && !rerouted_yields_to(inherited, own)) // the group is an heir
        return inherited;

    // The group's own record is a rerouted incident if the edit has moved some of its alerts away.
    return ledger_is_open(own) ? map_find(all, hash, has_record, own) : NULL;
}

struct rerouted_incident *rerouted_at(const struct group *g, size_t i)
{
    if (g->dispatcher->rerouted.all.count == 0)
        return NULL;
    return rerouted_of(g, g->notify.integrations[i]->destination, group_own_record(g, i));
}

bool rerouted_has_alert(const struct dispatcher *d, const struct labels *labels)
{
    return map_find(&d->rerouted.by_alert, labels_hash(labels), map_eq_any, NULL) != NULL;
}

// ---- the records that a group uses -------------------------------------------------------------

struct ledger_record *group_record(const struct group *g, size_t i)
{
    const struct rerouted_incident *o = rerouted_at(g, i);
    return o ? o->record : group_own_record(g, i);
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
