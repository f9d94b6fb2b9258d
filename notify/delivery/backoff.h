// SPDX-License-Identifier: Apache-2.0
// backoff.h: the delays between the attempts of a delivery.
#pragma once
#include "base/env/env.h"

// Delay before the next attempt after `failures` failed ones: 500 ms × 1.5ⁿ up to 60 s, ±50 %.
dur_ns retry_backoff(struct env *env, uint32_t failures);
// The same after an attempt that took so long: the jitter does not shorten it for a slow receiver.
dur_ns retry_pause(struct env *env, uint32_t failures, dur_ns took);
