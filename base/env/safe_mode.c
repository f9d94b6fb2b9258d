// SPDX-License-Identifier: Apache-2.0
#include "base/env/safe_mode.h"

void crash_series_expire(struct crash_series *t, time_ns now)
{
    if (sub_saturated(now, t->latest[0]) / SAFE_MODE_ENDS_AFTER != 0)
        *t = (struct crash_series){0};
}

void crash_series_add(struct crash_series *t, time_ns crashed_at)
{
    crash_series_expire(t, crashed_at);
    memmove(t->latest + 1, t->latest, sizeof(t->latest) - sizeof(*t->latest));
    t->latest[0] = crashed_at;
    time_ns oldest = t->latest[SAFE_MODE_CRASHES - 1];
    if (t->mode != SAFE_MODE_OFF)
        t->mode = SAFE_MODE_EMPTY;
    // The division accepts a negative difference too, in case the clock was set back.
    else if (oldest != 0 && sub_saturated(crashed_at, oldest) / SAFE_MODE_WINDOW == 0)
        t->mode = SAFE_MODE_ON;
}
