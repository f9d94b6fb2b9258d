// SPDX-License-Identifier: Apache-2.0
// Visits all alerts, in batches that are spread over event loop iterations.
#include "alertmanager/alerts/alerts.h"

static void walk_slice(struct alerts_walk *w, size_t count)
{
    struct alert *a;
    while (count-- > 0 && (a = alerts_next(w->alerts, &w->cursor)) != NULL)
        w->visit(w->owner, a);
    if (!alerts_next(w->alerts, &(size_t){w->cursor}))
        w->alerts = NULL;
}

static void on_slice(void *owner)
{
    struct alerts_walk *w = owner;
    walk_slice(w, ALERTS_BATCH_MAX);
    if (!alerts_walk_is_done(w))
        env_timer_after(w->env, &w->timer, 0);
    else if (w->on_end)
        w->on_end(w->owner);
}

void alerts_walk_begin(struct alerts_walk *w, struct env *env, const struct alerts *alerts)
{
    w->env = env;
    w->alerts = alerts;
    w->cursor = 0;
    timer_init(&w->timer, on_slice, w);
    walk_slice(w, ALERTS_BATCH_MAX);
    if (!alerts_walk_is_done(w))
        env_timer_after(env, &w->timer, 0);
}

void alerts_walk_finish(struct alerts_walk *w)
{
    if (alerts_walk_is_done(w))
        return;
    env_timer_cancel(w->env, &w->timer);
    walk_slice(w, SIZE_MAX);
}

void alerts_walk_cancel(struct alerts_walk *w)
{
    if (alerts_walk_is_done(w))
        return;
    env_timer_cancel(w->env, &w->timer);
    w->alerts = NULL;
}
