// SPDX-License-Identifier: Apache-2.0
// Runs the checks of escalations and fallbacks, and acts on their results.
//
// Their groups are flushed like any other, but notify only the alerts whose wait is over. "Checks"
// between the flushes find out when that is.
#include "alertmanager/dispatch/loop/loop.h"

#define ALERTS_PER_MS 10
#define CHECK_SLICE   4096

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

// The flush may be the page that a higher level awaits. That level's wait then begins now, and not
// up to ten seconds later, at its next periodic check.
void waits_check_levels_above(const struct group *flushed)
{
    if (waits_is_empty(flushed->dispatcher->opt.waits)) // saves a lookup per alert and flush
        return;
    for (size_t i = 0; i < flushed->entry_count; i++) {
        const struct labels *labels = flushed->entries[i]->alert->labels;
        each_group_entry (m, alert_entries_find(flushed->dispatcher, labels)) {
            if (m->group == flushed) // a group awaits no page of its own
                continue;
            if (m->mark.awaits_page)
                waits_check_soon(m->group);
        }
    }
}

bool group_awaits_flush_after_interval(const struct group *g)
{
    return g->schedule.time_muting != TIME_UNMUTED &&
           g->schedule.due[TICK_UNMUTE_LIMIT] != MONO_NEVER;
}

time_ns group_due_at(const struct group *g, const struct labels *labels)
{
    mono_ns at = g->escalation ? escalation_due_at(g, labels) : fallback_page_at(g, labels);
    // The lead's wait is over at 07:50, in a time interval that mutes the lead until 08:00. The
    // page then waits for the group's next flush, at 08:03.
    if (group_awaits_flush_after_interval(g) && at != TIME_MIN && at <= group_mono_now(g))
        at = unmute_flush_at(g);
    return at == MONO_NEVER ? 0 : add_saturated(at, env_epoch(g->dispatcher->opt.env));
}

// ---- an escalation -----------------------------------------------------------------------------

// Returns how the alert is handled now, or WAIT_NOT_ENDED if it is unhandled. This also arranges
// that the end of a silence or an acknowledgement is noticed in time.
static enum wait_end find_handling_and_watch_its_end(struct group *g, const struct alert *a,
                                                     time_ns now)
{
    const struct notify_muters *muters = pipeline_muters(g->dispatcher->opt.pipeline);
    if (muters->is_inhibited(muters->owner, &g->notify, a->labels))
        return WAIT_MUTED;
    if (muters->is_silenced(muters->owner, &g->notify, a->labels)) {
        // The silence may end before any flush of the ordinary route has seen it.
        each_paging_entry (m, g, a)
            unmute_watch_silence(m);
        return WAIT_MUTED;
    }
    const struct ack *ack = acks_covering(g->dispatcher->opt.acks, a, now);
    if (!ack)
        return WAIT_NOT_ENDED;
    schedule_waits_check(g, ack->ends_at - now);
    return WAIT_ACKNOWLEDGED;
}

static void update_wait(struct group *g, struct group_entry *m, time_ns now)
{
    const struct alert *a = m->alert;
    struct wait w = escalation_wait_of(g, a->labels);
    if (alert_is_resolved(a, now)) {
        escalation_update_resolved(g, m, &w, now);
    } else if (escalation_update_firing(g, m, &w, find_handling_and_watch_its_end(g, a, now))) {
        each_paging_entry (ordinary, g, a) {
            if (levels_needs_flush_for_reminder(ordinary, &w))
                schedule_extra_flush(ordinary->group, 0);
        }
    }
    if (escalation_add_to_check(g, m, &w, now))
        schedule_waits_check(g, waits_check_interval(levels_shortest_wait(g, a)));
}

