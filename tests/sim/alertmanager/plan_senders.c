// SPDX-License-Identifier: Apache-2.0
// Draws what is wrong with the senders of an odd seed.
#include "tests/sim/alertmanager/plan.h"

#define PARTIAL_TIME_MAX DUR_MINUTES(8) // vmalert keeps what partial responses lack for 10 minutes

static void draw_vmalert_features(struct plan *p, struct rand *r)
{
    // A peer that misses some of the contradicting posts may follow each of the others.
    bool may_lag = !p->kind->interrupts_peers && !p->kind->disturbs_silences;
    p->features |= 1U << WITH_VMALERT;
    if (may_lag && draw_chance(r, 40))
        p->features |= 1U << WITH_LAG;
    else
        p->features |= 1U << (draw_chance(r, 60) ? WITH_QUERY_ERRORS : WITH_PARTIAL_RESPONSES);
}

void plan_draw_sender_features(struct plan *p, struct rand *r)
{
    bool may_use_vmalert = p->kind->features == 0 && p->kind->clock_error_max == 0;
    p->features &= ~(1U << WITH_VMALERT);
    if (may_use_vmalert && draw_chance(r, p->peer_count == 1 ? 80 : 20)) {
        draw_vmalert_features(p, r);
        return;
    }
    if (p->peer_count > 1 && plan_posts_to_every_peer(p) && draw_chance(r, 80))
        p->features |= 1U << draw_count(r, WITH_ONE_PEER, WITH_BALANCER);
    p->features |= (unsigned)draw_chance(r, 40) << WITH_SINGLE_RESOLUTION;
}

// The response time decides which replica's post a peer gets first.
void plan_draw_lag(struct plan *p, struct rand *r)
{
    if (!plan_seed_is_odd(p->seed) || !plan_has(p, WITH_VMALERT))
        return;
    if (draw_chance(r, 60))
        p->replicas[rand_below(r, PLAN_REPLICAS)].response_time =
            draw_duration(r, DUR_SECONDS(1), p->resend_interval / 4);
    if (plan_has(p, WITH_LAG))
        p->replicas[1].lag = draw_seconds(r, DUR_SECONDS(5), 4 * p->resend_interval);
}

static void draw_blindness(const struct plan *p, struct rand *r, struct plan_replica *replica)
{
    const struct plan_alert *a = &p->alerts[rand_below(r, p->alert_count)];
    struct period firing = a->episodes[rand_below(r, a->episode_count)].firing;
    mono_ns from = draw_duration(r, firing.from - p->resend_interval, firing.until + p->pace);
    dur_ns length = draw_duration(r, p->resend_interval, 6 * p->pace + 2 * p->lifetime);
    replica->hidden_alerts = UINT32_MAX;
    if (plan_has(p, WITH_PARTIAL_RESPONSES)) {
        length = MIN(length, PARTIAL_TIME_MAX);
        replica->hidden_alerts = (unsigned)rand_u64(r);
    }
    replica->blind = (struct period){from, from + length};
}

void plan_draw_blindness(struct plan *p, struct rand *r)
{
    if (!plan_has(p, WITH_QUERY_ERRORS) && !plan_has(p, WITH_PARTIAL_RESPONSES))
        return;
    draw_blindness(p, r, &p->replicas[1]);
    if (draw_chance(r, 50))
        return;
    draw_blindness(p, r, &p->replicas[0]);
    if (draw_chance(r, 40)) // one datasource fails for both
        p->replicas[0].blind = p->replicas[1].blind;
}
