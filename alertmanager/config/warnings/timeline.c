// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/warnings/timeline.h"

#include <stdlib.h>

#include "alertmanager/config/warnings/calendar.h"

#define DAY          DUR_HOURS(24)
#define PERIOD_STEPS 30 // the cost of converting one period to UTC, and of sorting it

struct builder {
    const struct timeline_options *opt;
    struct timeline periods; // on the heap, unsorted
};

static dur_ns offset_at(const struct builder *b, const struct time_zone *zone, time_ns t)
{
    return DUR_SECONDS(time_zone_offset_s(zone, b->opt->env, t));
}

static void add_period(struct builder *b, time_ns begin, time_ns end)
{
    if (begin < end)
        vec_push(&b->periods, (struct timeline_period){begin, end});
}

// Adds the instants at which the zone's clocks show a time from `begin` to `end`. When the clocks
// go back from 03:00 to 02:00, they show 02:10 to 02:20 twice, which gives two periods.
static void add_wall_period(struct builder *b, const struct time_zone *zone, time_ns begin,
                            time_ns end)
{
    // No zone is a day away from UTC, and no zone changes its clocks twice in three days.
    time_ns early = begin - DAY, change = end + DAY;
    dur_ns before = offset_at(b, zone, early), after = offset_at(b, zone, change);
    while (before != after && change - early > DUR_MINUTES(1)) {
        time_ns middle = early + time_truncate((change - early) / 2, DUR_MINUTES(1));
        if (offset_at(b, zone, middle) == before)
            early = middle;
        else
            change = middle;
    }
    add_period(b, begin - before, MIN(end - before, change));
    add_period(b, MAX(begin - after, change), end - after);
}

static void add_day(struct builder *b, const struct time_interval *x, time_ns day)
{
    if (!x->times.is_given && steps_take(b->opt->steps, PERIOD_STEPS))
        add_wall_period(b, &x->zone, day, day + DAY);
    for (size_t i = 0; i < x->times.count && steps_take(b->opt->steps, PERIOD_STEPS); i++)
        add_wall_period(b, &x->zone, day + DUR_MINUTES(x->times.items[i].begin),
                        day + DUR_MINUTES(x->times.items[i].end));
}

static int cmp_begins(const void *a, const void *b)
{
    const struct timeline_period *x = a, *y = b;
    return (x->begin > y->begin) - (x->begin < y->begin);
}

static struct timeline merge(struct timeline *periods, struct arena *mem)
{
    struct timeline merged = {0};
    if (periods->count > 1)
        qsort(periods->items, periods->count, sizeof(*periods->items), cmp_begins);
    for (size_t i = 0; i < periods->count; i++) {
        struct timeline_period next = periods->items[i];
        struct timeline_period *last = merged.count ? &merged.items[merged.count - 1] : NULL;
        if (last && next.begin <= last->end)
            last->end = MAX(last->end, next.end);
        else
            vec_push_in(&merged, mem, next);
    }
    return merged;
}

struct timeline timeline_of(const struct named_interval *named, const struct timeline_options *opt,
                            struct arena *mem)
{
    struct builder b = {.opt = opt};
    defer(calendar_done) struct calendar calendar = {.env = opt->env, .steps = opt->steps};
    for (size_t i = 0; i < named->intervals.count && steps_take(opt->steps, 1); i++)
        vec_push(&calendar.all, YAML_LIST_AT(&named->intervals, struct time_interval, i));

    // A zone's date may be one day before or after the date in UTC.
    for (int i = -1; i <= opt->day_count && steps_take(opt->steps, 1); i++) {
        time_ns day = opt->today + i * DAY;
        calendar_move(&calendar, day);
        for (size_t k = 0; k < calendar.of_day.count; k++)
            add_day(&b, calendar.of_day.items[k], day);
    }
    struct timeline merged = merge(&b.periods, mem);
    vec_done(&b.periods);
    return merged;
}

bool timeline_contains(const struct timeline *line, time_ns t, time_ns *ret_until)
{
    size_t low = 0, high = line->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (line->items[middle].end <= t)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == line->count) {
        *ret_until = INT64_MAX;
        return false;
    }
    const struct timeline_period *period = &line->items[low];
    *ret_until = period->begin <= t ? period->end : period->begin;
    return period->begin <= t;
}
