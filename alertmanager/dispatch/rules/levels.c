// SPDX-License-Identifier: Apache-2.0
// Puts the routes of one alert in order, so that each escalation knows when its wait begins.
//
// In upstream, the routes that an alert matches are independent: each has its own group and timers.
// A route with `escalation: true` must not be independent, since it may only page after the person
// before it has had time to acknowledge. Its group_wait is called its "wait". The "ordinary"
// routes, which page the person on call, are the lowest "level". The escalations follow in the
// order of their waits. groups/groups.h explains the other words.
//
// A level's wait begins when the page to the level below is due, and lasts for the difference of
// their waits. Suppose that the lead's route waits 10m and the manager's 15m. If the person on call
// is paged at 10:00, the lead is due at 10:10 and the manager at 10:15. If the lead's page is due
// only at 10:12, the manager's moves to 10:17. "Due" does not mean delivered: a receiver that fails
// must not delay the next level. All examples have these levels, and a group_interval of 5m.
//
// Below, `g` is the escalation's group, and `w` is the alert's wait in that group.
#include "alertmanager/dispatch/rules/rules.h"

static struct group_entry *entries_of(const struct group *g, const struct alert *a)
{
    return alert_entries_find(g->dispatcher, a->labels);
}

// A level that cannot page is skipped. The levels above it would otherwise wait for a page that
// never comes.
static bool can_page_now(const struct group *group)
{
    if (group->notify.integration_count == 0) // its receiver is empty
        return false;
    return !muting_is_on(group->route, group_env(group), muting_time(group));
}

// Returns whether a time interval mutes the group's route at that time.
static bool is_time_muted_at(const struct group *group, mono_ns at)
{
    struct env *env = group_env(group);
    return muting_is_on(group->route, env, add_saturated(at, env_epoch(env)));
}

struct group_entry *levels_next_paging_entry(struct group_entry *from)
{
    each_group_entry (m, from) {
        if (m->group->notify.is_escalation_or_fallback) // it does not page the person on call
            continue;
        if (can_page_now(m->group))
            return m;
    }
    return NULL;
}

// ---- when a page is due ------------------------------------------------------------------------

// Returns whether a flush of the group has already found a page due for the current outage. The
// ledger has an "episode" for each integration, which says whether the page is sent or still owed.
//
// A flush makes the page owed to all integrations at once, so one of them is not enough. If a
// webhook keeps failing, its retry at 10:03 picks up an alert of 10:02, while the pager beside it
// receives that alert only with the flush at 10:05. Counting the retry could page the lead first.
static bool has_flush_found_page_due(const struct group *group, const struct alert *a,
                                     uint64_t hash)
{
    size_t owed_count = 0;
    for (size_t i = 0; i < group->notify.integration_count; i++) {
        const struct ledger_episode *e = ledger_episode(group_record(group, i), hash);
        if (outage_is_sent(group->dispatcher->opt.acks, a, e))
            return true;
        // An alert that arrives with an old startsAt is recorded as owed before its first flush.
        // The escalation's wait must not begin before that flush.
        if (e->stage == STAGE_EARLY)
            continue;
        if (episode_owes_firing(e))
            owed_count++;
    }
    return owed_count == group->notify.integration_count;
}

// Returns whether a silence or time interval has kept back the page, which now awaits a flush. As
// in upstream, a silence that ends at 10:01 leaves the page to the regular flush at 10:05. The
// lead's wait must count from 10:05.
bool levels_is_page_delayed(const struct group_entry *m, const struct wait *w)
{
    if (m->mark.was_silenced) // the alert has been silenced since the group's last flush began
        return true;
    if (m->group->schedule.time_muting == TIME_UNMUTED) // no time interval has muted the last flush
        return false;

    // The time interval has also kept back a reminder, although the first page was sent long ago.
    bool needs_reminder = wait_end_is_handled(w->end) && !wait_is_running(w);
    if (needs_reminder)
        return true;
    return !has_flush_found_page_due(m->group, m->alert, w->alert);
}

// An acknowledgement runs out at 10:22. The person on call is reminded at 10:22, and not with the
// regular flush at 10:25. The lead follows at 10:32.
bool levels_needs_flush_for_reminder(const struct group_entry *m, const struct wait *w)
{
    // If a silence ends at 10:22, the reminder does wait until 10:25, like any page after a
    // silence. The last minutes of a maintenance would otherwise page.
    if (w->end == WAIT_MUTED && levels_is_page_delayed(m, w))
        return false;
    // If the first page is still to come, a flush now would cut its group_wait short.
    return has_flush_found_page_due(m->group, m->alert, w->alert);
}

