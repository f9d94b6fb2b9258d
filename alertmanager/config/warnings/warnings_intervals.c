// SPDX-License-Identifier: Apache-2.0
// Finds routes whose time intervals leave no time to notify, and intervals that look mistyped.
//
// The search goes through the coming days until it finds a minute in which the route is active and
// not muted. The first such minute of a day is at midnight, at the start of an active range or at
// the end of a muted one, so only those are tried. All times are wall-clock times of one zone.
#include "alertmanager/config/overlay.h"
#include "alertmanager/config/warnings/calendar.h"
#include "alertmanager/config/warnings/warnings_internal.h"

#define DAY         DUR_HOURS(24)
#define DAY_MINUTES 1440

struct schedule {
    struct env *env;
    struct steps *steps;
    bool is_always_active;
    struct calendar active, muted;
};

static struct schedule schedule_for(struct warner *w, enum warning_check check)
{
    struct calendar empty = {.env = w->opt->env, .steps = &w->steps[check]};
    return (struct schedule){
        .env = empty.env, .steps = empty.steps, .active = empty, .muted = empty};
}

static bool is_same_zone(const struct time_zone *a, const struct time_zone *b)
{
    return a->kind == b->kind && (a->kind != ZONE_NAMED || str_eq(a->name, b->name));
}

// Adds the intervals that are in `zone`, or all intervals if that is NULL. Returns false if it has
// left one out.
static bool collect(struct calendar *to, const struct named_interval *const *named, size_t count,
                    const struct time_zone *zone)
{
    bool is_complete = true;
    for (size_t i = 0; i < count; i++) {
        for (size_t j = 0; j < named[i]->intervals.count && steps_take(to->steps, 10); j++) {
            const struct time_interval *x =
                YAML_LIST_AT(&named[i]->intervals, struct time_interval, j);
            bool is_in_zone = !zone || is_same_zone(zone, &x->zone);
            if (is_in_zone)
                vec_push(&to->all, x);
            is_complete &= is_in_zone;
        }
    }
    return is_complete;
}

// Returns true if an interval contains this minute of the calendar's current day.
static bool is_in_any(const struct calendar *c, int64_t minute)
{
    for (size_t i = 0; i < c->of_day.count; i++) {
        const struct int_ranges *times = &c->of_day.items[i]->times;
        if (!times->is_given || !steps_take(c->steps, 1 + times->count))
            return true;
        for (size_t k = 0; k < times->count; k++) {
            if (minute >= times->items[k].begin && minute < times->items[k].end)
                return true;
        }
    }
    return false;
}

// When no steps are left, every time counts as open, which ends the search without a warning.
static bool is_open(struct schedule *s, int64_t minute)
{
    return ((s->is_always_active || is_in_any(&s->active, minute)) &&
            !is_in_any(&s->muted, minute)) ||
           !steps_take(s->steps, 1);
}

static bool is_open_on(struct schedule *s, time_ns day)
{
    calendar_move(&s->active, day);
    calendar_move(&s->muted, day);
    for (size_t i = 0; i < s->active.of_day.count; i++) {
        const struct int_ranges *times = &s->active.of_day.items[i]->times;
        for (size_t j = 0; j < times->count; j++) {
            if (is_open(s, times->items[j].begin))
                return true;
        }
    }
    for (size_t i = 0; i < s->muted.of_day.count; i++) {
        const struct int_ranges *times = &s->muted.of_day.items[i]->times;
        for (size_t j = 0; j < times->count; j++) {
            if (times->items[j].end < DAY_MINUTES && is_open(s, times->items[j].end))
                return true;
        }
    }
    return is_open(s, 0);
}

// The search starts yesterday, which is still today in some zones.
static bool is_ever_open(struct schedule *s)
{
    time_ns day = (env_now(s->env) / DAY - 1) * DAY;
    for (int i = 0; i < WARNING_YEARS * 366; i++, day = add_saturated(day, DAY)) {
        if (is_open_on(s, day))
            return true;
    }
    return false;
}

static void schedule_done(struct schedule *s)
{
    calendar_done(&s->active);
    calendar_done(&s->muted);
}

static bool is_never_active(struct warner *w, const struct route *r)
{
    defer(schedule_done) struct schedule s = schedule_for(w, WARNING_NEVER_ACTIVE);
    collect(&s.active, r->active_intervals, r->active_names.count, NULL);
    return !is_ever_open(&s);
}

static const struct time_zone *first_zone(const struct named_interval *const *named, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (named[i]->intervals.count)
            return &YAML_LIST_AT(&named[i]->intervals, struct time_interval, 0)->zone;
    }
    return NULL;
}

