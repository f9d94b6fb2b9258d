// SPDX-License-Identifier: Apache-2.0
// What an escalation needs to know about the other groups of an alert. Each has a level: 0 for an
// ordinary route, which pages the person on call, and its wait for an escalation.
#include "alertmanager/dispatch/dispatch_internal.h"
#include "alertmanager/dispatch/muting.h"

static struct group_entry *entries_of(const struct group *g, const struct alert *a)
{
    return alert_entries_find(g->dispatcher, a->labels);
}

static bool is_unmuted(const struct group *g)
{
    return g->notify.integration_count > 0 &&
           !muting_is_on(g->route, group_env(g), schedule_muting_time(g));
}

static struct group_entry *next_paging(struct group_entry *from)
{
    each_group_entry (m, from) {
        if (!m->group->notify.is_escalation_or_fallback && is_unmuted(m->group))
            return m;
    }
    return NULL;
}

// Iterates over the alert's entries in the groups that page the person on call.
#define each_paging_entry(m, g, a)                                                                 \
    for (struct group_entry *m = next_paging(entries_of(g, a)); (m);                               \
         (m) = next_paging(entry_next(m)))

// ---- pages -------------------------------------------------------------------------------------

// Returns whether a flush of the group has found the alert's page due. It is then owed to every
// integration. One that keeps failing may owe it before that flush, since each retry plans again.
static bool was_page_due(const struct group *g, const struct alert *a, uint64_t hash)
{
    const struct ack *ack = acks_find(g->dispatcher->opt.acks, a->labels);
    const struct notify_alert shown = {.starts_at = a->starts_at,
                                       .former_last_starts_at = ack_former_last_starts_at(ack, a)};
    bool is_owed_to_all = true;
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_record *r = group_record(g, i);
        const struct ledger_episode *e = ledger_episode(r, hash);
        if (episode_is_sent(e, &shown))
            return true;
        is_owed_to_all &= episode_owes_firing(e) && e->stage != STAGE_EARLY;
    }
    return is_owed_to_all;
}

// Returns whether a silence or time interval has left the page or reminder to a later flush.
static bool is_page_delayed(const struct group_entry *m, const struct wait *w)
{
    bool needs_reminder = wait_end_is_handled(w->end) && !wait_is_running(w);
    return m->mark.was_silenced ||
           (m->group->schedule.time_muting != TIME_UNMUTED &&
            (needs_reminder || !was_page_due(m->group, m->alert, w->alert)));
}

static bool is_muted_at(const struct group *g, mono_ns at)
{
    return muting_is_on(g->route, group_env(g), add_saturated(at, env_epoch(group_env(g))));
}

static mono_ns page_at(const struct group_entry *m, const struct wait *w)
{
    mono_ns now = env_mono(group_env(m->group));
    if (is_page_delayed(m, w))
        return unmute_flush_at(m->group);
    return group_is_planning(m->group) || was_page_due(m->group, m->alert, w->alert)
               ? now
               : group_next_tick(m->group);
}

// A page that a time interval would mute, but not its escalation, cannot be delayed.
mono_ns levels_ordinary_page_at(const struct group *g, const struct alert *a, const struct wait *w)
{
    mono_ns now = env_mono(group_env(g)), first = MONO_NEVER, last_delayed = TIME_MIN;
    each_paging_entry (m, g, a) {
        mono_ns at = page_at(m, w);
        first = MIN(first, at);
        if (is_page_delayed(m, w))
            last_delayed =
                MAX(last_delayed, is_muted_at(m->group, at) && !is_muted_at(g, at) ? now : at);
    }
    if (last_delayed != TIME_MIN)
        return last_delayed;
    return first == MONO_NEVER ? now : first;
}

void levels_flush_delayed_pages(const struct group *g, const struct alert *a, const struct wait *w)
{
    each_paging_entry (m, g, a) {
        if (is_page_delayed(m, w))
            schedule_extra_flush(m->group, 0);
    }
}

void levels_watch_silence(const struct group *g, const struct alert *a)
{
    each_paging_entry (m, g, a)
        unmute_watch_silence(m);
}

