// SPDX-License-Identifier: Apache-2.0
// The forms of numbers, times and other values. A value may be quoted, so these see its content.
#include "rules/logsql/parser.h"

#define DIGITS     "0123456789"
#define HEX_DIGITS DIGITS "abcdefABCDEF"
// A unit is listed before any that is a prefix of it.
#define TIME_UNITS "ns|µs|ms|s|m|h|d|w|y"
#define SIZE_UNITS "KiB|MiB|GiB|TiB|Ki|Mi|Gi|Ti|KB|MB|GB|TB|K|M|G|T|B"

// Removes the leading bytes of *s that are in `set`, and returns their number.
static size_t take_run(str *s, const char *set)
{
    size_t n = 0;
    while (n < s->n && char_is_one_of(s->p[n], set))
        n++;
    *s = str_skip(*s, n);
    return n;
}

static bool take_prefix(str *s, const char *alternatives)
{
    for (str rest = str_c(alternatives); rest.n;) {
        if (str_take_prefix(s, str_take_until(&rest, '|')))
            return true;
    }
    return false;
}

static bool consists_of(str s, const char *set)
{
    return take_run(&s, set) > 0 && s.n == 0;
}

static bool is_keyword(str s, const char *words)
{
    return logsql_is(&(struct logsql_token){.text = s}, words);
}

// Returns whether s is a prefix of `shape`, in which 0 stands for any digit.
static bool fits(str s, str shape)
{
    for (size_t i = 0; i < MIN(s.n, shape.n); i++) {
        if (shape.p[i] == '0' ? !char_is_digit(s.p[i]) : s.p[i] != shape.p[i])
            return false;
    }
    return s.n <= shape.n;
}

// ---- numbers -----------------------------------------------------------------------------------

// A sum such as 1h30m.
static bool has_units(str s, const char *units)
{
    take_prefix(&s, "-");
    do {
        if (!take_run(&s, DIGITS "._") || !take_prefix(&s, units))
            return false;
    } while (s.n);
    return true;
}

bool logsql_is_count(str s)
{
    return consists_of(s, DIGITS "_");
}

bool logsql_is_duration(str s)
{
    return has_units(s, TIME_UNITS);
}

bool logsql_is_number(str s)
{
    double value;
    if (str_to_f64(s, &value) || logsql_is_duration(s) || has_units(s, SIZE_UNITS) ||
        logsql_is_ipv4(s))
        return true;
    if (s.n >= strlen("0000-00-00T00") && fits(str_slice(s, 0, 10), S("0000-00-00")))
        return true;
    take_prefix(&s, "-|+");
    if (take_prefix(&s, "0x|0X|0o|0O|0b|0B"))
        return consists_of(s, HEX_DIGITS "_");
    while (take_run(&s, DIGITS "._")) { // the last part of a size needs no unit
        if (s.n == 0)
            return true;
        take_prefix(&s, SIZE_UNITS);
    }
    return false;
}

bool logsql_is_fraction(str s)
{
    double value;
    return str_to_f64(s, &value) ? value >= 0 && value <= 1 : consists_of(s, DIGITS "._");
}

bool logsql_is_step(str s)
{
    if (take_prefix(&s, "/")) // the mask of an IPv4 network
        return logsql_is_count(s);
    return logsql_is_number(s) ||
           is_keyword(s,
                      "nanosecond|microsecond|millisecond|second|minute|hour|day|week|month|year");
}

// ---- times -------------------------------------------------------------------------------------

static str without_zone(str s)
{
    str zone = str_skip(s, s.n > 6 ? s.n - 6 : s.n);
    if (take_prefix(&zone, "+|-") && fits(zone, S("00:00")))
        s.n -= 6;
    return str_trim_right(s, 'Z');
}

// A timestamp may end after any of its parts.
static bool is_timestamp(str s, str shape)
{
    str whole = str_slice(s, 0, shape.n), fraction = str_skip(s, shape.n);
    return fits(whole, shape) && (whole.n == shape.n || shape.p[whole.n] != '0') &&
           (fraction.n == 0 || (take_prefix(&fraction, ".|,") && consists_of(fraction, DIGITS)));
}

bool logsql_is_time(str s)
{
    s = without_zone(s);
    if (take_prefix(&s, "now") && s.n == 0)
        return true;
    // A Unix time, or a duration before now in the syntax of MetricsQL.
    if (consists_of(s, DIGITS ".+eE") || (consists_of(s, DIGITS ".+-smhdwySMHDWY") &&
                                          (s.p[0] == '-' || !char_is_digit(s.p[s.n - 1]))))
        return true;
    return is_timestamp(s, S("0000-00-00T00:00:00")) || is_timestamp(s, S("0000-00-00T0:00:00"));
}

// VictoriaLogs does not check the second of two digits, so it accepts 1:30 but not 8:30.
static bool is_pair_up_to(const char *pair, int max)
{
    return char_is_digit(pair[0]) && 10 * (pair[0] - '0') + (uint8_t)(pair[1] - '0') <= max;
}

bool logsql_is_time_of_day(str s)
{
    return (s.n == 4 || (s.n == 5 && s.p[2] == ':')) && is_pair_up_to(s.p, 24) &&
           is_pair_up_to(s.p + s.n - 2, 60);
}

bool logsql_is_weekday(str s)
{
    return is_keyword(s,
                      "mon|monday|tue|tuesday|wed|wednesday|thu|thursday|fri|friday|sat|saturday|"
                      "sun|sunday");
}

// ---- other values ------------------------------------------------------------------------------

bool logsql_is_bool(str s)
{
    return is_keyword(s, "true|false|t|f|1|0");
}

bool logsql_is_ipv4(str s) // with an optional mask
{
    str rest, mask, part;
    if (str_cut(s, '/', &rest, &mask) && !logsql_is_count(mask))
        return false;
    for (int i = 0; i < 4; i++) {
        if (str_cut(rest, '.', &part, &rest) != (i < 3) ||
            !(part.n == 2 ? is_pair_up_to(part.p, UINT8_MAX) : consists_of(part, DIGITS)))
            return false;
    }
    return true;
}

bool logsql_is_stream_id(str s)
{
    return s.n == 48 && consists_of(s, HEX_DIGITS);
}

bool logsql_is_format(str s) // text with <placeholders>
{
    size_t last = str_find_last(s, '<');
    return last == STR_NONE || str_find(str_skip(s, last), '>') != STR_NONE;
}

bool logsql_is_pattern(str s)
{
    return str_find(s, '<') != STR_NONE && logsql_is_format(s);
}
