// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/schema_time.h"

bool schema_time_parse(str text, struct gotime *ret, struct err *err)
{
    // The seconds may have a fraction of any length, but an offset without a colon is accepted only
    // after exactly three or six fractional digits.
    static const str layouts[] = {
        S_INIT("2006-01-02T15:04:05Z07:00"),
        S_INIT("2006-01-02T15:04:05.000000Z0700"),
        S_INIT("2006-01-02T15:04:05.000Z0700"),
        S_INIT("2006-01-02T15:04:05"),
        S_INIT("2006-01-02T15:04Z"),
        S_INIT("2006-01-02T15:04"),
        S_INIT("2006-01-02 15:04:05"),
        S_INIT("2006-01-02"),
    };
    if (text.n == 0) {
        *ret = gotime_utc(0, 0);
        return true;
    }
    struct arena mem = {0};
    bool ok = false;
    for (size_t i = 0; i < ARRAY_LEN(layouts) && !ok; i++) {
        err_clear(err);
        ok = gotime_parse(layouts[i], text, &mem, ret, err);
    }
    arena_done(&mem);
    if (ok && ret->offset_s == 0)
        *ret = gotime_utc(ret->unix_s, ret->nanos);
    else if (ok)
        ret->zone = S(""); // an abbreviation would point into the freed `mem`
    return ok;
}