// ---- the order of the levels -------------------------------------------------------------------

// A level that divides this one's group is none below it. If the alerts come and go, each of its
// groups may end within its wait, while this group fires on.
static bool is_lower(const struct group *other, const struct group *g)
{
    const struct labels *theirs = other->notify.group_labels;
    bool is_below = other->escalation && other->route->wait < g->route->wait;
    for (size_t i = 0; is_below && i < theirs->count; i++)
        is_below = labels_value(g->notify.group_labels, labels_name_at(theirs, i), NULL).n > 0;
    return is_below;
}

// Of several escalations with the same wait, the first one to be due counts.
static const struct group_entry *escalation_below(const struct group *g, const struct alert *a)
{
    const struct group_entry *below = NULL;
    each_group_entry (m, entries_of(g, a)) {
        const struct group *other = m->group;
        if (!is_lower(other, g) || !is_unmuted(other))
            continue;
        dur_ns above = below ? other->route->wait - below->group->route->wait : 1;
        if (above > 0 ||
            (above == 0 && other->escalation->due_at < below->group->escalation->due_at))
            below = m;
    }
    return below;
}

// Returns the wait of a level between the two that was muted before its page, or MONO_NEVER. It has
// begun with the page that now is the one below.
static mono_ns skipped_since(const struct group *g, const struct alert *a, const struct wait *w,
                             dur_ns below)
{
    each_group_entry (m, entries_of(g, a)) {
        const struct escalation *e = m->group->escalation;
        if (is_lower(m->group, g) && m->group->route->wait > below && !e->is_due &&
            e->due_at != MONO_NEVER && e->since != MONO_NEVER && e->since > w->ended_at)
            return e->since;
    }
    return MONO_NEVER;
}

// The real clock advances between two readings, so a page that is due "now" needs a later one.
static bool has_come(const struct group *g, mono_ns at)
{
    return at <= env_mono(group_env(g));
}

struct wait_start levels_wait_start(const struct group *g, const struct alert *a,
                                    const struct wait *w)
{
    mono_ns now = env_mono(group_env(g));
    if (is_muted_at(g, now))
        return (struct wait_start){.since = MONO_NEVER};
    const struct group_entry *below = escalation_below(g, a);
    mono_ns since = skipped_since(g, a, w, below ? below->group->route->wait : 0);
    if (since != MONO_NEVER)
        return (struct wait_start){since, .is_now = true};
    mono_ns ordinary_at = levels_ordinary_page_at(g, a, w), at = MAX(ordinary_at, now);
    if (!below)
        return (struct wait_start){at, .is_now = has_come(g, at)};
    const struct escalation *e = below->group->escalation;
    if (e->due_at == MONO_NEVER) // it has yet to be checked
        return (struct wait_start){.since = at};
    at = MAX(at, e->is_due ? page_at(below, w) : e->due_at);
    return (struct wait_start){at - below->group->route->wait,
                               .is_now = e->is_due && has_come(g, at)};
}

dur_ns levels_shortest_wait(const struct group *g, const struct alert *a)
{
    dur_ns shortest = g->route->wait;
    for (struct group_entry *m = entries_of(g, a); m; m = entry_next(m)) {
        const struct route *route = entry_route(m);
        if (route->is_escalation && route->wait > 0)
            shortest = MIN(shortest, route->wait);
    }
    return shortest;
}

// The reminder after a silence or time interval waits, as any notification after one does.
void levels_flush_reminders(const struct group *g, const struct alert *a, const struct wait *w)
{
    each_paging_entry (m, g, a) {
        bool waits = w->end == WAIT_MUTED && is_page_delayed(m, w);
        if (!waits && was_page_due(m->group, a, w->alert))
            schedule_extra_flush(m->group, 0);
    }
}

void levels_schedule_checks_above(const struct group *g)
{
    for (size_t i = 0; i < g->entry_count && !waits_is_empty(g->dispatcher->opt.waits); i++) {
        each_group_entry (m, entries_of(g, g->entries[i]->alert)) {
            if (m->mark.awaits_page && m->group != g)
                waits_check_soon(m->group);
        }
    }
}
