// SPDX-License-Identifier: Apache-2.0
// Flushes a group when what has withheld its notification has ended.
//
// The end of an acknowledgement or a hold is flushed at once. The end of a silence or time interval
// waits for the regular flush, as in upstream, since alerts often outlast maintenance by a minute.
// It gets a flush of its own only if the regular one would be too late.
#include "alertmanager/dispatch/loop/loop.h"

#define SILENCES_SLICE 4096 // the most groups checked for unmuting in one loop iteration

// ---- scheduling the checks ---------------------------------------------------------------------

void group_silenced_for(struct group *g, dur_ns left)
{
    if (group_is_active(g))
        schedule_tick(g, TICK_UNMUTE_CHECK,
                      MIN(left, g->notify.group_interval) + UNMUTE_CHECK_DELAY);
}

void group_time_muted(struct group *g, enum notify_suppression how)
{
    g->schedule.time_muting = how == SUPPRESSED_ACTIVE_INTERVAL ? TIME_INACTIVE : TIME_MUTED;
    group_silenced_for(g, DUR_MINUTES(1) - env_now(group_env(g)) % DUR_MINUTES(1));
}

void unmute_watch_silence(struct group_entry *m)
{
    if (m->mark.was_silenced || !group_is_active(m->group))
        return;
    m->mark.was_silenced = true;
    group_silenced_for(m->group, 0);
}

static void on_silences_slice(void *owner)
{
    struct dispatcher *d = owner;
    if (!d->silences_walk.map)
        d->has_muting_changed = false;
    for (struct slice slice = slice_begin(d->opt.env, SILENCES_SLICE); slice_has_time(&slice);) {
        struct group *g = map_walk_next(&d->groups, &d->silences_walk);
        if (!g) {
            if (d->has_muting_changed)
                dispatcher_muting_changed(d);
            return;
        }
        const mono_ns *due = g->schedule.due;
        if (MIN(due[TICK_UNMUTE_CHECK], due[TICK_UNMUTE_LIMIT]) != MONO_NEVER)
            schedule_tick(g, TICK_UNMUTE_CHECK, 0);
    }
    env_timer_after(d->opt.env, &d->silences_timer, 0);
}

void dispatcher_muting_changed(struct dispatcher *d)
{
    d->has_muting_changed = true;
    if (d->state == DISPATCHER_RUNNING)
        dispatcher_ensure_timer(d, &d->silences_timer, UNMUTE_CHECK_DELAY);
}

void unmute_start(struct dispatcher *d)
{
    timer_init(&d->silences_timer, on_silences_slice, d);
}

void unmute_stop(struct dispatcher *d)
{
    env_timer_cancel(d->opt.env, &d->silences_timer);
    map_walk_end(&d->silences_walk);
}

// ---- acknowledgements and holds ----------------------------------------------------------------

static bool is_still_acknowledged(struct group *g, const struct alert *a, time_ns now)
{
    const struct ack *ack = acks_covering(g->dispatcher->opt.acks, a, now);
    if (ack)
        group_silenced_for(g, ack->ends_at - now);
    return ack || alert_is_resolved(a, now);
}

void unmute_watch_hold(struct group *g, const struct alert *held)
{
    struct alert_mark *mark = group_alert_mark(g, held->labels);
    if (mark)
        mark->was_held = true;
    group_silenced_for(g, 0);
}

// The flush waits for the last of the held alerts, so that their resolutions are one notification.
static bool has_hold_ended(struct group *g, time_ns now)
{
    const struct alerts *alerts = g->dispatcher->opt.alerts;
    bool is_any_over = false;
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct group_entry *entry = g->entries[i];
        if (!entry->mark.was_held || !alert_is_resolved(entry->alert, now))
            continue;
        if (!alerts_is_over(alerts, entry->alert, now)) {
            group_silenced_for(g, 0);
            return false;
        }
        is_any_over |= !alert_is_resolution(entry->alert);
    }
    return is_any_over;
}

// ---- the check ---------------------------------------------------------------------------------

enum unmuting { STILL_MUTED, FLUSH_LATER, FLUSH_NOW };

// As a side effect, the muters schedule the next check for whatever is still muted.
static enum unmuting find_unmuting(struct group *g)
{
    const struct notify_muters *m = pipeline_muters(g->dispatcher->opt.pipeline);
    time_ns now = env_now(group_env(g));
    enum unmuting found = STILL_MUTED;
    if (g->schedule.time_muting != TIME_UNMUTED) {
        if (m->is_inactive(m->owner, &g->notify, now) ||
            m->is_time_muted(m->owner, &g->notify, now))
            return STILL_MUTED;
        found = FLUSH_LATER;
    }
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct group_entry *entry = g->entries[i];
        if (entry->mark.was_silenced && !m->is_silenced(m->owner, &g->notify, entry->alert->labels))
            found = FLUSH_LATER;
        if (entry->mark.was_acknowledged && !is_still_acknowledged(g, entry->alert, now))
            return FLUSH_NOW;
    }
    return has_hold_ended(g, now) ? FLUSH_NOW : found;
}

bool unmute_check(struct group *g)
{
    mono_ns *due = g->schedule.due;
    due[TICK_UNMUTE_CHECK] = MONO_NEVER;
    enum unmuting found = find_unmuting(g);
    if (found != FLUSH_LATER) {
        due[TICK_UNMUTE_LIMIT] = MONO_NEVER;
        return found == FLUSH_NOW;
    }
    schedule_tick(g, TICK_UNMUTE_LIMIT, unmute_time_to_limit(g));
    return due[TICK_UNMUTE_LIMIT] <= env_mono(group_env(g));
}

void unmute_flush_begins(struct group *g)
{
    struct group_schedule *s = &g->schedule;
    s->due[TICK_UNMUTE_CHECK] = s->due[TICK_UNMUTE_LIMIT] = MONO_NEVER;
    s->time_muting = TIME_UNMUTED;
    for (size_t i = 0; i < g->entry_count; i++) {
        struct alert_mark *mark = &g->entries[i]->mark;
        mark->was_silenced = mark->was_acknowledged = mark->was_held = false;
    }
}
