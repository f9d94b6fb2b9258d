// SPDX-License-Identifier: Apache-2.0
// Draws acknowledgements and escalation routes.
#include "tests/sim/alertmanager/plan.h"

#define ACKS_STREAM ((uint64_t)1 << 62)
#define LONG_OUTAGE DUR_MINUTES(130) // longer than a log entry is kept without a notification

static void draw_escalations(struct plan *p, struct rand *r)
{
    for (size_t route = 0; route < p->versions[0].setup.route_count; route++) {
        bool is_escalation = draw_chance(r, 45);
        for (size_t v = 0; v < p->version_count; v++)
            p->versions[v].setup.routes[route].is_escalation = is_escalation;
    }
}

// Most come before the episode's first flush, or race with its resolution.
static mono_ns draw_moment(const struct plan *p, struct rand *r, struct period firing)
{
    if (plan_has(p, WITH_VMALERT))
        firing.from += draw_duration(r, 0, p->resend_interval);
    if (draw_chance(r, 50))
        return firing.from + draw_duration(r, DUR_MS(100), DUR_SECONDS(4));
    if (draw_chance(r, 20))
        return firing.until - draw_duration(r, -DUR_MS(50), DUR_MS(200));
    return draw_duration(r, MIN(firing.from, firing.until), firing.until);
}

// Repeats stop only if every alert of a group is acknowledged, so half are about all alerts.
static void draw_ack(const struct plan *p, struct rand *r, struct plan_ack *ack)
{
    size_t index = rand_below(r, p->alert_count);
    const struct plan_alert *a = &p->alerts[index];
    ack->alerts = draw_chance(r, 50) ? UINT32_MAX : 1U << index;
    ack->at = draw_moment(p, r, a->episodes[rand_below(r, a->episode_count)].firing);
    ack->peer = rand_below(r, p->peer_count);
    ack->duration = draw_chance(r, 65) ? DUR_DAYS(1) : draw_seconds(r, DUR_SECONDS(5), 4 * p->pace);
    ack->undo_at = draw_chance(r, 25) ? ack->at + draw_duration(r, DUR_SECONDS(1), 4 * p->pace) : 0;
    ack->undo_peer = rand_below(r, p->peer_count);
}

// To a peer that misses the resolution, an outage with the former startsAt is no new episode. One
// that misses the next report takes its copy of the resolution for that episode's.
static bool may_reuse_start(const struct plan *p)
{
    return !plan_has(p, WITH_VMALERT) && !plan_has(p, WITH_EXPIRY) && !p->kind->interrupts_peers &&
           !p->kind->disturbs_silences && !p->kind->has_wrong_clock;
}

// A peer with an empty disk then depends on log entries that no repeat has renewed.
static void add_long_outage(struct plan *p)
{
    mono_ns all_started = 0;
    for (struct plan_alert *a = p->alerts; a < p->alerts + p->alert_count; a++) {
        struct period *last = &a->episodes[a->episode_count - 1].firing;
        all_started = MAX(all_started, last->from);
        last->until = MAX(last->until, p->busy.until) + LONG_OUTAGE;
    }
    p->features |= 1U << WITH_LONG_OUTAGE;
    p->busy = (struct period){p->busy.from + LONG_OUTAGE, p->busy.until + LONG_OUTAGE};
    p->acks[0] = (struct plan_ack){
        .alerts = UINT32_MAX, .at = all_started + p->pace, .duration = DUR_DAYS(1)};
}

void plan_draw_acks(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | ACKS_STREAM);
    if (!draw_chance(&r, 40))
        return;
    p->features |= 1U << WITH_ACKS;
    p->features |= (unsigned)(draw_chance(&r, 60) && may_reuse_start(p)) << WITH_REUSED_START;
    draw_escalations(p, &r);
    p->ack_count = draw_count(&r, 1, PLAN_ACKS_MAX);
    for (size_t i = 0; i < p->ack_count; i++)
        draw_ack(p, &r, &p->acks[i]);
    if (p->kind->loses_disks && !plan_has(p, WITH_VMALERT) && draw_chance(&r, 30))
        add_long_outage(p);
}
