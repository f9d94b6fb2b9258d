// SPDX-License-Identifier: Apache-2.0
#include "notify/delivery/backoff.h"

#define BACKOFF_FIRST DUR_MS(500)
#define BACKOFF_MAX   DUR_SECONDS(60)

static dur_ns interval_after(uint32_t failures)
{
    dur_ns interval = BACKOFF_FIRST;
    for (uint32_t i = 0; i < failures && interval < BACKOFF_MAX; i++)
        interval += interval / 2;
    return MIN(interval, BACKOFF_MAX);
}

// Uniform in [interval/2, 3/2 interval), as the exponential back-off upstream uses.
dur_ns retry_backoff(struct env *env, uint32_t failures)
{
    dur_ns interval = interval_after(failures);
    return interval / 2 + (dur_ns)env_random_below(env, (uint64_t)interval + 1);
}

dur_ns retry_pause(struct env *env, uint32_t failures, dur_ns took)
{
    dur_ns backoff = retry_backoff(env, failures), least = MIN(took, interval_after(failures));
    return MAX(backoff, least);
}
