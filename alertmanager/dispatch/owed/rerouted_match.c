// SPDX-License-Identifier: Apache-2.0
// Finds the incidents that an edit of the configuration has separated from their alerts.
//
// Tocsin does not compare the old and the new configuration, since an edit may come with a restart.
// It compares its ledger with the present routes instead, and loop/search.c runs these steps.
// owed.h explains rerouted incidents, which are called `o` below. The further words in this file:
//   shown        the destination may show the alert as firing, now or after an owed page
//   replacement  the integration that now has a removed integration's position
//   successor    an integration of another receiver, with the removed destination
#include "alertmanager/dispatch/owed/owed.h"
#include "notify/delivery/delivery.h"
#include "notify/ledger/ledger_log.h"

#define SEARCH_SLICE 1024 // the most ledger records visited in one loop iteration

// ---- finding a record's route and integration ---------------------------------------------------

const struct integration *record_integration(const struct config *c, const struct ledger_record *r)
{
    return integration_in(config_find_receiver(c, r->key.receiver), r);
}

// Returns whether the record's group key belongs to this route, whatever its group labels are.
static bool has_key_of(const struct route *route, const struct ledger_record *r)
{
    return str_starts(r->key.group_key, route->key) &&
           str_starts(str_skip(r->key.group_key, route->key.n), S(":{"));
}

// Returns whether the route notifies the record's destination under the record's key. The route's
// receiver may have another name.
static bool sends_under_key_of(const void *item, const void *record)
{
    const struct route *route = item;
    return has_key_of(route, record) && integration_in(route->receiver, record);
}