// The lead's wait begins at 07:58, while a time interval mutes the person on call until 08:00. That
// person's page does not await the regular flush. The next check of the running wait brings it
// forward, so that the lead cannot overtake it (share_wait in loop/checks.c).
static mono_ns delayed_page_at(const struct group_entry *m)
{
    mono_ns at = unmute_flush_at(m->group);
    if (m->group->escalation) // only the page to the person on call is brought forward
        return at;
    if (!group_is_active(m->group)) // group_wait is never cut short
        return at;
    each_group_entry (level, entries_of(m->group, m->alert)) {
        const struct group *g = level->group;
        if (!g->escalation || g->escalation->since == MONO_NEVER) // it has no running wait
            continue;
        struct wait running = escalation_wait_of(g, m->alert->labels);
        if (levels_is_page_delayed(m, &running))
            at = MIN(at, g->schedule.due[TICK_WAITS]);
    }
    return at;
}

// Returns when the group of `m` is due to page its alert. A time in the past is returned as now.
static mono_ns page_due_at(const struct group_entry *m, const struct wait *w)
{
    mono_ns now = env_mono(group_env(m->group));
    if (levels_is_page_delayed(m, w))
        return delayed_page_at(m);
    // A flush has begun, and is about to find the page due. The group's next tick is already a
    // whole group_interval away, and would make the escalation that much too late.
    if (group_is_planning(m->group))
        return now;
    if (has_flush_found_page_due(m->group, m->alert, w->alert))
        return now;
    return group_next_tick(m->group);
}

// A silence ends at 17:58, the pager is muted from 18:00, and its next flush is at 18:02. The lead
// would then be the only person to be paged. The pager's page is therefore due at 17:58 instead.
static bool would_only_escalation_page(const struct group *ordinary, const struct group *g,
                                       mono_ns at)
{
    return is_time_muted_at(ordinary, at) && !is_time_muted_at(g, at);
}

// Returns whether the escalation seems to be written for this ordinary route.
static bool is_written_for(const struct route *escalation, const struct route *ordinary)
{
    if (escalation->extends_parent) // an overlay names the receiver that it escalates
        return ordinary == escalation->parent;
    return route_has_same_matchers(escalation, ordinary);
}

// Returns the route that pages the person on call, or NULL if no route stands out.
//
// A chat gets the alert at 10:00, and the pager, with a group_wait of 15m, at 10:15. If the chat's
// copy began the wait, the lead would be paged at 10:10, before the person on call. A route with
// other matchers is never chosen, since an hourly digest of all alerts would delay the lead.
static const struct route *find_pager(const struct group *g, const struct alert *a)
{
    const struct route *pager = NULL;
    dur_ns shortest_wait = INT64_MAX;
    each_paging_entry (m, g, a) {
        const struct route *route = m->group->route;
        shortest_wait = MIN(shortest_wait, route->group_wait);
        if (is_written_for(g->route, route) && (!pager || route->group_wait > pager->group_wait))
            pager = route;
    }
    if (g->route->extends_parent)
        return pager;
    return pager && pager->group_wait > shortest_wait ? pager : NULL;
}

// Two routes with the same long group_wait, such as a pager and a phone call, both count.
static bool may_begin_wait(const struct group *g, const struct route *ordinary,
                           const struct route *pager)
{
    if (!pager)
        return true;
    return ordinary->group_wait == pager->group_wait && is_written_for(g->route, ordinary);
}

// The pager's page counts, or else the first page of any ordinary route. After a silence the last
// delayed page counts too: if the chat is flushed at 10:01 and the pager at 10:05, the person on
// call has no page before 10:05.
mono_ns levels_ordinary_page_at(const struct group *g, const struct alert *a, const struct wait *w)
{
    mono_ns now = env_mono(group_env(g));
    const struct route *pager = find_pager(g, a);
    mono_ns first = MONO_NEVER;
    mono_ns last_delayed = TIME_MIN;
    each_paging_entry (m, g, a) {
        mono_ns at = page_due_at(m, w);
        if (levels_is_page_delayed(m, w)) {
            at = would_only_escalation_page(m->group, g, at) ? now : at;
            last_delayed = MAX(last_delayed, at);
        }
        if (may_begin_wait(g, m->group->route, pager))
            first = MIN(first, at);
    }

    if (first == MONO_NEVER && last_delayed == TIME_MIN)
        return now; // no ordinary route can page, so the escalation must not wait for one
    return MAX(first, last_delayed);
}

// ---- when a wait begins ------------------------------------------------------------------------

// An alert reaches a pager at 10:00 and an hourly digest at 11:00, and each of the two routes has
// its own escalation. The pager's lead must not wait until the digest's escalation has paged.
static bool follows_slower_route(const struct group *level, const struct group *g,
                                 const struct alert *a)
{
    const struct route *slow = find_pager(level, a);
    if (!slow || is_written_for(g->route, slow))
        return false;
    each_paging_entry (m, g, a) {
        const struct route *own = m->group->route;
        if (is_written_for(g->route, own) && own->group_wait < slow->group_wait)
            return true;
    }
    return false;
}

