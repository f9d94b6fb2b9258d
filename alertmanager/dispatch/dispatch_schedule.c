// SPDX-License-Identifier: Apache-2.0
// Decides when a group is flushed.
#include "alertmanager/dispatch/dispatch_internal.h"
#include "alertmanager/dispatch/muting.h"

#define PHASE_TOLERANCE DUR_SECONDS(1)
// How long an old alert waits at most for the rest of its group, and for alerts that inhibit it.
#define OLD_ALERT_WAIT_MAX DUR_SECONDS(30)
// How long it waits if nothing can inhibit it. One evaluation may arrive in several requests.
#define EVALUATION_WAIT DUR_SECONDS(1)
#define RESEND_TIME     DUR_MINUTES(2) // by then, senders with usual intervals have resent all alerts
// After an alert from disk was resent, the flush waits this long for the sender's other requests.
#define CONFIRM_DELAY DUR_SECONDS(1)

// ---- the timer ---------------------------------------------------------------------------------

static mono_ns earliest_tick(const struct group_schedule *s)
{
    mono_ns earliest = MONO_NEVER;
    for (size_t i = 0; i < TICK_COUNT; i++)
        earliest = MIN(earliest, s->due[i]);
    return earliest;
}

static void arm(struct group *g)
{
    list_remove(&g->schedule.ready_node);
    env_timer_set(group_env(g), &g->schedule.timer, earliest_tick(&g->schedule));
}

void schedule_tick(struct group *g, enum group_tick tick, dur_ns wait)
{
    mono_ns at = add_saturated(env_mono(group_env(g)), MAX(wait, 0));
    if (at >= g->schedule.due[tick])
        return;
    g->schedule.due[tick] = at;
    arm(g);
}

// Nothing is sent during --dispatch.start-delay, but an old alert's page is still recorded as owed.
// If the delay lasts until 10:02:30, an alert that ends at 10:01 is then notified at 10:02:30.
static void record_during_start_delay(struct group *g)
{
    if (g->schedule.due[TICK_RECORD] <= env_mono(group_env(g)))
        group_flush(g, FLUSH_RECORD, env_now(group_env(g)));
}

void schedule_begin_start_delay(struct dispatcher *d)
{
    list_each (node, &d->ready)
        record_during_start_delay(list_item(node, struct group, schedule.ready_node));
}

static void on_timer(void *owner)
{
    struct group *g = owner;
    struct dispatcher *d = g->dispatcher;
    list_append(&d->ready, &g->schedule.ready_node);
    if (d->state == DISPATCHER_RUNNING)
        dispatcher_ensure_timer(d, &d->flush_timer, 0);
    else if (d->state == DISPATCHER_DELAYED)
        record_during_start_delay(g);
}

static void clear_ticks(struct group_schedule *s)
{
    for (size_t i = 0; i < TICK_COUNT; i++)
        s->due[i] = MONO_NEVER;
    s->old_alert_at = 0;
}

void schedule_init(struct group *g)
{
    clear_ticks(&g->schedule);
    timer_init(&g->schedule.timer, on_timer, g);
}

void schedule_cancel(struct group *g)
{
    env_timer_cancel(group_env(g), &g->schedule.timer);
    list_remove(&g->schedule.ready_node);
}

static mono_ns next_regular_tick(const struct group *g)
{
    const mono_ns *due = g->schedule.due;
    return MIN(due[TICK_REGULAR], due[TICK_PEER_PHASE]);
}

mono_ns group_next_tick(const struct group *g)
{
    return MIN(next_regular_tick(g), g->schedule.due[TICK_UNMUTE_LIMIT]);
}

// ---- the first flush, and the peers' phase -----------------------------------------------------

static dur_ns time_to_phase(const struct group *g, time_ns phase)
{
    dur_ns interval = g->notify.group_interval;
    dur_ns since = sub_saturated(env_now(group_env(g)), phase);
    return since < 0 ? interval : interval - since % interval;
}

