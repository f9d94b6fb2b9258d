// SPDX-License-Identifier: Apache-2.0
// A request's pass over all alerts, spread over event loop iterations.
#include "alertmanager/api/api.h"

static void walk_slice(void *owner)
{
    struct api_walk *w = owner;
    struct am *am = w->r->am;
    if (am_is_stopping(am)) {
        web_abandon(w->r);
        return;
    }
    time_ns now = env_now(am->env);
    for (struct slice slice = slice_begin(am->env, API_LIST_SLICE); slice_has_time(&slice);) {
        struct alert *a = alerts_next(am->alerts, &w->cursor);
        if (!a) {
            w->on_end(w->owner);
            return;
        }
        w->visit(w->owner, a, now);
    }
    env_timer_after(am->env, &w->timer, 0);
}

void api_walk_begin(struct api_walk *w)
{
    timer_init(&w->timer, walk_slice, w);
    env_timer_after(w->r->am->env, &w->timer, 0);
}

void api_walk_cancel(struct api_walk *w)
{
    if (w->r)
        env_timer_cancel(w->r->am->env, &w->timer);
}
