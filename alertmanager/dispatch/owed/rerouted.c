// SPDX-License-Identifier: Apache-2.0
// Decides which group sends the notifications under a former group key, and with which alerts.
// owed.h explains rerouted incidents. In a "rollout", the peers get an edit one after another.
#include "alertmanager/dispatch/owed/owed.h"
#include "notify/delivery/delivery.h"

static bool is_same(const void *item, const void *other)
{
    return item == other;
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

struct incident_visit {
    rerouted_incident_fn *visit;
    void *owner;
};

// map_find stops at the first item for which its callback returns true, so this never does.
static bool visit_and_go_on(const void *incident, const void *visit)
{
    const struct incident_visit *v = visit;
    v->visit(v->owner, incident);
    return false;
}

void rerouted_visit(const struct dispatcher *d, const struct labels *labels,
                    rerouted_incident_fn *visit, void *owner)
{
    map_find(&d->rerouted.by_alert, labels_hash(labels), visit_and_go_on,
             &(struct incident_visit){visit, owner});
}

struct page_visit {
    const struct labels *labels;
    rerouted_group_fn *visit;
    void *owner;
};

static void visit_if_page_is_owed(void *visit, const struct rerouted_incident *o)
{
    const struct page_visit *v = visit;
    if (o->integration && episode_owes_firing(ledger_episode(o->record, labels_xxh64(v->labels))))
        v->visit(v->owner, o->group);
}

void dispatcher_visit_rerouted_pages(const struct dispatcher *d, const struct labels *labels,
                                     rerouted_group_fn *visit, void *owner)
{
    rerouted_visit(d, labels, visit_if_page_is_owed, &(struct page_visit){labels, visit, owner});
}

struct sent_search {
    const struct ledger_record *record;
    const struct ledger_episode *episode;
};

// A peer that has not found the incident yet may share an owed page under the new key. If the page
// was delivered under the former key since, adopting it would page twice.
static bool has_delivered_under_former_key(const void *item, const void *search)
{
    const struct sent_search *s = search;
    const struct rerouted_incident *o = item;
    if (o->record == s->record) // the caller checks that record itself
        return false;
    if (o->home) // the route still exists, and its page does not replace another route's page
        return false;
    if (!str_eq(o->record->key.receiver, s->record->key.receiver)) // it may reach other people
        return false;
    // An earlier notification may have been about an earlier outage with the same startsAt.
    const struct ledger_episode *e = ledger_episode(o->record, s->episode->hash);
    return episode_has_delivered(e, s->episode) && e->at > s->episode->at;
}

bool rerouted_has_delivered(const struct group *g, const struct ledger_record *r,
                            const struct ledger_episode *e)
{
    return map_find(&g->dispatcher->rerouted.all,
                    rerouted_hash(g->notify.group_labels, r->destination),
                    has_delivered_under_former_key, &(struct sent_search){r, e}) != NULL;
}

static bool is_logged_as_shown(const struct ledger_episode *e)
{
    enum episode_state logged = episode_logged_state(e);
    return logged != EPISODE_NONE && logged != EPISODE_CLOSED;
}

// Returns whether the destination may know an open incident under the record's key.
static bool may_be_open_at_destination(const struct ledger_record *r)
{
    if (ledger_any_episode(r, is_logged_as_shown))
        return true;
    if (r->is_firing) // the last notification had the status "firing"
        return true;
    return delivery_has_request(r); // a request that is under way may open the incident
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

// Returns whether the heir `g` may give up the former key. Suppose that a page fails at 10:00, and
// the matchers are edited at 10:01. The destination has never seen the former key. A peer that got
// the edit first uses the new key, so this peer must use the new key too, or there would be two
// incidents.
static bool may_move_to_new_key(const struct group *g, const struct rerouted_incident *o,
                                const struct ledger_record *own)
{
    // An unreachable peer may have delivered, under the former key, what this peer keeps retrying.
    bool peer_may_have_delivered = !list_is_empty(&o->record->deliveries) &&
                                   alerts_reach(g->dispatcher->opt.alerts) == REACH_SOME;
    if (peer_may_have_delivered)
        return false;
    if (may_be_open_at_destination(o->record)) // only the former key can close that incident
        return false;
    if (own->sender) // a delivery is sending under the new key, and a record can have only one
        return false;
    // A page that is owed for an alert outside `g` would be lost, since no flush of `g` lists it.
    return has_all_owed_pages(g, o);
}

bool rerouted_move_to_new_key(const struct group *g, struct rerouted_incident *o,
                              struct ledger_record *own)
{
    if (may_move_to_new_key(g, o, own)) {
        delivery_move_record(own, o->record);
        return true;
    }

    // All alerts of `g` are now notified under the former key. As part of the incident, they still
    // get "resolved" under that key if a peer later starts to notify under the new key.
    for (size_t i = 0; i < g->entry_count; i++)
        rerouted_add_alert(o, g->entries[i]->alert->labels);
    return false;
}

// Returns whether the group's notification includes an alert that is now routed elsewhere.
static bool lists_rerouted_alert(const struct group *g, const struct rerouted_alert *item)
{
    const struct ledger_episode *e = ledger_episode(item->record, item->hash);
    if (g->rerouted) // the incident's own group exists only for such alerts
        return episode_is_open(e);
    if (!episode_awaits_resolution(e)) // a page or "resolved" may be owed, and must be delivered
        return episode_is_open(e);

    // Alerts A and B are paged at 10:00, and an edit routes B to another team at 10:05. When A
    // resolves at 10:10, the first team must get the status "resolved". So B is left out while it
    // fires.
    return alerts_is_over(g->dispatcher->opt.alerts, item->alert, env_now(g->dispatcher->opt.env));
}

size_t group_put_rerouted_alerts(const struct group *g, struct buf *out)
{
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct rerouted_incident *o = rerouted_at(g, i);
        const struct labels *labels;
        for (size_t at = 0; o && (labels = map_next(&o->alerts, &at)) != NULL;) {
            if (group_find_entry(g, labels)) // the group lists this alert anyway
                continue;
            struct rerouted_alert item = {alerts_find(g->dispatcher->opt.alerts, labels),
                                          labels_xxh64(labels), o->record};
            if (item.alert && lists_rerouted_alert(g, &item))
                buf_put(out, str_from(&item, sizeof(item)));
        }
    }
    return out->n / sizeof(struct rerouted_alert);
}

void rerouted_apply(const struct group *g, struct notify_alert *a, time_ns now)
{
    defer(route_list_done) struct route_list routes = {0};
    route_match_with_fallbacks(g->dispatcher->opt.config->route, a->labels, &routes);
    size_t integration_count = 0, same_receiver_count = 0, muted_count = 0;
    for (size_t i = 0; i < routes.count; i++) {
        const struct route *route = routes.items[i];
        integration_count += route->receiver->integration_count;
        if (str_eq(route->receiver->name, g->notify.receiver)) {
            same_receiver_count++;
            muted_count += muting_is_on(route, group_env(g), now);
        }
    }

    // The edit has routed the alert only to receivers without integrations, in order to drop it. An
    // owed page is cancelled. An open incident still gets its "resolved".
    a->is_withdrawn = integration_count == 0;

    // A page fails at 21:59, and an edit then gives the alert a new route to the same receiver,
    // which is muted from 22:00. The page that is owed under the former key must obey that time
    // interval.
    if (same_receiver_count > 0 && muted_count == same_receiver_count)
        a->mute = MUTE_BY_ROUTE;
}

// Counts the alerts that the record shows as firing, but that the group leaves out because they are
// routed elsewhere. The caller would otherwise take them for alerts that only a peer knows, and
// would delay the group's "resolved" to let that peer send it.
size_t group_count_sent_elsewhere(const struct notify_group *n, const struct ledger_record *r)
{
    const struct group *g = container_of(n, const struct group, notify);
    const struct rerouted_incident *o = rerouted_find(g->dispatcher, r);
    const struct labels *labels;
    size_t count = 0;
    for (size_t at = 0; o && (labels = map_next(&o->alerts, &at)) != NULL;) {
        struct rerouted_alert item = {alerts_find(g->dispatcher->opt.alerts, labels),
                                      labels_xxh64(labels), r};
        if (!item.alert) // this peer really lacks the alert
            continue;
        if (ledger_episode(r, item.hash)->state != EPISODE_SENT)
            continue;
        bool is_listed = group_find_entry(g, labels) || lists_rerouted_alert(g, &item);
        count += !is_listed;
    }
    return count;
}

// ---- closing a rerouted incident ---------------------------------------------------------------

// An alert is paged at 10:00, its destination is removed at 10:05, and it resolves at 10:10. No
// "resolved" can be sent, but the ledger must note the end. If an edit brings the destination back
// and the alert fires again at 10:20, the alert must not count as already notified.
static void note_end_at_removed_destination(struct rerouted_incident *o, const struct alert *a,
                                            struct ledger_episode *e)
{
    const struct dispatcher_options *opt = &o->group->dispatcher->opt;
    if (e->state == EPISODE_SENT && alerts_is_over(opt->alerts, a, env_now(opt->env))) {
        episode_mark_unreported(e);
        ledger_changed(o->record);
    }
}

static bool incident_needs_episode(const struct rerouted_incident *o,
                                   const struct ledger_episode *e)
{
    if (!o->integration) // nothing can be sent, so only the alert's end is left to be noted
        return e->state == EPISODE_SENT;
    return episode_is_shown(e); // the destination may show the alert as firing, now or later
}

// Removes the alerts that the incident no longer needs. The other open episodes are marked as seen,
// so that the ledger does not drop them as unused.
static void drop_finished_alerts(struct rerouted_incident *o)
{
    const struct dispatcher_options *opt = &o->group->dispatcher->opt;
    struct ledger_edit edit = {.record = o->record};
    map_each (struct labels, labels, &o->alerts) {
        const struct alert *a = alerts_find(opt->alerts, labels);
        struct ledger_episode *e = ledger_edit(&edit, labels_xxh64(labels));
        if (!a) { // the store has dropped the alert, so no notification can list it
            remove_alert(o, labels);
            continue;
        }
        if (!o->integration)
            note_end_at_removed_destination(o, a, e);
        if (!incident_needs_episode(o, e))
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
        // Only a route to the same receiver can have sent this page. record_under never finds
        // another receiver's record, so this test mainly saves a lookup.
        if (!str_eq(route->receiver->name, o->record->key.receiver))
            continue;
        // A receiver gets the first page at 10:00, and is owed an escalation from 10:15. If an edit
        // removes the escalation's route, the first page does not replace the owed escalation.
        if (o->record->is_escalation && !route->is_escalation)
            continue;
        if (episode_cancels(ledger_episode(record_under(o, route, labels), owed->hash), owed))
            return true;
    }
    return false;
}

// In a rollout, peer A gets the edit first, and pages under the new key at 10:00. Peer B still owes
// that page under the former key when it gets the edit at 10:01. B must not page a second time.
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

enum rerouted_step rerouted_prune(struct rerouted_incident *o)
{
    struct group *host = rerouted_find_host(o);
    bool is_continued_by_heir = host && o->heir;
    if (!is_continued_by_heir) // an heir delivers the owed pages itself, under the former key
        cancel_sent_under_new_key(o);
    drop_finished_alerts(o);

    if (o->alerts.count > 0) {
        if (!o->integration) // the destination was removed, and gets nothing more
            return REROUTED_WAIT;
        // A host that is idle, or still in its group_wait, has no regular flushes. It would delay
        // what the incident is owed, so the incident's own group flushes meanwhile.
        return host && group_is_active(host) ? REROUTED_WAIT : REROUTED_FLUSH;
    }

    // The incident has no alerts left, and is freed together with its own group.
    if (is_continued_by_heir) // the heir still needs the former key for its other alerts
        return REROUTED_WAIT;
    return list_is_empty(&o->group->flushes) ? REROUTED_FREE : REROUTED_WAIT;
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
