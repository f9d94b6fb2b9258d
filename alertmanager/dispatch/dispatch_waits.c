// SPDX-License-Identifier: Apache-2.0
// What the groups of escalation and fallback routes have in common.
//
// Upstream has neither kind of route. An escalation pages the next person if an alert is neither
// acknowledged nor muted in time. A fallback gets the pages that another receiver has not accepted
// in time. That time is the route's "wait". Such a group is flushed like any other, but notifies
// only the alerts whose wait is over. "Checks" between the flushes find out when that is.
#include "alertmanager/dispatch/dispatch_internal.h"

#define ALERTS_PER_MS      10
#define CHECKS_PER_WAIT    60
#define CHECK_INTERVAL_MAX DUR_SECONDS(10)

static const struct wait_ops ESCALATION_OPS = {
    .check = escalation_check,
    .apply = escalation_apply,
    .needs = escalation_keeps_resolved,
    .due_at = escalation_due_at,
    .import = escalation_import,
};

static const struct wait_ops FALLBACK_OPS = {
    .check = fallback_check,
    .apply = fallback_apply,
    .needs = fallback_keeps_resolved,
    .due_at = fallback_due_at,
    .import = fallback_import,
};

const struct wait_ops *wait_ops_of(const struct group *g)
{
    return g->escalation ? &ESCALATION_OPS : &FALLBACK_OPS;
}

dur_ns waits_check_interval(dur_ns wait)
{
    return CLAMP(wait / CHECKS_PER_WAIT, WAITS_CHECK_INTERVAL_MIN, CHECK_INTERVAL_MAX);
}

// A check reads the whole group. It is therefore delayed by 1 ms for every ten alerts, so that one
// check serves all the changes of a storm.
void waits_check_soon(struct group *g)
{
    if (g->notify.is_escalation_or_fallback)
        schedule_waits_check(g,
                             MIN(DUR_MS(g->entry_count / ALERTS_PER_MS), WAITS_CHECK_INTERVAL_MIN));
}

// `g` is the primary group, whose flush may make pages owed.
void waits_check_fallback_of(const struct group *g)
{
    const struct route *route = g->route->fallback;
    struct group *fallback =
        route ? dispatcher_find(g->dispatcher, route, g->notify.group_labels) : NULL;
    if (fallback)
        schedule_waits_check(fallback, MIN(route->wait, WAITS_CHECK_INTERVAL_MIN));
}

time_ns group_due_at(const struct group *g, const struct labels *labels)
{
    mono_ns at = wait_ops_of(g)->due_at(g, labels);
    return at == MONO_NEVER ? 0 : add_saturated(at, env_epoch(g->dispatcher->opt.env));
}

// Release 0.2.1 has stored each wait as an episode in the ledger (docs/internals/wire/waits.md).
// The episode's `origin` is the state of the wait, and its `starts_at` is the time already waited.
// Without this import, an upgrade would start every wait again.
void waits_import(struct group *g, const struct alert *a)
{
    enum { RUNNING, PAUSED, RESOLVED, OVER };
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    const struct notify_log_key key = {g->notify.group_key, S(""), g->notify.receiver, S("wait"),
                                       LEDGER_IDX_NONE};
    struct ledger_record *r = ledger_find(opt->ledger, &key, 0);
    struct ledger_episode e = *ledger_episode(r, labels_xxh64(a->labels));
    if (e.state != EPISODE_UNSENT) // there is no such wait, or it was imported before
        return;
    unsigned state = e.origin;
    time_ns counted_at = state == PAUSED ? env_now(opt->env) : e.at;
    time_ns since = sub_saturated(counted_at, state == OVER ? g->route->wait : e.starts_at);
    wait_ops_of(g)->import(g, a, sub_saturated(since, env_epoch(opt->env)));
    episode_close(&e); // the next start does not import it again
    ledger_set_episode(r, &e);
    ledger_changed(r);
}
