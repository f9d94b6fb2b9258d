// SPDX-License-Identifier: Apache-2.0
// Searches for the incidents that an edit of the routes has separated from their alerts
// (owed/owed.h), and schedules their flushes.
//
// A search has two passes. The first pass lists the shown episodes of all records in `unmatched`,
// by the hash of their labels. The second pass looks up each stored alert there. What stays
// unmatched is looked up again whenever an alert arrives.
#include "alertmanager/dispatch/loop/loop.h"

#define SEARCH_SPACING DUR_SECONDS(1) // the minimum pause between two searches
// The pause between two searches is also at least this many times the last search's duration.
#define SEARCH_SHARE 20

// Handles an alert that has an episode in the record `r`. If the alert is no longer routed to the
// record's group, it is added to the record's rerouted incident.
static void reroute_if_moved(struct dispatcher *d, struct alert *a, struct ledger_record *r,
                             uint64_t hash)
{
    if (!record_integration(d->opt.config, r)) {
        if (rerouted_pass_to_replacement(d, r, a))
            schedule_search(d);
        r = rerouted_pass_to_successor(d, r, a, hash);
    }
    if (rerouted_is_in_home_group(d, a, r)) // the usual case
        return;
    struct rerouted_incident *o = rerouted_find(d, r);
    if (!o) {
        o = rerouted_new(d, r, a);
        ticks_init_group(o->group);
        schedule_rerouted(o->group, r);
    }
    rerouted_add_alert(o, a->labels);
    each_group_entry (m, alert_entries_find(d, a->labels)) {
        // The heir continues the incident's flushes, and does not wait for group_wait again.
        if (rerouted_offer_inheritance(m, o, hash))
            schedule_resume(m->group, m->alert, r, ledger_episode(r, hash));
    }
}

void rerouted_search_match(void *dispatcher, struct alert *a)
{
    struct dispatcher *d = dispatcher;
    struct map *unmatched = &d->rerouted.unmatched;
    if (unmatched->count == 0)
        return;
    uint64_t hash = labels_xxh64(a->labels);
    for (struct ledger_record *r; (r = map_remove(unmatched, hash, map_eq_any, NULL)); r->refs--) {
        if (rerouted_is_relevant(d, r, hash))
            reroute_if_moved(d, a, r, hash);
    }
    if (unmatched->count == 0) // release the table's memory
        map_done(unmatched);
}

static void on_searched(void *owner)
{
    struct dispatcher *d = owner;
    struct rerouted_incidents *all = &d->rerouted;
    mono_ns now = env_mono(d->opt.env);
    all->next_at = now + MAX(SEARCH_SPACING, (now - all->started_at) * SEARCH_SHARE);
    if (all->is_wanted) // a search was requested while this search ran
        env_timer_set(d->opt.env, &all->timer, all->next_at);
    ticks_start(d);
}

void rerouted_search_run(void *dispatcher)
{
    struct dispatcher *d = dispatcher;
    struct rerouted_incidents *all = &d->rerouted;
    if (!all->records.map) { // a search begins; otherwise this is its next time slice
        rerouted_clear_unmatched(all);
        all->started_at = env_mono(d->opt.env);
        all->is_wanted = false;
    }
    if (!rerouted_index_records(d)) { // a large ledger must not block the event loop
        env_timer_after(d->opt.env, &all->timer, 0);
        return;
    }
    if (all->unmatched.count > 0)
        alerts_walk_begin(&all->alerts, d->opt.env, d->opt.alerts);
    if (alerts_walk_is_done(&all->alerts)) // otherwise the walk calls on_searched when it ends
        on_searched(d);
}

// A request begins at 10:00:00, the routes are edited at 10:00:01, and the request succeeds at
// 10:00:05. The new dispatcher has searched before that, and must search again, or the incident
// would stay open.
void dispatcher_follow_drained(struct dispatcher *d, const struct dispatcher *drained)
{
    if (drained->has_late_outcome)
        schedule_search(d);
}

void rerouted_search_init(struct dispatcher *d)
{
    timer_init(&d->rerouted.timer, rerouted_search_run, d);
    d->rerouted.alerts =
        (struct alerts_walk){.visit = rerouted_search_match, .on_end = on_searched, .owner = d};
}

void rerouted_search_stop(struct dispatcher *d)
{
    env_timer_cancel(d->opt.env, &d->rerouted.timer);
    map_walk_end(&d->rerouted.records);
    alerts_walk_cancel(&d->rerouted.alerts);
    rerouted_clear_unmatched(&d->rerouted);
}
