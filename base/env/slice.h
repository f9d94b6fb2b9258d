// SPDX-License-Identifier: Apache-2.0
// slice.h: long work on the core thread.
#pragma once
#include "base/env/env.h"

// Long work on the core thread is cut into slices, a timer each, with a look at the sockets between
// them:
//
//   struct slice slice = slice_begin(env, STEPS_MAX);
//   while (at < count && slice_goes_on(&slice))
//       …(items[at++]);
//   if (at < count)
//       env_timer_after(env, &timer, 0); // which comes back here
//
// A slice ends with its time or its steps: a clock may stand still during a call, as the
// simulator's does. Many may begin in one loop turn, one for each connection that has news: they
// share the time. Each takes a few steps all the same, so that all get on.
#define SLICE_TIME        DUR_MS(1) // of a turn, and as much for its timers
#define SLICE_CLOCK_STEPS 4         // between two looks at the clock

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

static inline bool slice_goes_on(struct slice *s)
{
    if (s->steps_left == 0)
        return false;
    return --s->steps_left % SLICE_CLOCK_STEPS != 0 || env_mono(s->env) < s->end;
}