// Aligns the group's flush times with those of the peer that notified last. Otherwise two peers
// whose flushes are a multiple of the peer timeout apart would send at the same moment.
void schedule_follow_peer(struct group *g, const struct ledger_record *r)
{
    struct group_schedule *s = &g->schedule;
    if (!group_is_active(g) || r->last.flush_phase == 0)
        return;
    dur_ns interval = g->notify.group_interval;
    mono_ns at = add_saturated(env_mono(group_env(g)), time_to_phase(g, r->last.flush_phase));
    dur_ns offset = llabs(at - s->due[TICK_REGULAR]) % interval;
    s->due[TICK_PEER_PHASE] = MIN(offset, interval - offset) < PHASE_TOLERANCE ? MONO_NEVER : at;
    arm(g);
}

static dur_ns group_wait_left(const struct group *g, time_ns arrived_at)
{
    return g->route->group_wait - MAX(sub_saturated(env_now(group_env(g)), arrived_at), 0);
}

// group_wait counts from the alert's arrival, not from startsAt, which vmalert backdates.
static void begin_group_wait(struct group *g, time_ns arrived_at)
{
    if (g->schedule.state == GROUP_IDLE) {
        g->schedule.state = GROUP_WAITING;
        clear_ticks(&g->schedule);
    }
    schedule_tick(g, TICK_REGULAR, group_wait_left(g, arrived_at));
}

static dur_ns old_alert_wait_left(const struct group *g, time_ns arrived_at)
{
    return group_wait_left(g, arrived_at) - MAX(g->route->group_wait - OLD_ALERT_WAIT_MAX, 0);
}

static bool can_be_inhibited(const struct group *g, const struct alert *a)
{
    return inhibitor_may_mute(g->dispatcher->opt.inhibitor, a->labels);
}

// Upstream hands over its notification log, but no alerts. Just after a swap, an early notification
// would lack those of an open incident, or list a warning that one of them inhibits.
static bool awaits_resends(const struct group *g)
{
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    const struct notify_log *log = &opt->ledger->opt.log;
    return env_mono(opt->env) <= add_saturated(opt->start_at, RESEND_TIME) &&
           log->has_seen_upstream_incident(log->owner);
}

static void begin_old_alert_wait(struct group *g, const struct alert *a, time_ns arrived_at)
{
    dur_ns left = old_alert_wait_left(g, arrived_at);
    bool is_gathered = can_be_inhibited(g, a) || awaits_resends(g);
    schedule_tick(g, TICK_REGULAR, is_gathered ? left : MIN(left, EVALUATION_WAIT));
}

static bool is_old_at(const struct group *g, const struct alert *a, time_ns at)
{
    return !g->notify.is_escalation_or_fallback &&
           sub_saturated(at + DUR_SECONDS(a->early_s), a->starts_at.t) > g->route->group_wait;
}

// Schedules the flush that upstream makes at once for an old alert (dispatch.h). After a reload,
// the alert may have arrived long ago, and have become old since.
static void flush_if_old(struct group *g, const struct alert *firing)
{
    time_ns now = env_now(group_env(g)), arrived_at = alert_changed_at(firing, now);
    if (is_old_at(g, firing, now))
        begin_old_alert_wait(g, firing, arrived_at);
    if (!is_old_at(g, firing, arrived_at) || g->schedule.old_alert_at ||
        old_alert_wait_left(g, arrived_at) <= 0)
        return;
    g->schedule.old_alert_at = arrived_at;
    schedule_tick(g, g->dispatcher->opt.old_alerts_skip_wait ? TICK_REGULAR : TICK_RECORD, 0);
}

void schedule_if_old(struct group *g, const struct alert *a)
{
    // A group that an old alert has reopened is active, and waits all the same.
    bool is_waiting = g->schedule.state == GROUP_WAITING || g->schedule.old_alert_at;
    if (is_waiting && !alert_is_resolved(a, env_now(group_env(g))))
        flush_if_old(g, a);
}

void schedule_resume(struct group *g, const struct alert *a, const struct ledger_record *r,
                     const struct ledger_episode *e)
{
    if (!episode_is_open(e))
        return;
    if (episode_awaits_flush(e)) {
        begin_group_wait(g, e->at);
        begin_old_alert_wait(g, a, e->at);
        g->schedule.old_alert_at = MIN(g->schedule.old_alert_at ?: TIME_MAX, e->at);
        return;
    }
    g->schedule.state = GROUP_ACTIVE;
    bool is_owed = !episode_awaits_resolution(e);
    schedule_tick(g, TICK_REGULAR, is_owed ? 0 : time_to_phase(g, r->last.flush_phase));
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
    if (!alert_is_resolved(a, now))
        begin_group_wait(g, alert_changed_at(a, now));
    else if (g->schedule.due[TICK_REGULAR] == MONO_NEVER)
        schedule_tick(g, TICK_REGULAR, group_wait_left(g, alert_changed_at(a, now)));
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_record *r = group_own_record(g, i);
        schedule_resume(g, a, r, ledger_episode(r, labels_xxh64(a->labels)));
    }
    schedule_if_old(g, a);
}

