// SPDX-License-Identifier: Apache-2.0
// Decides when a group is flushed.
//
// Upstream flushes a group after group_wait, and then every group_interval. Tocsin keeps these
// regular flushes, and has further reasons to flush. Each reason is a "tick" with its own due time
// (enum group_tick), and the group's one timer is set to the earliest tick.
//
// The "phase" is the time of a regular flush, from which the later flushes count. After a reload or
// restart, a new group continues from what the ledger shows, and does not wait for group_wait
// again. rules/timing.c explains old alerts, and computes the waits.
//
// A group is idle while it has only resolved alerts and owes nothing, waiting during group_wait,
// and active afterwards. A closing group is an active group that upstream would have removed
// (flush.c).
#include "alertmanager/dispatch/loop/loop.h"

#define PHASE_TOLERANCE DUR_SECONDS(1) // flushes that are closer than this count as simultaneous

// ---- the timer ---------------------------------------------------------------------------------

mono_ns schedule_earliest(const struct group_schedule *s)
{
    mono_ns earliest = MONO_NEVER;
    for (size_t i = 0; i < TICK_COUNT; i++)
        earliest = MIN(earliest, s->due[i]);
    return earliest;
}

void schedule_set_timer(struct group *g)
{
    list_remove(&g->schedule.ready_node);
    env_timer_set(group_env(g), &g->schedule.timer, schedule_earliest(&g->schedule));
}

void schedule_tick(struct group *g, enum group_tick tick, dur_ns delay)
{
    mono_ns at = add_saturated(env_mono(group_env(g)), MAX(delay, 0));
    if (at >= g->schedule.due[tick]) // a stream of alerts must not keep postponing a flush
        return;
    g->schedule.due[tick] = at;
    schedule_set_timer(g);
}

void schedule_clear(struct group_schedule *s)
{
    for (size_t i = 0; i < TICK_COUNT; i++)
        s->due[i] = MONO_NEVER;
    s->old_alert_at = 0;
    s->opened_at = TIME_MAX;
}

// ---- the first flush, and the peers' phase -----------------------------------------------------

// Aligns the group's flush times with those of the peer that notified last. Otherwise two peers
// whose flushes are a multiple of the peer timeout apart would send at the same moment.
void schedule_follow_peer(struct group *g, const struct ledger_record *r)
{
    struct group_schedule *s = &g->schedule;
    if (!group_is_active(g)) // a peer's phase must not cut group_wait short
        return;
    if (r->last.flush_phase == 0) // the log entry has no phase, as when an upstream peer wrote it
        return;
    dur_ns interval = g->notify.group_interval;
    mono_ns at = add_saturated(env_mono(group_env(g)), group_time_to_phase(g, r->last.flush_phase));
    dur_ns offset = llabs(at - s->due[TICK_REGULAR]) % interval;
    bool is_in_phase = MIN(offset, interval - offset) < PHASE_TOLERANCE;
    s->due[TICK_PEER_PHASE] = is_in_phase ? MONO_NEVER : at;
    schedule_set_timer(g);
}

// group_wait counts from the alert's arrival, not from startsAt, which vmalert backdates.
static void begin_group_wait(struct group *g, time_ns arrived_at)
{
    // Upstream would have removed an idle group. A tick that is left over must not cut group_wait
    // short.
    if (g->schedule.state == GROUP_IDLE) {
        g->schedule.state = GROUP_WAITING;
        schedule_clear(&g->schedule);
    }
    schedule_tick(g, TICK_REGULAR, group_wait_left(g, arrived_at));
}

// If the alert is old, this brings the group's flush forward, and has the page recorded as owed.
static void schedule_old_alert(struct group *g, const struct alert *firing)
{
    // An alert has fired for a day when a reload gives it a new route with a group_wait of 1h.
    // Upstream notifies it at once, so it must not wait for that hour, even if it was not old when
    // it arrived.
    time_ns now = env_now(group_env(g)), arrived_at = alert_changed_at(firing, now);
    if (alert_is_old_at(g, firing, now))
        schedule_tick(g, TICK_REGULAR, old_alert_delay(g, firing, arrived_at));

    // The rest stands for the flush that upstream makes when an old alert arrives.
    if (!alert_is_old_at(g, firing, arrived_at))
        return;
    if (g->schedule.old_alert_at) // an earlier old alert has opened the group, and its times count
        return;
    if (old_alert_wait_left(g, arrived_at) <= 0) // the real flush is due now, as after a reload
        return;
    g->schedule.old_alert_at = arrived_at;
    schedule_tick(g, g->dispatcher->opt.old_alerts_skip_wait ? TICK_REGULAR : TICK_RECORD, 0);
}

