// SPDX-License-Identifier: Apache-2.0
// env.h: the I/O interface. Every fact about the world and every effect on it goes through an env.
//
// This header has the clocks, randomness and timers; its neighbours have the other subjects. There
// are two implementations: base/io, and tests/sim with virtual time and a seeded world. The code
// that uses them has one thread, and sees the same rules from both:
//
// - An operation never completes inside the call that starts it.
// - An operation completes exactly once, or is cancelled. No callback follows a cancellation.
// - The arguments of a callback live until it returns, unless its description says otherwise.
// - A call copies its arguments before it returns, unless its description says otherwise.
// - Timers with equal deadlines fire in the order in which they were set.
#pragma once
#include "base/core/budget.h"
#include "base/core/log.h"
#include "base/env/ops.h"

struct http_meter {
    uint64_t connections;   // open ones that have carried such a request
    uint64_t bytes_written; // of failed attempts too; without TLS' own, and large bodies' headers
};

struct env {
    const struct env_ops *ops;
    struct log log;
    struct budget *budget; // NULL: memory is unlimited
    struct http_meter metered;
    uint32_t reload_count; // of the configuration; a rejected token does not outlive a reload
    bool has_slices;       // of a loop: their slices share SLICE_TIME
    mono_ns slices_end;    // in this turn; 0: none has begun
};

static inline time_ns env_now(struct env *e) // wall clock; may jump
{
    return e->ops->now(e);
}

static inline mono_ns env_mono(struct env *e) // never goes back; all timers live on it
{
    return e->ops->mono(e);
}

// The wall clock's time at the monotonic clock's 0. It changes when the wall clock jumps.
static inline time_ns env_epoch(struct env *e)
{
    return sub_saturated(env_now(e), env_mono(e));
}

static inline uint64_t env_random(struct env *e) // 64 uniform bits
{
    return e->ops->random(e);
}

uint64_t env_random_below(struct env *e, uint64_t n); // uniform in [0, n); n > 0

static inline int32_t env_utc_offset_s(struct env *e, time_ns t) // the process' own zone
{
    return e->ops->utc_offset_s(e, t);
}

static inline void env_timer_set(struct env *e, struct timer *t, mono_ns at) // moves a set one
{
    e->ops->timer_set(e, t, at);
}

static inline void env_timer_after(struct env *e, struct timer *t, dur_ns delay)
{
    e->ops->timer_set(e, t, add_saturated(e->ops->mono(e), delay));
}

static inline void env_timer_cancel(struct env *e, struct timer *t) // not set: nothing
{
    e->ops->timer_cancel(e, t);
}

#define UUID_BYTES 36
str env_uuid(struct env *env, char text[UUID_BYTES]); // random (RFC 9562 §5.4); no NUL
