// SPDX-License-Identifier: Apache-2.0
#include "base/env/backoff.h"

#define STEPS_MAX 256 // after this many retries, any growing interval has reached its maximum

static dur_ns share(dur_ns d, uint8_t percent)
{
    return add_saturated(mul_saturated(d / 100, percent), d % 100 * percent / 100);
}

dur_ns backoff_interval(const struct backoff *b, uint32_t retry_count)
{
    dur_ns interval = b->first;
    for (uint32_t i = 0; i < MIN(retry_count, STEPS_MAX) && interval < b->max; i++)
        interval = add_saturated(interval, share(interval, b->growth_percent));
    return MIN(interval, b->max);
}

dur_ns backoff_delay(const struct backoff *b, uint32_t retry_count, struct env *env)
{
    dur_ns interval = backoff_interval(b, retry_count);
    dur_ns min = interval - share(interval, b->below_percent);
    dur_ns max = add_saturated(interval, share(interval, b->above_percent));
    return min == max ? min : min + (dur_ns)env_random_below(env, (uint64_t)(max - min) + 1);
}
