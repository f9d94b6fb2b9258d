// SPDX-License-Identifier: Apache-2.0
// Runs the ticks that are due (schedule.c), and begins the flushes.
#include "alertmanager/dispatch/loop/loop.h"

// ---- the second flush after an old alert -------------------------------------------------------

// An old alert that cannot be inhibited pages at 10:00:01, and a second such alert joins its group
// at 10:00:10. That "newcomer" must not wait for group_interval. If it still fires when the
// old-alert wait ends at 10:00:30, the group gets a second flush then.
static void schedule_second_flush_check(struct group *g)
{
    dur_ns left = old_alert_wait_left(g, g->schedule.old_alert_at);
    if (left <= 0) // the first flush has waited the whole time
        return;
    if (g->dispatcher->opt.old_alerts_skip_wait) // the flag asks for upstream's single flush
        return;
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

// Returns whether the alert would page in the second flush. A flush that only sent "resolved" would
// close the group. Each return of a flapping alert would then open a new group, and page again.
static bool is_newcomer(struct group *g, const struct alert *a)
{
    const struct notify_muters *m = pipeline_muters(g->dispatcher->opt.pipeline);
    time_ns now = env_now(group_env(g));
    if (alert_is_resolved(a, now))
        return false;
    if (alert_changed_at(a, now) <= g->notify.flush_phase) // it was there for the first flush
        return false;
    if (!is_new_to_a_destination(g, a)) // it has only returned, or a peer has notified it
        return false;
    // As with upstream, the alert's inhibitor has until the next regular flush to arrive.
    if (alert_can_be_inhibited(g, a))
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

// ---- running the ticks -------------------------------------------------------------------------

// A flush that begins now may have to leave out restored alerts. This schedules another flush for
// the time when they can be notified, so that they do not wait for group_interval.
static void schedule_for_restored_alerts(struct group *g)
{
    time_ns now = env_now(group_env(g));
    g->schedule.due[TICK_EXTRA] = MONO_NEVER;
    if (alerts_stats(g->dispatcher->opt.alerts).unconfirmed == 0) // no alert is restored
        return;
    bool is_settled = pipeline_is_settled(g->dispatcher->opt.pipeline);
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct alert_restored *r = alert_restored(g->entries[i]->alert);
        if (!r)
            continue;
        // Until the gossip has settled, a peer may yet report that the alert has resolved.
        if (!is_settled) {
            schedule_tick(g, TICK_EXTRA, CONFIRM_DELAY);
            continue;
        }
        // "Resolved" for a restored alert may wait until confirm_by. By then a sender that still
        // sees the alert fire has posted it again.
        if (r->confirm_by > now && alert_is_resolved(&r->alert, now))
            schedule_tick(g, TICK_EXTRA, r->confirm_by - now);
    }
}

// Schedules the next regular tick, and returns the kind of the flush that is due now.
static enum group_flush_kind advance_regular_tick(struct group *g)
{
    struct group_schedule *s = &g->schedule;
    time_ns now = env_now(group_env(g)), phase = now;
    dur_ns wait = g->notify.group_interval;
    bool is_between = false;
    s->due[TICK_OLD_ALERT_WAIT] = MONO_NEVER;

    // An old alert arrives at 10:00:00, and pages at 10:00:30. Upstream has flushed at the arrival,
    // so the next regular flush is at 10:05:00. The flush at 10:00:30 lies between two of
    // upstream's flushes.
    if (s->old_alert_at) {
        schedule_second_flush_check(g);
        phase = s->old_alert_at;
        wait = group_time_to_phase(g, phase);
        is_between = sub_saturated(now, phase) < g->notify.group_interval;
    }
    s->due[TICK_REGULAR] = add_saturated(env_mono(group_env(g)), wait);
    s->due[TICK_RECORD] = MONO_NEVER;
    s->old_alert_at = 0;
    g->notify.flush_phase = phase;
    return is_between ? FLUSH_EXTRA : FLUSH_REGULAR;
}

// Runs the ticks that flush nothing themselves, but may make a flush due.
static void run_checks(struct group *g)
{
    struct group_schedule *s = &g->schedule;
    s->due[TICK_WAITS] = MONO_NEVER;
    // A group that only closes an incident under a former group key has no entries, and so no
    // waits.
    if (g->notify.is_escalation_or_fallback && !g->rerouted)
        waits_check(g);
    if (s->due[TICK_OLD_ALERT_WAIT] <= env_mono(group_env(g)))
        end_old_alert_wait(g);
}

static void begin_flush(struct group *g, bool is_regular, mono_ns now)
{
    struct group_schedule *s = &g->schedule;
    time_ns tick = muting_time(g);
    enum group_flush_kind kind = is_regular ? advance_regular_tick(g) : FLUSH_EXTRA;
    if (s->due[TICK_PEER_PHASE] <= now) // from now on, the regular ticks have the peer's phase
        s->due[TICK_PEER_PHASE] = MONO_NEVER;
    if (s->state == GROUP_WAITING)
        s->state = GROUP_ACTIVE;
    unmute_flush_begins(g);
    schedule_for_restored_alerts(g);
    schedule_set_timer(g);

    // A group for a former group key is not flushed if another group sends its notifications, or if
    // its incident has closed.
    enum rerouted_step step = g->rerouted ? rerouted_prune(g->rerouted) : REROUTED_FLUSH;
    if (step == REROUTED_FLUSH)
        group_flush(g, kind, tick);
    else if (step == REROUTED_FREE)
        group_dissolve(g);
}

static void run_ticks(struct group *g)
{
    struct group_schedule *s = &g->schedule;
    run_checks(g);
    mono_ns now = env_mono(group_env(g));

    // Until the gossip has settled, an extra flush would leave out the restored alerts again.
    if (s->due[TICK_EXTRA] <= now && !pipeline_is_settled(g->dispatcher->opt.pipeline))
        s->due[TICK_EXTRA] = now + CONFIRM_DELAY;

    if (schedule_earliest(s) > now) { // only checks were due, and they need no flush
        schedule_set_timer(g);
        return;
    }
    // The check of a large group's waits takes several time slices. A flush must see its whole
    // result.
    if (s->due[TICK_WAITS] <= now) {
        schedule_set_timer(g);
        return;
    }
    if (next_regular_tick(g) <= now) {
        begin_flush(g, true, now);
        return;
    }
    if (s->due[TICK_RECORD] <= now) { // an old alert has arrived: record its page, and send nothing
        s->due[TICK_RECORD] = add_saturated(now, g->notify.group_interval);
        schedule_set_timer(g);
        group_flush(g, FLUSH_RECORD, env_now(group_env(g)));
        return;
    }
    // An extra flush was requested, or else a silence or a time interval may have ended.
    if (s->due[TICK_EXTRA] <= now || unmute_check(g))
        begin_flush(g, false, now);
    else
        schedule_set_timer(g);
}

// Runs a limited number of groups, so that the API and the gossip stay responsive in an alert
// storm.
static void on_ready(void *owner)
{
    struct dispatcher *d = owner;
    struct list *node = NULL;
    for (int i = 0; i < DISPATCH_FLUSHES_PER_ITERATION && (node = list_take_first(&d->ready)); i++)
        run_ticks(list_item(node, struct group, schedule.ready_node));
    if (!list_is_empty(&d->ready))
        env_timer_after(d->opt.env, &d->flush_timer, 0);
}

// Nothing is sent during --dispatch.start-delay, but an old alert's page is still recorded as owed.
// If the delay lasts until 10:02:30, an alert that ends at 10:01 is then notified at 10:02:30.
static void record_during_start_delay(struct group *g)
{
    if (g->schedule.due[TICK_RECORD] <= env_mono(group_env(g)))
        group_flush(g, FLUSH_RECORD, env_now(group_env(g)));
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

void ticks_init_group(struct group *g)
{
    schedule_clear(&g->schedule);
    timer_init(&g->schedule.timer, on_timer, g);
    group_connect_pipeline(g);
}

// ---- starting and stopping ---------------------------------------------------------------------

static void on_start(void *owner)
{
    struct dispatcher *d = owner;
    if (!invariant(d->state == DISPATCHER_DELAYED))
        return;
    d->state = DISPATCHER_RUNNING;
    env_timer_after(d->opt.env, &d->flush_timer, 0);
}

void ticks_start(struct dispatcher *d)
{
    if (d->state != DISPATCHER_MATCHING)
        return;
    d->state = DISPATCHER_DELAYED;
    if (d->opt.start_at <= env_mono(d->opt.env)) {
        on_start(d);
        return;
    }
    env_timer_set(d->opt.env, &d->start_timer, d->opt.start_at);
    // Old alerts may have opened groups while the dispatcher was loading.
    list_each (node, &d->ready)
        record_during_start_delay(list_item(node, struct group, schedule.ready_node));
}

void ticks_init(struct dispatcher *d)
{
    list_init(&d->ready);
    timer_init(&d->flush_timer, on_ready, d);
    timer_init(&d->start_timer, on_start, d);
    unmute_start(d);
}

void ticks_stop(struct dispatcher *d)
{
    env_timer_cancel(d->opt.env, &d->start_timer);
    env_timer_cancel(d->opt.env, &d->flush_timer);
    unmute_stop(d);
}
