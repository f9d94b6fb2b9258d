// SPDX-License-Identifier: Apache-2.0
// Draws inputs that can cost a page or close an incident wrongly: short alerts with a backdated
// start, and limits of the destinations.
#include "tests/sim/alertmanager/plan.h"

#define OLD_ALERTS_STREAM ((uint64_t)1 << 56)
#define LIMITS_STREAM     ((uint64_t)1 << 55)

// Copies follow their original, since the sender posts only when an original changes.
static void end_episode_at(struct plan *p, size_t episode, struct period firing, mono_ns until)
{
    for (struct plan_alert *a = p->alerts; a < p->alerts + p->alert_count; a++) {
        struct period *other = &a->episodes[episode].firing;
        if (other->from == firing.from && other->until == firing.until)
            other->until = MIN(other->until, until);
    }
}

void plan_draw_old_alerts(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | OLD_ALERTS_STREAM);
    if (!draw_chance(&r, 25) || plan_has(p, WITH_VMALERT) || plan_has(p, WITH_LONG_OUTAGE))
        return;
    dur_ns group_wait = p->versions[0].setup.routes[0].group_wait;
    dur_ns shortest = DUR_SECONDS(1) + 2 * p->kind->clock_error_max;
    p->features |= 1U << WITH_OLD_ALERTS;
    p->backdating = group_wait + draw_seconds(&r, DUR_SECONDS(1), DUR_MINUTES(1));
    for (const struct plan_alert *a = p->alerts; a < p->alerts + p->original_count; a++) {
        for (size_t e = 0; e < a->episode_count; e++) {
            struct period firing = a->episodes[e].firing;
            if (draw_chance(&r, 60))
                end_episode_at(p, e, firing,
                               firing.from + shortest + draw_seconds(&r, 0, group_wait));
        }
    }
}

// The new webhook is renamed and removed with the original.
static void add_limited_copy(struct plan *p, size_t original, size_t max_alerts)
{
    size_t added = p->versions[p->version_count - 1].setup.webhook_count;
    if (added == SETUP_WEBHOOKS_MAX)
        return;
    for (size_t v = 0; v < p->version_count; v++) {
        struct setup *s = &p->versions[v].setup;
        while (s->webhook_count < added) // later versions add these
            s->webhooks[s->webhook_count++].is_removed = true;
        s->webhooks[s->webhook_count++] = s->webhooks[original];
        s->webhooks[added].max_alerts = max_alerts;
    }
    p->features |= (uint64_t)1 << WITH_MAX_ALERTS;
}

// A fallback depends on which alerts were cut, and the checker does not see that.
void plan_draw_limits(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | LIMITS_STREAM);
    p->has_long_retry_after = draw_chance(&r, 50) && p->has_retry_after;
    if (!draw_chance(&r, 15) || plan_has(p, WITH_FALLBACKS))
        return;
    size_t count = p->versions[0].setup.webhook_count;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || draw_chance(&r, 40))
            add_limited_copy(p, i, draw_count(&r, 1, 3));
    }
}
