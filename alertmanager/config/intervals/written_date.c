// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/intervals/written_date.h"

#define YEAR_MIN 2000
#define YEAR_MAX 2199

static bool take_one_of(str *rest, const char *characters)
{
    bool is_found = rest->n > 0 && rest->p[0] && strchr(characters, rest->p[0]);
    *rest = str_skip(*rest, is_found);
    return is_found;
}

static bool take_number(str *rest, size_t digits_min, size_t digits_max, int *ret)
{
    size_t n = 0;
    for (*ret = 0; n < MIN(rest->n, digits_max) && char_is_digit(rest->p[n]); n++)
        *ret = *ret * 10 + rest->p[n] - '0';
    *rest = str_skip(*rest, n);
    return n >= digits_min;
}

static bool take_day(str *rest, time_ns *ret, struct err *err)
{
    int year, month, day;
    if (!take_number(rest, 4, 4, &year) || !take_one_of(rest, "-/.") ||
        !take_number(rest, 1, 2, &month) || !take_one_of(rest, "-/.") ||
        !take_number(rest, 1, 2, &day) || take_one_of(rest, "0123456789"))
        return err_set(err, ERR_SYNTAX, "expected year, month and day, as in 2027-03-31 22:00");
    if (year < YEAR_MIN || year > YEAR_MAX)
        return err_set(err, ERR_SYNTAX, "the year must be between %d and %d", YEAR_MIN, YEAR_MAX);
    if (month < 1 || month > 12 || day < 1 || day > days_in_month(year, month))
        return err_set(err, ERR_SYNTAX, "%d has no day %d in a month %d", year, day, month);
    *ret = DUR_SECONDS(unix_from_civil(year, month, day, 0, 0, 0));
    return true;
}

// Fractions of a second are ignored.
static bool take_time_of_day(str *rest, dur_ns *ret)
{
    int hour, minute, second = 0, fraction;
    take_one_of(rest, "Tt,");
    *rest = str_trim(*rest);
    if (!take_number(rest, 1, 2, &hour) || !take_one_of(rest, ":") ||
        !take_number(rest, 2, 2, &minute) ||
        (take_one_of(rest, ":") && !take_number(rest, 2, 2, &second)) ||
        (take_one_of(rest, ".") && !take_number(rest, 1, 9, &fraction)))
        return false;
    *ret = DUR_HOURS(hour) + DUR_MINUTES(minute) + DUR_SECONDS(second);
    return minute < 60 && second < 60 && *ret <= DUR_DAYS(1);
}

static bool parse_offset(str text, dur_ns *ret)
{
    *ret = 0;
    if (str_eq_nocase(text, S("Z")) || str_eq_nocase(text, S("UTC")) ||
        str_eq_nocase(text, S("GMT")))
        return true;
    int sign = str_starts(text, S("-")) ? -1 : 1, hours, minutes = 0;
    if (!take_one_of(&text, "+-") || !take_number(&text, 2, 2, &hours))
        return false;
    if ((take_one_of(&text, ":") || text.n > 0) && !take_number(&text, 2, 2, &minutes))
        return false;
    *ret = sign * (DUR_HOURS(hours) + DUR_MINUTES(minutes));
    return text.n == 0 && hours <= 14 && minutes < 60;
}

static dur_ns offset_of_local(const struct time_zone *zone, struct env *env, time_ns local)
{
    int32_t before = time_zone_offset_s(zone, env, local - DUR_DAYS(1));
    int32_t after = time_zone_offset_s(zone, env, local - DUR_SECONDS(before));
    bool exists = time_zone_offset_s(zone, env, local - DUR_SECONDS(after)) == after;
    return DUR_SECONDS(exists ? after : before);
}

bool written_date_parse(str text, enum default_hour hour, const struct time_zone *zone,
                        struct env *env, time_ns *ret, struct err *err)
{
    str rest = str_trim(text);
    time_ns day = 0;
    dur_ns time_of_day = DUR_HOURS(hour), offset;
    if (!take_day(&rest, &day, err))
        return false;
    if (rest.n > 0 && !take_time_of_day(&rest, &time_of_day))
        return err_set(err, ERR_SYNTAX, "expected a time from 00:00 to 24:00 after the date");
    if (rest.n == 0)
        offset = offset_of_local(zone, env, day + time_of_day);
    else if (!parse_offset(str_trim(rest), &offset))
        return err_set(err, ERR_SYNTAX,
                       "only UTC or an offset such as +01:00 may follow the time; use the 24-hour "
                       "clock, and name a time zone in location");
    *ret = day + time_of_day - offset;
    return true;
}
