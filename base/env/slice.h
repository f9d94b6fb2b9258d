// SPDX-License-Identifier: Apache-2.0
// slice.h: time slices for long work on the core thread.
#pragma once
#include "base/env/env.h"

// Long work on the core thread is divided into slices. Each runs from a timer, so the event loop
// polls the sockets between them:
//
//   struct slice slice = slice_begin(env, STEPS_MAX);
//   while (at < count && slice_has_time(&slice))
//       …(items[at++]);
//   if (at < count)
//       env_timer_after(env, &timer, 0); // which comes back here
//
// A slice is limited by steps as well as by time, because a clock may stand still during a call, as
// the simulator's does. Slices that begin in the same event loop iteration share its time. Each
// still gets a few steps, so that all make progress.
// The time for slices in one event loop iteration; timers get this much again.
#define SLICE_TIME        DUR_MS(1)
#define SLICE_CLOCK_STEPS 4 // steps between two readings of the clock

struct slice {
    struct env *env;
    mono_ns end;
    size_t steps_left;
};

static inline struct slice slice_begin(struct env *e, size_t steps_max)
{
    if (!e->has_slices || e->slices_end == 0)
        e->slices_end = add_saturated(env_mono(e), SLICE_TIME);
    return (struct slice){e, e->slices_end, steps_max};
}

static inline bool slice_has_time(struct slice *s)
{
    if (s->steps_left == 0)
        return false;
    return --s->steps_left % SLICE_CLOCK_STEPS != 0 || env_mono(s->env) < s->end;
}