void schedule_reopen(struct group *g, const struct alert *a)
{
    time_ns now = env_now(group_env(g));
    if (alert_is_resolved(a, now))
        return;
    g->schedule.state = GROUP_ACTIVE;
    begin_group_wait(g, alert_changed_at(a, now));
    flush_if_old(g, a);
}

// ---- the second flush after an old alert -------------------------------------------------------

static void await_newcomers(struct group *g)
{
    dur_ns left = old_alert_wait_left(g, g->schedule.old_alert_at);
    if (left > 0 && !g->dispatcher->opt.old_alerts_skip_wait)
        schedule_tick(g, TICK_OLD_ALERT_WAIT, left);
}

static bool is_new_to_a_destination(const struct group *g, const struct alert *a)
{
    uint64_t hash = labels_xxh64(a->labels);
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        if (!episode_is_open(ledger_episode(group_record(g, i), hash)))
            return true;
    }
    return false;
}

// The second flush must page. One that only sent "resolved" would close the group, and each return
// of a flapping alert would then open a new one.
static bool is_newcomer(struct group *g, const struct alert *a)
{
    const struct notify_muters *m = pipeline_muters(g->dispatcher->opt.pipeline);
    time_ns now = env_now(group_env(g));
    if (alert_is_resolved(a, now) || alert_changed_at(a, now) <= g->notify.flush_phase)
        return false;
    if (!is_new_to_a_destination(g, a)) // it has only returned, or a peer has notified it
        return false;
    if (can_be_inhibited(g, a)) // its source has until the next regular flush, as with upstream
        return false;
    return !m->is_inhibited(m->owner, &g->notify, a->labels) &&
           !m->is_silenced(m->owner, &g->notify, a->labels);
}

static void end_old_alert_wait(struct group *g)
{
    g->schedule.due[TICK_OLD_ALERT_WAIT] = MONO_NEVER;
    for (size_t i = 0; i < g->entry_count; i++) {
        if (is_newcomer(g, g->entries[i]->alert)) {
            schedule_extra_flush(g, 0);
            return;
        }
    }
}

// ---- unconfirmed alerts ------------------------------------------------------------------------

void schedule_extra_flush(struct group *g, dur_ns wait)
{
    if (group_is_active(g))
        schedule_tick(g, TICK_CONFIRM, wait);
}

void schedule_confirmed(struct group *g)
{
    if (g->notify.flush_id > 0)
        schedule_extra_flush(g, CONFIRM_DELAY);
}

static void await_confirmation(struct group *g)
{
    time_ns now = env_now(group_env(g));
    g->schedule.due[TICK_CONFIRM] = MONO_NEVER;
    if (alerts_stats(g->dispatcher->opt.alerts).unconfirmed == 0)
        return;
    bool is_settled = pipeline_is_settled(g->dispatcher->opt.pipeline);
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct alert_restored *r = alert_restored(g->entries[i]->alert);
        if (!r)
            continue;
        if (!is_settled)
            schedule_tick(g, TICK_CONFIRM, CONFIRM_DELAY);
        else if (r->confirm_by > now && alert_is_resolved(&r->alert, now))
            schedule_tick(g, TICK_CONFIRM, r->confirm_by - now);
    }
}

// ---- escalations and fallbacks -----------------------------------------------------------------

void schedule_waits_check(struct group *g, dur_ns wait)
{
    schedule_tick(g, TICK_WAITS, wait);
}

void schedule_wait_over(struct group *g, time_ns since)
{
    time_ns recently = MAX(sub_saturated(env_now(group_env(g)), g->notify.group_interval), since);
    size_t notified = 0;
    const struct ledger_record *r;
    for (size_t i = 0; (r = group_next_record(g, &i)) != NULL;)
        notified += r->is_firing && r->last.sent_at > recently;
    g->schedule.state = GROUP_ACTIVE;
    schedule_tick(g, TICK_REGULAR,
                  notified == g->notify.integration_count ? g->notify.group_interval : 0);
}

