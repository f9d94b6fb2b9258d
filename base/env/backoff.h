// SPDX-License-Identifier: Apache-2.0
// backoff.h: exponential backoff with jitter. The caller counts the retries.
#pragma once
#include "base/env/env.h"

struct backoff {
    dur_ns first, max;      // the bounds of the interval
    uint8_t growth_percent; // added with each retry; 100 doubles the interval
    // Jitter: the delay is uniform from below_percent under the interval to above_percent over it.
    uint8_t below_percent, above_percent;
};

// The interval after `retry_count` earlier retries, without jitter.
dur_ns backoff_interval(const struct backoff *b, uint32_t retry_count);
// The interval after `retry_count` earlier retries, with jitter.
dur_ns backoff_delay(const struct backoff *b, uint32_t retry_count, struct env *env);
