// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/warnings/calendar.h"

#define CONTAINS_STEPS 6 // the cost of time_interval_contains, besides one step for each range

enum unit { UNIT_YEAR, UNIT_MONTH, UNIT_DAY };

// Returns an interval in UTC that has only the fields of `x` that concern this unit.
static struct time_interval part_of(const struct time_interval *x, enum unit unit)
{
    switch (unit) {
    case UNIT_YEAR:
        return (struct time_interval){.years = x->years};
    case UNIT_MONTH:
        return (struct time_interval){.months = x->months};
    case UNIT_DAY:
        break;
    }
    return (struct time_interval){.weekdays = x->weekdays, .days_of_month = x->days_of_month};
}

static void narrow(struct calendar *c, const struct interval_list *from, enum unit unit,
                   time_ns day, struct interval_list *to)
{
    to->count = 0;
    for (size_t i = 0; i < from->count && c->steps->left; i++) {
        struct time_interval part = part_of(from->items[i], unit);
        steps_take(c->steps, CONTAINS_STEPS + part.years.count + part.months.count +
                                 part.weekdays.count + part.days_of_month.count);
        if (time_interval_contains(&part, c->env, day))
            vec_push(to, from->items[i]);
    }
}

void calendar_move(struct calendar *c, time_ns day)
{
    struct civil date = civil_from_time(day, 0);
    bool is_new_year = c->month == 0 || date.year != c->year;
    if (is_new_year)
        narrow(c, &c->all, UNIT_YEAR, day, &c->of_year);
    if (is_new_year || date.month != c->month)
        narrow(c, &c->of_year, UNIT_MONTH, day, &c->of_month);
    narrow(c, &c->of_month, UNIT_DAY, day, &c->of_day);
    c->year = date.year;
    c->month = date.month;
}

void calendar_done(struct calendar *c)
{
    vec_done(&c->all);
    vec_done(&c->of_year);
    vec_done(&c->of_month);
    vec_done(&c->of_day);
}
