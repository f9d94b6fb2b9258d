// SPDX-License-Identifier: Apache-2.0
// Draws faults that come beside the world's own: an outage of receivers, and a long rollout.
#include "tests/sim/alertmanager/plan.h"

#define OUTAGE_STREAM  ((uint64_t)1 << 54)
#define ROLLOUT_STREAM ((uint64_t)1 << 53)
// Longer than peers with different routes keep all their common alerts up to date.
#define ROLLOUT_TIME_MAX DUR_MINUTES(20)

// The checker does not see which alerts a minimal message counts if max_alerts has cut it too.
static void draw_outage(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | OUTAGE_STREAM);
    if (!draw_chance(&r, 25) || plan_has(p, WITH_FALLBACKS) || plan_has(p, WITH_STORM) ||
        plan_has(p, WITH_LONG_OUTAGE))
        return;
    p->features |= (uint64_t)1 << WITH_RECEIVER_OUTAGE;
    plan_draw_outage(p, &r, p->versions[p->version_count - 1].setup.webhook_count);
    if (plan_has(p, WITH_MAX_ALERTS))
        p->outage.status = 503;
}

static void draw_long_rollout(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | ROLLOUT_STREAM);
    struct plan_version *last = &p->versions[p->version_count - 1];
    if (!draw_chance(&r, 25) || !last->edit || p->peer_count == 1)
        return;
    p->features |= (uint64_t)1 << WITH_LONG_ROLLOUT;
    last->rollout.until += draw_duration(&r, p->pace, ROLLOUT_TIME_MAX);
}

void plan_draw_combined(struct plan *p)
{
    draw_outage(p);
    draw_long_rollout(p);
}
