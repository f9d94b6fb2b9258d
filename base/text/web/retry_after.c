// SPDX-License-Identifier: Apache-2.0
#include "base/text/web/retry_after.h"

#include "base/text/go/gotime.h"

// RFC 9110 §5.6.7: senders use the first format, but recipients must also accept the obsolete two.
bool http_date_parse(str text, time_ns *ret)
{
    static const char *const layouts[] = {"Mon, 02 Jan 2006 15:04:05 GMT",
                                          "Monday, 02-Jan-06 15:04:05 GMT",
                                          "Mon Jan _2 15:04:05 2006"};
    defer(arena_done) struct arena mem = {0};
    struct gotime t;
    bool is_date = false;
    for (size_t i = 0; i < ARRAY_LEN(layouts) && !is_date; i++)
        is_date = gotime_parse(str_c(layouts[i]), text, &mem, &t, NULL);
    if (is_date)
        *ret = gotime_unix_ns(&t);
    return is_date;
}

dur_ns retry_after_parse(str value, time_ns now, dur_ns max)
{
    uint64_t seconds;
    time_ns date;
    if (str_to_u64(value, &seconds))
        return seconds <= (uint64_t)(max / DUR_SECONDS(1)) ? DUR_SECONDS((int64_t)seconds) : max;
    return value.n && http_date_parse(value, &date) ? CLAMP(sub_saturated(date, now), 0, max) : 0;
}
