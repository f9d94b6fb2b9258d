// SPDX-License-Identifier: Apache-2.0
// Finds a time at which an escalation notifies, and the routes before it do not.
//
// Times are compared instead of names, so routes for day and night cover for each other, also
// across zones. Only the minutes in which an interval may begin or end are tried.
#include "alertmanager/config/warnings/warnings_internal.h"

#define DAY_MINUTES       1440
#define ZONE_STEP_MINUTES 15 // divides the offset of every zone
#define CONTAINS_STEPS    12 // the cost of testing an interval, besides one step for each range
#define WEEKLY_DAYS       8  // how far the search goes if no interval has dates
#define DATED_DAYS        367

struct gap_search {
    struct env *env;
    struct steps *steps;
    bool is_edge[DAY_MINUTES]; // in UTC
    bool has_dates;
    size_t steps_per_try;
};

static void add_edge(struct gap_search *s, const struct time_interval *x, int64_t minute)
{
    int64_t step = x->zone.kind == ZONE_UTC ? DAY_MINUTES : ZONE_STEP_MINUTES;
    for (minute %= step; minute < DAY_MINUTES && steps_take(s->steps, 1); minute += step)
        s->is_edge[minute] = true;
}

static void add_intervals(struct gap_search *s, const struct named_interval *const *named,
                          size_t count)
{
    s->steps_per_try += count;
    for (size_t i = 0; i < count && steps_take(s->steps, 1); i++) {
        for (size_t j = 0; j < named[i]->intervals.count; j++) {
            const struct time_interval *x =
                YAML_LIST_AT(&named[i]->intervals, struct time_interval, j);
            size_t date_count = x->days_of_month.count + x->months.count + x->years.count;
            s->has_dates |= date_count > 0;
            s->steps_per_try += CONTAINS_STEPS + x->times.count + x->weekdays.count + date_count;
            add_edge(s, x, 0);
            for (size_t k = 0; k < x->times.count; k++) {
                add_edge(s, x, x->times.items[k].begin);
                add_edge(s, x, x->times.items[k].end);
            }
        }
    }
}

static void add_route(struct gap_search *s, const struct route *r)
{
    add_intervals(s, r->mute_intervals, r->mute_names.count);
    add_intervals(s, r->active_intervals, r->active_names.count);
}

struct closure {                           // why a route does not notify
    const struct named_interval *interval; // NULL: it does
    bool is_inactive;
};

static struct closure closure_at(const struct route *r, struct env *env, time_ns t)
{
    for (size_t i = 0; i < r->mute_names.count; i++) {
        if (named_interval_contains(r->mute_intervals[i], env, t))
            return (struct closure){r->mute_intervals[i], false};
    }
    for (size_t i = 0; i < r->active_names.count; i++) {
        if (named_interval_contains(r->active_intervals[i], env, t))
            return (struct closure){0};
    }
    return (struct closure){r->active_names.count ? r->active_intervals[0] : NULL, true};
}

static bool are_all_closed(const struct route_list *routes, struct env *env, time_ns t)
{
    for (size_t i = 0; i < routes->count; i++) {
        if (!closure_at(routes->items[i], env, t).interval)
            return false;
    }
    return true;
}

static void report(struct warner *w, const struct route *escalation, const struct route *pager,
                   struct closure why)
{
    str message = arena_printf(
        &w->mem,
        "this escalation notifies \"%.*s\" %s \"%.*s\", when the route to \"%.*s\" (%.*s) is %s",
        STR(escalation->receiver->name), why.is_inactive ? "outside of" : "during",
        STR(why.interval->name), STR(pager->receiver->name),
        STR(config_place_text(pager->node, &w->mem)), why.is_inactive ? "inactive" : "muted");
    str advice = arena_printf(&w->mem, "give the escalation the same %s_time_intervals",
                              why.is_inactive ? "active" : "mute");
    warner_add(w, (struct warning){WARNING_UNMUTED_ESCALATION, escalation->node, escalation,
                                   message, advice});
}

static bool are_same_names(struct str_list a, struct str_list b)
{
    size_t i = 0;
    while (i < MIN(a.count, b.count) && str_eq(a.items[i], b.items[i]))
        i++;
    return i == a.count && i == b.count;
}

bool warn_of_gap(struct warner *w, const struct route *escalation, const struct route *pager,
                 const struct route_list *stand_ins)
{
    if (are_same_names(escalation->mute_names, pager->mute_names) &&
        are_same_names(escalation->active_names, pager->active_names))
        return false;
    struct gap_search s = {.env = w->opt->env, .steps = &w->steps[WARNING_UNMUTED_ESCALATION]};
    add_route(&s, escalation);
    add_route(&s, pager);
    for (size_t i = 0; i < stand_ins->count; i++)
        add_route(&s, stand_ins->items[i]);
    time_ns today = time_truncate(env_now(s.env), DUR_HOURS(24));
    for (int64_t minute = 0; minute < DAY_MINUTES && steps_take(s.steps, 1); minute++) {
        int64_t day_count = !s.is_edge[minute] ? 0 : s.has_dates ? DATED_DAYS : WEEKLY_DAYS;
        for (int64_t day = 0; day < day_count && steps_take(s.steps, s.steps_per_try); day++) {
            time_ns t = add_saturated(today, DUR_MINUTES(day * DAY_MINUTES + minute));
            struct closure why = closure_at(pager, s.env, t);
            if (why.interval && !closure_at(escalation, s.env, t).interval &&
                are_all_closed(stand_ins, s.env, t)) {
                report(w, escalation, pager, why);
                return true;
            }
        }
    }
    return false;
}