// ---- running the ticks -------------------------------------------------------------------------

// A time interval that has begun while an old alert waited does not hold back what upstream would
// have sent before it.
time_ns schedule_muting_time(const struct group *g)
{
    time_ns now = env_now(group_env(g)), arrived_at = g->schedule.old_alert_at;
    return arrived_at && muting_is_on(g->route, group_env(g), now) && group_has_open_episode(g)
               ? arrived_at
               : now;
}

// Schedules the next regular tick, and returns the kind of the current one's flush. After an old
// alert, the intervals count from its arrival, as upstream's do.
static enum group_flush_kind advance_regular_tick(struct group *g)
{
    struct group_schedule *s = &g->schedule;
    time_ns now = env_now(group_env(g)), phase = now;
    dur_ns wait = g->notify.group_interval;
    bool is_between = false;
    s->due[TICK_OLD_ALERT_WAIT] = MONO_NEVER;
    if (s->old_alert_at) {
        await_newcomers(g);
        phase = s->old_alert_at;
        wait = time_to_phase(g, phase);
        is_between = sub_saturated(now, phase) < g->notify.group_interval;
    }
    s->due[TICK_REGULAR] = add_saturated(env_mono(group_env(g)), wait);
    s->due[TICK_RECORD] = MONO_NEVER;
    s->old_alert_at = 0;
    g->notify.flush_phase = phase;
    return is_between ? FLUSH_EXTRA : FLUSH_REGULAR;
}

static void run_ticks(struct group *g)
{
    struct group_schedule *s = &g->schedule;
    s->due[TICK_WAITS] = MONO_NEVER;
    if (g->notify.is_escalation_or_fallback &&
        !g->rerouted) // first, so that a flush sees the result
        wait_ops_of(g)->check(g);
    if (s->due[TICK_OLD_ALERT_WAIT] <= env_mono(group_env(g)))
        end_old_alert_wait(g);
    mono_ns now = env_mono(group_env(g));
    if (s->due[TICK_CONFIRM] <= now && !pipeline_is_settled(g->dispatcher->opt.pipeline))
        s->due[TICK_CONFIRM] = now + CONFIRM_DELAY;
    if (earliest_tick(s) > now || s->due[TICK_WAITS] <= now) {
        arm(g);
        return;
    }
    bool is_regular = next_regular_tick(g) <= now;
    if (!is_regular && s->due[TICK_RECORD] <= now) {
        s->due[TICK_RECORD] = add_saturated(now, g->notify.group_interval);
        arm(g);
        group_flush(g, FLUSH_RECORD, env_now(group_env(g)));
        return;
    }
    if (!is_regular && s->due[TICK_CONFIRM] > now && !unmute_check(g)) {
        arm(g);
        return;
    }
    time_ns tick = schedule_muting_time(g);
    enum group_flush_kind kind = is_regular ? advance_regular_tick(g) : FLUSH_EXTRA;
    if (s->due[TICK_PEER_PHASE] <= now)
        s->due[TICK_PEER_PHASE] = MONO_NEVER;
    if (s->state == GROUP_WAITING)
        s->state = GROUP_ACTIVE;
    unmute_flush_begins(g);
    await_confirmation(g);
    arm(g);
    if (!g->rerouted || rerouted_tick(g->rerouted))
        group_flush(g, kind, tick);
}

static void on_ready(void *owner)
{
    struct dispatcher *d = owner;
    struct list *node = NULL;
    for (int i = 0; i < DISPATCH_FLUSHES_PER_ITERATION && (node = list_take_first(&d->ready)); i++)
        run_ticks(list_item(node, struct group, schedule.ready_node));
    if (!list_is_empty(&d->ready))
        env_timer_after(d->opt.env, &d->flush_timer, 0);
}

void schedule_start(struct dispatcher *d)
{
    list_init(&d->ready);
    timer_init(&d->flush_timer, on_ready, d);
    unmute_start(d);
}

void schedule_stop(struct dispatcher *d)
{
    env_timer_cancel(d->opt.env, &d->flush_timer);
    unmute_stop(d);
}