void schedule_if_old(struct group *g, const struct alert *a)
{
    // As in upstream, an old alert that joins a group hurries nothing. A warning opens the group at
    // 10:00:00, and its inhibitor has until 10:00:30, even if an old alert joins at 10:00:05. The
    // arrivals decide, since a reload or a peer supplies the alerts in any order.
    struct group_schedule *s = &g->schedule;
    time_ns now = env_now(group_env(g)), arrived_at = alert_changed_at(a, now);
    if (alert_is_resolved(a, now))
        return;
    if (!a->is_restored) // upstream would not have that alert
        s->opened_at = MIN(s->opened_at, arrived_at);
    bool opens_group =
        s->state == GROUP_WAITING && sub_saturated(arrived_at, s->opened_at) <= SAME_POST_WITHIN;
    // A group that an old alert has opened or reopened awaits its first flush. Upstream has flushed
    // it already, so a further old alert may shorten its wait.
    if (opens_group || s->old_alert_at)
        schedule_old_alert(g, a);
}

void schedule_resume(struct group *g, const struct alert *a, const struct ledger_record *r,
                     const struct ledger_episode *e)
{
    if (!episode_is_open(e)) // the destination neither shows the alert nor is owed anything
        return;

    // An old alert that can be inhibited arrives at 10:00:00, and its page is recorded as owed.
    // After a reload at 10:00:10, the page still leaves when the old-alert wait ends at 10:00:30,
    // even if the alert has resolved.
    if (episode_awaits_flush(e)) {
        begin_group_wait(g, e->at);
        schedule_tick(g, TICK_REGULAR, old_alert_delay(g, a, e->at));
        g->schedule.old_alert_at = MIN(g->schedule.old_alert_at ?: TIME_MAX, e->at);
        return;
    }

    // A notification that is owed leaves at once. Otherwise the group keeps its former phase.
    g->schedule.state = GROUP_ACTIVE;
    bool is_owed = !episode_awaits_resolution(e);
    schedule_tick(g, TICK_REGULAR, is_owed ? 0 : group_time_to_phase(g, r->last.flush_phase));
    if (group_may_have_peers(g))
        schedule_follow_peer(g, r);
}

void schedule_rerouted(struct group *g, const struct ledger_record *r)
{
    g->schedule.state = GROUP_ACTIVE;
    schedule_tick(g, TICK_REGULAR, 0);
    schedule_follow_peer(g, r);
}

void schedule_alert(struct group *g, const struct alert *a)
{
    time_ns now = env_now(group_env(g));
    if (!alert_is_resolved(a, now)) {
        begin_group_wait(g, alert_changed_at(a, now));
    } else if (g->schedule.due[TICK_REGULAR] == MONO_NEVER) {
        // A resolved alert does not begin group_wait, and must not bring another alert's page
        // forward. But the group needs some flush, which removes that alert.
        schedule_tick(g, TICK_REGULAR, group_wait_left(g, alert_changed_at(a, now)));
    }
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_record *r = group_own_record(g, i);
        schedule_resume(g, a, r, ledger_episode(r, labels_xxh64(a->labels)));
    }
    schedule_if_old(g, a);
}

void schedule_reopen(struct group *g, const struct alert *a)
{
    time_ns now = env_now(group_env(g));
    if (alert_is_resolved(a, now)) // only a firing alert opens a closing group again
        return;
    g->schedule.state = GROUP_ACTIVE;
    begin_group_wait(g, alert_changed_at(a, now));
    schedule_old_alert(g, a);
}

// ---- further reasons ---------------------------------------------------------------------------

void schedule_extra_flush(struct group *g, dur_ns delay)
{
    if (group_is_active(g)) // an extra flush must not cut group_wait short
        schedule_tick(g, TICK_EXTRA, delay);
}

void schedule_confirmed(struct group *g)
{
    // An earlier flush may have left the alert out as unconfirmed, and the page must not wait for
    // group_interval now. A group that has had no flush yet has left nothing out.
    if (g->notify.flush_id > 0)
        schedule_extra_flush(g, CONFIRM_DELAY);
}

void schedule_waits_check(struct group *g, dur_ns delay)
{
    schedule_tick(g, TICK_WAITS, delay);
}

void schedule_wait_over(struct group *g, mono_ns over_at)
{
    g->schedule.state = GROUP_ACTIVE;
    schedule_tick(g, TICK_REGULAR, wait_over_delay(g, group_mono_now(g), over_at));
}

void schedule_search(struct dispatcher *d)
{
    struct rerouted_incidents *all = &d->rerouted;
    if (d->state == DISPATCHER_LOADING) // the first search follows the loading anyway
        return;
    if (d->state == DISPATCHER_DRAINING) // a reload or a shutdown is ending this dispatcher
        return;
    all->is_wanted = true;
    bool is_scheduled_or_running = timer_is_set(&all->timer) || !alerts_walk_is_done(&all->alerts);
    if (!is_scheduled_or_running)
        env_timer_set(d->opt.env, &all->timer, MAX(all->next_at, env_mono(d->opt.env)));
}