// Returns whether `other` is an escalation whose page must come before the page of `g`.
static bool is_lower_level(const struct group *other, const struct group *g, const struct alert *a)
{
    if (!other->escalation)
        return false;
    if (other->route->wait >= g->route->wait)
        return false;
    if (follows_slower_route(other, g, a))
        return false;

    // A level that groups by further labels does not count. Suppose that the lead has a group per
    // pod and the manager one per service, and that one pod after another fails for five minutes.
    // No group of the lead ever escalates, so the manager would never be paged.
    const struct labels *other_labels = other->notify.group_labels;
    for (size_t i = 0; i < other_labels->count; i++) {
        if (labels_value(g->notify.group_labels, labels_name_at(other_labels, i), NULL).n == 0)
            return false;
    }
    return true;
}

// Of the lower levels, the one with the longest wait is directly below. If two have the same wait,
// the one that is due first counts, so that a late one does not delay the levels above.
static bool is_closer_below(const struct group *level, const struct group *other)
{
    if (level->route->wait != other->route->wait)
        return level->route->wait > other->route->wait;
    return level->escalation->due_at < other->escalation->due_at;
}

// Returns the alert's entry in the highest escalation below `g` that can page now, or NULL.
static const struct group_entry *find_level_below(const struct group *g, const struct alert *a)
{
    const struct group_entry *below = NULL;
    each_group_entry (m, entries_of(g, a)) {
        if (!is_lower_level(m->group, g, a))
            continue;
        if (!can_page_now(m->group))
            continue;
        if (!below || is_closer_below(m->group, below->group))
            below = m;
    }
    return below;
}

// Returns since when a lower level has waited that was muted before it could page, or MONO_NEVER.
//
// The person on call is paged at 10:00. A time interval mutes the lead from 10:06, so the manager
// now follows the person on call. The manager takes over the lead's start of 10:00, and is paged at
// 10:15. With a wait that begins again, that would be 10:21.
static mono_ns start_of_skipped_level(const struct group *g, const struct alert *a,
                                      const struct wait *w, dur_ns wait_below)
{
    each_group_entry (m, entries_of(g, a)) {
        const struct escalation *level = m->group->escalation;
        if (!is_lower_level(m->group, g, a))
            continue;
        // Only the levels between the level below and `g` were skipped.
        if (m->group->route->wait <= wait_below)
            continue;
        // Its wait is already over. With that old start, `g` would page too early, or at once.
        if (level->is_due)
            continue;
        // Its last check has found no alert that could escalate, so it expects no page.
        if (level->due_at == MONO_NEVER)
            continue;
        // Its wait has not begun, so there is no start to take over.
        if (level->since == MONO_NEVER)
            continue;
        // The alert's wait in `g` has ended since that start, for example by an acknowledgement.
        // Taking the start over would bring the ended wait back, and page too early.
        if (level->since <= w->ended_at)
            continue;
        return level->since;
    }
    return MONO_NEVER;
}

// This reads the clock again on purpose. A page that is due "now" has the time of a call to
// env_mono that came after the caller's `now`. Compared with that `now`, the page would always seem
// to be in the future, and nothing would ever escalate.
static bool has_time_come(const struct group *g, mono_ns at)
{
    return at <= env_mono(group_env(g));
}

struct wait_start levels_wait_start(const struct group *g, const struct alert *a,
                                    const struct wait *w)
{
    // No wait begins while a time interval mutes the escalation's own route. The lead would
    // otherwise be paged at the moment that the interval ends.
    mono_ns now = env_mono(group_env(g));
    if (is_time_muted_at(g, now))
        return (struct wait_start){.since = MONO_NEVER};

    const struct group_entry *below = find_level_below(g, a);
    dur_ns wait_below = below ? below->group->route->wait : 0;
    mono_ns skipped_since = start_of_skipped_level(g, a, w, wait_below);
    if (skipped_since != MONO_NEVER)
        return (struct wait_start){.since = skipped_since, .is_now = true};

    // No wait begins before the person on call is paged. The first escalation awaits nothing else.
    mono_ns ordinary_at = levels_ordinary_page_at(g, a, w);
    mono_ns begins_at = MAX(ordinary_at, now);
    if (!below)
        return (struct wait_start){.since = begins_at, .is_now = has_time_come(g, begins_at)};

    // The level below has not been checked for this alert yet. The wait of `g` does not begin, and
    // the start is only an estimate, from which the API shows when the escalation is expected.
    const struct escalation *level = below->group->escalation;
    if (level->due_at == MONO_NEVER)
        return (struct wait_start){.since = begins_at, .is_now = false};

    // The level below still waits. If the wait of `g` began now, a flapping alert could page the
    // manager before the lead.
    if (!level->is_due) {
        begins_at = MAX(begins_at, level->due_at);
        return (struct wait_start){.since = begins_at - wait_below, .is_now = false};
    }

    // The wait below counts as served. A page to the lead at 10:12 gives the manager the start
    // 10:02, and so the page at 10:17.
    begins_at = MAX(begins_at, page_due_at(below, w));
    return (struct wait_start){.since = begins_at - wait_below,
                               .is_now = has_time_come(g, begins_at)};
}

// A recovery of this length ends the waits of all levels together. If each level used its own wait,
// a recovery of 12 minutes would end only the lead's wait, and the manager could be paged first. A
// level with a wait of 0 is ignored, since every recovery would then end all waits.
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