static bool is_home(const void *item, const void *record)
{
    const struct route *route = item;
    const struct ledger_record *r = record;
    return str_eq(route->receiver->name, r->key.receiver) && sends_under_key_of(route, r);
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
    if (d->rerouted.routes.count == 0) // the index is built at its first use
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

// Returns the route whose timers and time intervals apply to a rerouted incident's own group. That
// group has no entries, and flushes the record while no regular group does. `present` is the
// alert's present group at the record's receiver, or NULL. The root route has no time intervals.
static const struct route *timing_route(const struct dispatcher *d, const struct route *home,
                                        const struct group *present)
{
    const struct route *root = d->opt.config->route;
    const struct route *route = home;
    if (!home) {
        // An incident at a fallback receiver stays a fallback's incident, and keeps a fallback's
        // rules.
        bool is_at_fallback = present && present->route->primary;
        route = is_at_fallback ? present->route : root;
    }

    // A day route and a night route share the key. If the incident took the day route's intervals,
    // its "resolved" would be muted at night, although the night route is active.
    if (map_find(&d->rerouted.routes, hash_seeded(d->seed, route->key), is_other_same_key_route,
                 route))
        return root;

    // The alert now reaches the same receiver by another route. The intervals of that route apply
    // (rerouted_apply), and the intervals of the former route must not mute the alert as well.
    bool has_intervals = route->active_names.count + route->mute_names.count > 0;
    bool has_other_route = present && present->route != route;
    return has_intervals && has_other_route ? root : route;
}

// ---- matching ----------------------------------------------------------------------------------

// Returns the integration that now has the record's type and position in the receiver, as after an
// edit of a URL, or NULL.
static const struct integration *find_replacement(const struct config *c,
                                                  const struct ledger_record *r)
{
    const struct config_receiver *receiver = config_find_receiver(c, r->key.receiver);
    for (size_t i = 0; receiver && i < receiver->integration_count; i++) {
        const struct integration *in = receiver->integrations[i];
        if (in->idx != r->key.idx || !str_eq(in->ops->name, r->key.integration))
            continue;
        // If the first of two webhooks is removed, the second webhook moves up, but replaces
        // nothing. The sign is that it has a record already. A record without a position is only
        // left over from an earlier edit.
        const struct ledger_record *known = ledger_find(r->ledger, &r->key, in->destination);
        bool was_in_use = known && known->key.idx != LEDGER_IDX_NONE;
        return was_in_use ? NULL : in;
    }
    return NULL;
}

// Finds or adds the integration's record under the group key of `r`, and updates it from the
// notification log.
static struct ledger_record *open_record_beside(const struct ledger_record *r,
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

// Returns whether the integration had another position in the alert's present group. It has then
// only moved up in its receiver, and must not get what the removed integration was owed.
// find_replacement cannot see that if the integration's record is under another group key.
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

// A webhook's URL is wrong, so a page fails at 10:00. The URL is corrected at 10:05. The new URL
// gets that page even if the alert has resolved by then, and it gets the owed resolutions too.
bool rerouted_pass_to_replacement(struct dispatcher *d, struct ledger_record *r,
                                  const struct alert *a)
{
    const struct integration *in = find_replacement(d->opt.config, r);
    // Clear the record's index, so that an integration that is later added at this index does not
    // take the record over too.
    r->key.idx = LEDGER_IDX_NONE;
    ledger_changed(r);
    if (!in) // the destination was removed without a replacement
        return false;
    if (has_moved(d, a, in))
        return false;
    ledger_inherit(open_record_beside(r, in), r);
    return true;
}

struct rerouted_incident *rerouted_new(struct dispatcher *d, struct ledger_record *r,
                                       const struct alert *a)
{
    struct labels *labels = group_key_labels(r->key.group_key, d->opt.labels, a->labels);
    struct rerouted_incident *o = mem_new(struct rerouted_incident);
    o->record = r;
    o->integration = record_integration(d->opt.config, r);
    o->home = find_home(d, r);
    const struct route *route = timing_route(d, o->home, find_group_with(d, a, o->integration));
    o->group = group_new(d, route, labels, r->key.group_key);
    o->group->notify.is_escalation |= r->is_escalation;
    o->group->notify.is_escalation_or_fallback |= r->is_escalation;
    o->group->rerouted = o;
    o->group->notify.receiver = r->key.receiver;
    o->group->notify.integrations = &o->integration;
    o->group->notify.integration_count = o->integration != NULL;
    group_reserve_recount(o->group);
    r->refs++;
    map_insert(&d->rerouted.all, rerouted_hash(labels, r->destination), o);
    map_insert(&d->rerouted.by_record, hash_mix((uintptr_t)r, 0), o);
    if (o->integration) // update the record's position, under which the notification log has it
        ledger_open(d->opt.ledger, r->key.group_key, o->integration);
    ledger_sync(r, NULL);

    // A removed route had a group_interval of 5m, and the root route has 1h. "Resolved" must not
    // wait for an hour, so the group keeps the interval that the record has stored, if it has one.
    if (o->group->route != o->home && r->group_interval > 0)
        o->group->notify.group_interval = r->group_interval;
    return o;
}

// Returns whether an heir continues another receiver's record with the same key.
static bool is_continued_sibling(const void *item, const void *incident)
{
    const struct rerouted_incident *other = item, *o = incident;
    return other != o && other->heir &&
           str_eq(other->record->key.group_key, o->record->key.group_key);
}

// Returns whether another group notifies the destination under the incident's key. Suppose that an
// edit splits a receiver in two, and both parts keep its URL. If both continued the incident, the
// first part's "resolved" would close it while the second part's alerts still fire.
static bool is_key_in_use(struct dispatcher *d, const struct rerouted_incident *o)
{
    uint64_t hash = rerouted_hash(o->group->notify.group_labels, o->record->destination);
    return find_route(d, o->record, sends_under_key_of) ||
           map_find(&d->rerouted.all, hash, is_continued_sibling, o);
}

// Returns whether the group may become the heir of the incident.
static bool may_inherit(const struct group *g, const struct rerouted_incident *o)
{
    if (!o->integration) // the destination was removed
        return false;
    // The group notifies another receiver or destination, which needs a page of its own.
    if (o->integration != integration_in(g->route->receiver, o->record))
        return false;
    // After an edit of group_by, the group is a different set of alerts, and gets its own incident.
    if (g->notify.group_labels != o->group->notify.group_labels)
        return false;
    return !is_key_in_use(g->dispatcher, o);
}

// How well an integration of another receiver stands for a record's destination, from worst to
// best.
enum likeness {
    UNLIKE,
    LIKE_BUT_FOR_SECRETS, // the URL differs only in a token
    LIKE_BUT_FOR_WAIT,    // the same destination, but only one side is an escalation or a fallback
    ALIKE,
};

static enum likeness likeness_of(const struct route *route, const struct integration *in,
                                 const struct ledger_record *r, const struct ledger_episode *e)
{
    // An escalation that took over an ordinary page would be paged before its wait is over.
    if (route->is_escalation && !r->is_escalation)
        return UNLIKE;
    if (ledger_identity(in->destination) == ledger_identity(r->destination))
        return route_is_escalation_or_fallback(route) == r->is_escalation ? ALIKE
                                                                          : LIKE_BUT_FOR_WAIT;
    if (!ledger_differ_only_in_secrets(in->destination, r->destination))
        return UNLIKE;
    if (has_key_of(route, r)) // the route is the same, so its receiver was renamed with a new token
        return LIKE_BUT_FOR_SECRETS;

    // Another token on another route may be another team's token. That team gets an owed page,
    // since the alert is routed to it. It gets no "resolved" for a page that it never received.
    return episode_is_owed_page(e) ? LIKE_BUT_FOR_SECRETS : UNLIKE;
}

// Returns the integration that has the record's destination among the alert's present receivers, as
// after a receiver was renamed, or NULL. A receiver to which the alert is not routed does not
// count. Teams may share a URL or a key, and removing one team must not page another team.
static const struct integration *find_successor(const struct config *c,
                                                const struct ledger_record *r,
                                                const struct alert *a,
                                                const struct ledger_episode *e)
{
    defer(route_list_done) struct route_list routes = {0};
    route_match_with_fallbacks(c->route, a->labels, &routes);
    const struct integration *best = NULL;
    // Another token is only accepted if the record's receiver is gone. That receiver may have been
    // renamed while its token was rotated.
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

struct ledger_record *rerouted_pass_to_successor(struct dispatcher *d, struct ledger_record *r,
                                                 const struct alert *a, uint64_t hash)
{
    const struct integration *in = find_successor(d->opt.config, r, a, ledger_episode(r, hash));
    if (!in)
        return r;
    struct ledger_record *successor = open_record_beside(r, in);
    ledger_pass_episode(successor, r, hash);
    delivery_minimal_inherit(successor, r);
    return successor;
}

bool rerouted_offer_inheritance(struct group_entry *m, struct rerouted_incident *o, uint64_t hash)
{
    if (!may_inherit(m->group, o))
        return false;
    struct ledger_record *r = o->record;
    const struct ledger_episode *e = ledger_episode(r, hash);

    // A peer with an empty disk may have flushed the group before it found this incident. It then
    // owes a page under the new key that was already sent under the former key, and must not repeat
    // it.
    struct ledger_record *own = group_own_record_beside(m->group, o);
    if (e->state == EPISODE_SENT && ledger_episode(own, hash)->state == EPISODE_OWED)
        ledger_cancel_sent(own, r);
    if (rerouted_yields_to(o, own)) // the group has a newer or an open incident under its own key
        return false;

    // The first route in the configuration wins, so that all peers choose the same heir.
    if (!o->heir || m->group->route->index < o->heir->index)
        o->heir = m->group->route;
    return route_has_same_key(o->heir, m->group->route);
}

bool rerouted_is_in_home_group(const struct dispatcher *d, const struct alert *a,
                               const struct ledger_record *r)
{
    each_group_entry (m, alert_entries_find(d, a->labels)) {
        if (str_eq(m->group->notify.group_key, r->key.group_key) && is_home(m->group->route, r))
            return true;
    }
    return false;
}

// The episode may have closed since the record was indexed.
bool rerouted_is_relevant(struct dispatcher *d, const struct ledger_record *r, uint64_t hash)
{
    if (episode_is_shown(ledger_episode(r, hash)))
        return true;
    // A resolved alert still leads to the heir of an open incident without a home; see
    // index_record.
    return !find_home(d, r) && ledger_is_open(r);
}

bool rerouted_lacks(void *dispatcher, const struct alert *a)
{
    const struct map *unmatched = &((struct dispatcher *)dispatcher)->rerouted.unmatched;
    uint64_t hash = labels_xxh64(a->labels);
    const struct ledger_record *r = map_find(unmatched, hash, map_eq_any, NULL);
    return r && episode_is_open(ledger_episode(r, hash));
}

// ---- searching ---------------------------------------------------------------------------------

void rerouted_clear_unmatched(struct rerouted_incidents *all)
{
    map_each (struct ledger_record, r, &all->unmatched)
        r->refs--;
    map_done(&all->unmatched);
}

// Moves the record to the new destination if a secret in the integration's URL was rotated.
// Otherwise a new token would page every open alert again. Returns the record that has r's episodes
// afterwards.
static struct ledger_record *move_record_if_secret_rotated(struct dispatcher *d,
                                                           struct ledger_record *r)
{
    // The receiver still has the former URL. A second URL with another token is another recipient.
    if (record_integration(d->opt.config, r))
        return r;
    const struct integration *in = find_replacement(d->opt.config, r);
    if (!in)
        return r;
    // The URL has changed in more than a secret. That is a new destination, which gets its own
    // page.
    if (!ledger_differ_only_in_secrets(in->destination, r->destination))
        return r;
    // The new URL has been notified before, and the move would overwrite what it has received.
    const struct ledger_record *known = ledger_find(r->ledger, &r->key, in->destination);
    if (known && !ledger_is_unsent(known))
        return r;
    struct ledger_record *moved = ledger_open(r->ledger, r->key.group_key, in);
    delivery_move_record(moved, r);
    return moved;
}

// Adds the record to `unmatched`, once for each alert that its destination may show as firing.
static void index_record(struct dispatcher *d, struct ledger_record *r)
{
    size_t shown = 0;
    for (size_t i = 0; i < r->count; i++)
        shown += episode_is_shown(&r->episodes[i]);

    // If an open incident has lost its route, its resolved alerts are added too. Suppose that only
    // alert A leads to the heir, and that A resolves at 10:05. A peer that searches at 10:06 must
    // find the same heir as a peer that searched at 10:04, or the two peers would notify under
    // different keys.
    bool has_open_and_closed = shown > 0 && shown < r->count;
    bool needs_heir = has_open_and_closed && !find_home(d, r);
    for (size_t i = 0; i < r->count; i++) {
        const struct ledger_episode *e = &r->episodes[i];
        if (episode_is_shown(e) || (needs_heir && e->state == EPISODE_CLOSED)) {
            map_insert(&d->rerouted.unmatched, e->hash, r);
            r->refs++;
        }
    }
}

bool rerouted_index_records(struct dispatcher *d)
{
    // After repeated crashes, safe mode leaves out what upstream lacks, since that may be their
    // cause.
    if (d->opt.is_safe_mode)
        return true;
    for (struct slice slice = slice_begin(d->opt.env, SEARCH_SLICE); slice_has_time(&slice);) {
        struct ledger_record *r = map_walk_next(&d->opt.ledger->records, &d->rerouted.records);
        if (!r)
            return true;
        index_record(d, move_record_if_secret_rotated(d, r));
    }
    return false;
}

// A peer that still has the former routes may notify, under this group's key, an alert that this
// peer routes elsewhere. The sign is an open episode that the group's own flush has not seen.
// Without a search, this peer would never send "resolved" for that alert under this key.
bool group_finds_unseen_episode(struct group *g, time_ns began_at)
{
    if (!g->has_merged_entry) // no peer has notified the group since the last check
        return false;
    g->has_merged_entry = false;
    bool is_found = false;
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;) {
        for (size_t k = 0; k < r->count; k++) {
            const struct ledger_episode *e = &r->episodes[k];
            if (!episode_is_open(e))
                continue;
            if (e->seen_s < ledger_seconds(began_at)) {
                is_found = true;
                continue;
            }
            // A peer's notification sets seen_s too, in whole seconds. If that notification is as
            // recent as this flush, only the next flush shows whether the group has the alert.
            if (e->at >= began_at - DUR_SECONDS(1))
                g->has_merged_entry = true;
        }
    }
    return is_found;
}

void rerouted_done(struct dispatcher *d)
{
    invariant(d->rerouted.all.count == 0);
    map_done(&d->rerouted.all);
    map_done(&d->rerouted.by_record);
    map_done(&d->rerouted.by_alert);
    map_done(&d->rerouted.routes);
}
