// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/pages/forecast.h"

#include "alertmanager/api/pages/pages.h"
#include "alertmanager/config/overlay_silence.h"

// The end of a route's muting is sought for so long, and across so many changes of its intervals.
#define MUTING_SOUGHT_MAX  DUR_HOURS(35 * 24)
#define MUTING_CHANGES_MAX 100

// ---- time intervals ----------------------------------------------------------------------------

// Returns when one of the route's intervals next begins or ends after `t`, or else `latest`.
static time_ns next_change(const struct route *r, struct env *env, time_ns t, time_ns latest)
{
    for (size_t i = 0; i < r->mute_names.count; i++)
        latest = named_interval_next_change(r->mute_intervals[i], env, t, latest);
    for (size_t i = 0; i < r->active_names.count; i++)
        latest = named_interval_next_change(r->active_intervals[i], env, t, latest);
    return latest;
}

// Returns the first time from `t` on at which the route is not muted, or TIME_MAX if none is found.
static time_ns find_unmuted(const struct route *r, struct env *env, time_ns t)
{
    if (t > TIME_MAX - 2 * MUTING_SOUGHT_MAX) // the search would overflow
        return t;
    time_ns latest = t + MUTING_SOUGHT_MAX;
    for (size_t n = 0; n < MUTING_CHANGES_MAX && t < latest; n++) {
        if (!muting_is_on(r, env, t))
            return t;
        t = next_change(r, env, t, latest);
    }
    return TIME_MAX;
}

// Returns when a time interval of any of the routes next begins or ends, or `until` if that is
// earlier. All routes of the alert count, because muting the lead changes when the manager is
// paged.
static time_ns find_first_change(const struct route_list *routes, struct env *env, time_ns until)
{
    time_ns now = env_now(env), sought_until = MIN(until, now + MUTING_SOUGHT_MAX),
            first = sought_until;
    for (size_t i = 0; i < routes->count; i++)
        first = next_change(routes->items[i], env, now, first);
    return first < sought_until ? first : until;
}

// ---- silences and time intervals together ------------------------------------------------------

bool routes_serve_alike(const struct route *a, const struct route *b)
{
    return a->receiver == b->receiver &&
           route_is_escalation_or_fallback(a) == route_is_escalation_or_fallback(b);
}

// `routes` are all routes of the alert.
static time_ns find_unsuppressed(struct am *am, const struct alert *a, const struct route *route,
                                 const struct route_list *routes, time_ns t)
{
    time_ns unsilenced_at = silences_first_gap(am->silences, a->labels, t), first = TIME_MAX;
    if (unsilenced_at >= OVERLAY_SILENCE_NO_END)
        return 0;
    for (size_t i = 0; i < routes->count && first > unsilenced_at; i++) {
        if (!routes_serve_alike(route, routes->items[i]))
            continue;
        time_ns unmuted_at = find_unmuted(routes->items[i], am->env, unsilenced_at);
        first = MIN(first, unmuted_at);
    }
    return first == TIME_MAX ? 0 : first;
}

time_ns forecast_unsuppressed(struct am *am, const struct alert *a, const struct route *route,
                              time_ns t)
{
    defer(route_list_done) struct route_list routes = {0};
    route_match_with_fallbacks(am->runtime->config->route, a->labels, &routes);
    return find_unsuppressed(am, a, route, &routes, t);
}

// ---- escalations and fallbacks -----------------------------------------------------------------

struct forecast forecast_wait(struct am *am, const struct group *live, const struct alert *a,
                              bool is_acknowledged)
{
    const struct route *route = live ? group_route(live) : NULL;
    if (!route || !route_is_escalation_or_fallback(route))
        return (struct forecast){0};
    time_ns now = env_now(am->env), due_at = group_due_at(live, a->labels);
    if (due_at <= now)
        return (struct forecast){0};
    // A fallback is notified all the same, since no person may have got the page.
    if (route->is_escalation && (is_acknowledged || alert_is_resolved(a, now)))
        return (struct forecast){0};

    defer(route_list_done) struct route_list routes = {0};
    route_match_with_fallbacks(am->runtime->config->route, a->labels, &routes);
    time_ns change_at = find_first_change(&routes, am->env, due_at);
    // The manager's mute interval ends at 08:00, and the page awaits the flush at 08:04. If the
    // route of the person on call becomes active at 08:01, its page brings that flush forward.
    time_ns earliest = group_awaits_flush_after_interval(live) ? change_at : due_at;
    time_ns at = find_unsuppressed(am, a, route, &routes, earliest);
    bool may_be_later = at != due_at || change_at < due_at ||
                        silences_next_start(am->silences, a->labels) <= due_at;
    return (struct forecast){at, may_be_later};
}

void forecast_keep_first(struct forecast *first, struct forecast other)
{
    if (!other.at)
        return;
    // If two alerts are due together, one that nothing delays decides when the group is notified.
    if (other.at == first->at)
        first->may_be_later &= other.may_be_later;
    else if (!first->at || other.at < first->at)
        *first = other;
}

void forecast_put(struct json_writer *w, struct forecast f)
{
    if (!f.at)
        return;
    pages_put_time(w, "dueAt", f.at);
    json_member_flag(w, "mayBeLater", f.may_be_later);
}