static void share_wait(struct group *g, struct group_entry *m, time_ns now)
{
    struct wait w = escalation_wait_of(g, m->alert->labels);
    if (!escalation_share_wait(g, m, &w, now))
        return;
    // The escalation's wait already runs, for example for another alert of the group. If this
    // alert's delayed page waited for the regular flush, the escalation could overtake it.
    each_paging_entry (ordinary, g, m->alert) {
        if (levels_is_page_delayed(ordinary, &w))
            schedule_extra_flush(ordinary->group, 0);
    }
}

// Flushes the group if its wait is over, and otherwise schedules a check for the end of the wait.
static void finish_check(struct group *g)
{
    struct escalation *e = g->escalation;
    const struct dispatcher_options *opt = &g->dispatcher->opt;
    bool was_due = e->is_due;
    escalation_conclude_check(g);

    // The periodic checks alone could page the lead up to ten seconds late.
    mono_ns over_at = add_saturated(e->since, g->route->wait);
    if (e->since != MONO_NEVER && over_at > group_mono_now(g))
        schedule_waits_check(g, over_at - group_mono_now(g));

    // The escalation has just become due, and does not wait for the group's next regular flush.
    if (e->is_due && !was_due)
        schedule_wait_over(g, over_at);

    bool is_waiting = e->due_at != MONO_NEVER && !e->is_due;
    pipeline_report_waits(opt->pipeline, &g->notify, is_waiting ? e->check.unhandled_count : 0,
                          add_saturated(e->due_at, env_epoch(opt->env)));
    e->check.pass = CHECK_IDLE;
}

// Returns false if the time slice ends first. A large group then does not block other work.
static bool run_pass(struct group *g, struct slice *slice)
{
    struct escalation_check *c = &g->escalation->check;
    time_ns now = env_now(g->dispatcher->opt.env);
    for (; c->next < g->entry_count; c->next++) {
        if (!slice_has_time(slice))
            return false;
        if (c->pass == CHECK_UPDATING)
            update_wait(g, g->entries[c->next], now);
        else
            share_wait(g, g->entries[c->next], now);
    }
    c->next = 0;
    return true;
}

static void check_escalation(struct group *g)
{
    struct escalation_check *c = &g->escalation->check;
    struct slice slice = slice_begin(g->dispatcher->opt.env, CHECK_SLICE);

    // This peer has just started. The other peers may know of a wait, a silence or an
    // acknowledgement that it lacks, so it could restart a wait or page the lead needlessly.
    if (!pipeline_is_settled(g->dispatcher->opt.pipeline)) {
        schedule_waits_check(g, WAITS_CHECK_INTERVAL_MIN);
        return;
    }
    alerts_follow_clock(g->dispatcher->opt.alerts);

    bool is_under_way = c->pass > CHECK_IDLE; // an earlier time slice has begun this check
    if (!is_under_way)
        *c = (struct escalation_check){.pass = CHECK_UPDATING,
                                       .unhandled_since = MONO_NEVER,
                                       .resolved_since = MONO_NEVER,
                                       .expected_since = MONO_NEVER,
                                       .ordinary_page_at = MONO_NEVER,
                                       .handled_at = TIME_MIN};
    if (c->pass == CHECK_UPDATING && run_pass(g, &slice))
        c->pass = CHECK_SHARING;
    if (c->pass == CHECK_SHARING && run_pass(g, &slice))
        finish_check(g);
    else
        schedule_waits_check(g, 0); // the next time slice continues the check
}

// ---- a fallback --------------------------------------------------------------------------------

static void check_fallback(struct group *g)
{
    const struct fallback_status status = fallback_check(g);
    g->next_fallback_at = status.next_due_at;
    if (status.check_in != DUR_MAX)
        schedule_waits_check(g, status.check_in);
    if (status.is_any_newly_due) // the page does not wait for the group's next regular flush
        schedule_wait_over(g, TIME_MIN);
    pipeline_report_waits(g->dispatcher->opt.pipeline, &g->notify, status.waiting_count,
                          add_saturated(status.next_due_at, env_epoch(group_env(g))));
}

void waits_check(struct group *g)
{
    (g->escalation ? check_escalation : check_fallback)(g);
}
