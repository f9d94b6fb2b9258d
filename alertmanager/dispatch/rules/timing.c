// SPDX-License-Identifier: Apache-2.0
// Computes how long a group waits for a flush: group_wait, the old-alert wait and the next phase.
//
// An alert is "old" if its startsAt lies more than group_wait before its arrival, as is
// usual with vmalert. Upstream flushes a new group at once for such an alert, before the rest of
// the group or an inhibitor has arrived. Tocsin only records at once that the page is "owed"
// (TICK_RECORD), so that it is sent even if the alert resolves. The page leaves after the
// "old-alert wait" of at most 30 s, or after one second if nothing can inhibit the alert.
#include "alertmanager/dispatch/rules/rules.h"

// How long an old alert waits at most for the rest of its group, and for alerts that inhibit it.
#define OLD_ALERT_WAIT_MAX DUR_SECONDS(30)
// How long it waits if nothing can inhibit it. One evaluation may arrive in several requests.
#define EVALUATION_WAIT    DUR_SECONDS(1)
#define RESEND_TIME        DUR_MINUTES(2) // by then, usual senders have resent all alerts
#define CHECKS_PER_WAIT    60
#define CHECK_INTERVAL_MAX DUR_SECONDS(10)

// Returns the time until the next flush of a schedule that had a regular flush at `phase`. A phase
// in the future comes from a wrong clock, and must not delay that flush by more than
// group_interval.
dur_ns group_time_to_phase(const struct group *g, time_ns phase)
{
    dur_ns interval = g->notify.group_interval;
    dur_ns since = sub_saturated(env_now(group_env(g)), phase);
    return since < 0 ? interval : interval - since % interval;
}

mono_ns group_first_flush_from(const struct group *g, mono_ns flush_at, mono_ns at)
{
    dur_ns interval = g->notify.group_interval;
    dur_ns left = sub_saturated(at, add_saturated(flush_at, SAME_FLUSH));
    if (left <= 0)
        return MAX(flush_at, at);
    return add_saturated(flush_at, mul_saturated((left - 1) / interval + 1, interval));
}

dur_ns group_wait_left(const struct group *g, time_ns arrived_at)
{
    return g->route->group_wait - MAX(sub_saturated(env_now(group_env(g)), arrived_at), 0);
}

// ---- old alerts --------------------------------------------------------------------------------

bool alert_is_old_at(const struct group *g, const struct alert *a, time_ns at)
{
    if (g->notify.is_escalation_or_fallback) // an early startsAt must not shorten its wait
        return false;
    // early_s says by how much Tocsin's vmalert has posted the alert earlier than upstream's would.
    return sub_saturated(at + DUR_SECONDS(a->early_s), a->starts_at.t) > g->route->group_wait;
}

// The old-alert wait lasts for group_wait or OLD_ALERT_WAIT_MAX, whichever is shorter.
dur_ns old_alert_wait_left(const struct group *g, time_ns arrived_at)
{
    return group_wait_left(g, arrived_at) - MAX(g->route->group_wait - OLD_ALERT_WAIT_MAX, 0);
}

bool alert_can_be_inhibited(const struct group *g, const struct alert *a)
{
    return inhibitor_may_mute(g->dispatcher->opt.inhibitor, a->labels);
}

// Returns whether Tocsin has only just replaced an upstream Alertmanager that had open incidents.
// Upstream hands over its notification log, but no alerts. Until the senders have resent those
// alerts, an early notification would lack them, or would list a warning that one of them inhibits.
static bool may_lack_alerts_of_upstream(const struct group *g)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    const struct notify_log *log = &opt->ledger->opt.log;
    return env_mono(opt->env) <= add_saturated(opt->start_at, RESEND_TIME) &&
           log->has_seen_upstream_incident(log->owner);
}

dur_ns old_alert_delay(const struct group *g, const struct alert *a, time_ns arrived_at)
{
    // If an old alert arrives at 10:00:00 and no rule can inhibit it, it pages at 10:00:01.
    // Otherwise its inhibitor has until 10:00:30 to arrive.
    dur_ns left = old_alert_wait_left(g, arrived_at);
    bool needs_whole_wait = alert_can_be_inhibited(g, a) || may_lack_alerts_of_upstream(g);
    return needs_whole_wait ? left : MIN(left, EVALUATION_WAIT);
}

// ---- escalations and fallbacks -----------------------------------------------------------------

dur_ns waits_check_interval(dur_ns wait)
{
    return CLAMP(wait / CHECKS_PER_WAIT, WAITS_CHECK_INTERVAL_MIN, CHECK_INTERVAL_MAX);
}

// An escalation pages alert A at 10:15, and the wait of alert B in the same group ends at 10:16. As
// on any route, B is then notified at the next regular flush. But if some destination has not been
// notified of a firing alert that recently, the flush is due at once.
dur_ns wait_over_delay(const struct group *g, mono_ns at, mono_ns over_at)
{
    mono_ns since = MAX(sub_saturated(at, g->notify.group_interval), over_at);
    time_ns recently = add_saturated(since, env_epoch(group_env(g)));
    size_t notified = 0;
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;)
        notified += r->is_firing && r->last.sent_at > recently;
    return notified == g->notify.integration_count ? g->notify.group_interval : 0;
}