// Only the intervals in the zone of the first one are compared. The others are assumed to let
// notifications through.
static bool is_always_muted(struct warner *w, const struct route *r)
{
    defer(schedule_done) struct schedule s = schedule_for(w, WARNING_ALWAYS_MUTED);
    const struct time_zone *zone = first_zone(r->mute_intervals, r->mute_names.count);
    if (!zone)
        return false;
    collect(&s.muted, r->mute_intervals, r->mute_names.count, zone);
    s.is_always_active = r->active_names.count == 0 ||
                         !collect(&s.active, r->active_intervals, r->active_names.count, zone);
    return !is_ever_open(&s);
}

// Returns `"night" (am.yml:12)`, followed by the number of further intervals.
static str describe(const struct named_interval *const *named, size_t count, struct arena *mem)
{
    struct buf text = {.mem = mem};
    buf_printf(&text, "\"%.*s\" (%.*s)", STR(named[0]->name),
               STR(config_place_text(named[0]->node, mem)));
    if (count > 1)
        buf_printf(&text, " and %zu more", count - 1);
    return buf_str(&text);
}

void warn_of_time_intervals(struct warner *w, const struct route *r)
{
    size_t active = r->active_names.count, muted = r->mute_names.count;
    if (active && warner_wants(w, WARNING_NEVER_ACTIVE) && is_never_active(w, r)) {
        str message = arena_printf(
            &w->mem, "this route never notifies \"%.*s\": no time in the next %d years is in %.*s",
            STR(r->receiver->name), WARNING_YEARS,
            STR(describe(r->active_intervals, active, &w->mem)));
        warner_add(w, WARNING_NEVER_ACTIVE, config_key_node(r->node, "active_time_intervals"), r,
                   message,
                   S("look for past years, empty lists and dates that do not "
                     "exist; all fields of an interval must match at once"));
    } else if (muted && warner_wants(w, WARNING_ALWAYS_MUTED) && is_always_muted(w, r)) {
        str message =
            arena_printf(&w->mem, "this route never notifies \"%.*s\": it is muted %s by %.*s",
                         STR(r->receiver->name), active ? "whenever it is active" : "at all times",
                         STR(describe(r->mute_intervals, muted, &w->mem)));
        warner_add(w, WARNING_ALWAYS_MUTED, config_key_node(r->node, "mute_time_intervals"), r,
                   message,
                   S("each list item of an interval mutes on its own; to "
                     "combine weekdays and times, write them in one item"));
    }
}

// ---- mistakes in writing them ------------------------------------------------------------------

// Returns the first `end_time` with this text among the ranges of an interval, or NULL.
static const struct yaml_node *find_end_time(const struct yaml_node *interval, str text)
{
    const struct yaml_node *times = yaml_get(interval, S("times"));
    for (size_t i = 0; times && i < times->count; i++) {
        const struct yaml_node *end = yaml_get(times->items[i], S("end_time"));
        if (end && str_eq(end->text, text))
            return end;
    }
    return NULL;
}

static void warn_of_last_minute(struct warner *w, const struct named_interval *named, str name)
{
    const struct yaml_node *list = yaml_get(named->node, S("time_intervals"));
    for (size_t i = 0; list && i < list->count; i++) {
        const struct yaml_node *end = find_end_time(list->items[i], S("23:59"));
        if (!end || find_end_time(list->items[i], S("24:00")))
            continue;
        str message = arena_printf(
            &w->mem, "this range of \"%.*s\" leaves out the last minute of the day", STR(name));
        warner_add(w, WARNING_DOUBTFUL_INTERVAL, end, NULL, message,
                   S("the end is exclusive; write 24:00 for midnight"));
    }
}

static bool has_days(const struct time_interval *i)
{
    return i->weekdays.count + i->days_of_month.count + i->months.count + i->years.count > 0;
}

static void warn_if_split(struct warner *w, const struct named_interval *named)
{
    const struct time_interval *all = named->intervals.items;
    for (size_t i = 1; i < named->intervals.count; i++) {
        const struct time_interval *a = &all[i - 1], *b = &all[i];
        if ((!a->times.count && !has_days(b)) || (!has_days(a) && !b->times.count))
            warner_add(w, WARNING_STRAY_DASH, yaml_get(named->node, S("time_intervals"))->items[i],
                       NULL,
                       S("the dash begins a new interval: the silence mutes all "
                         "day on those days, and at those times on every day"),
                       S("to combine the days and the times, remove the dash"));
    }
}

void warn_of_written_intervals(struct warner *w)
{
    map_each (const struct named_interval, named, &w->config->intervals_by_name)
        warn_of_last_minute(w, named, named->name);
    const struct overlay *o = w->config->overlay;
    for (size_t i = 0; o && i < o->silences.count; i++) {
        const struct overlay_silence *s =
            container_of(o->silences.items[i], const struct overlay_silence, entry);
        warn_of_last_minute(w, &s->recurrence, s->entry.name);
        warn_if_split(w, &s->recurrence);
    }
}
