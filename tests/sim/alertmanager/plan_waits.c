// SPDX-License-Identifier: Apache-2.0
// Draws long waits before escalations, and fallback receivers with an outage of the first
// receivers. That outage comes beside the world's own faults.
#include "tests/sim/alertmanager/plan.h"

#define FALLBACKS_STREAM  ((uint64_t)1 << 58)
#define LONG_WAITS_STREAM ((uint64_t)1 << 57)
#define CHAINS_STREAM     ((uint64_t)1 << 52)
#define FALLBACKS_PERCENT 20

// Such a wait spans several episodes, mutings and acknowledgements.
static void draw_long_waits(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | LONG_WAITS_STREAM);
    if (!plan_has(p, WITH_ACKS) || plan_has(p, WITH_LONG_OUTAGE) || plan_has(p, WITH_STORM) ||
        !draw_chance(&r, 50))
        return;
    for (size_t route = 0; route < p->versions[0].setup.route_count; route++) {
        if (!p->versions[0].setup.routes[route].is_escalation)
            continue;
        dur_ns wait = draw_seconds(&r, p->pace, 5 * p->pace);
        for (size_t v = 0; v < p->version_count; v++)
            p->versions[v].setup.routes[route].group_wait = wait;
        p->features |= 1U << WITH_LONG_WAITS;
    }
    for (size_t i = 0; i < p->ack_count && plan_has(p, WITH_LONG_WAITS); i++) {
        if (draw_chance(&r, 40))
            p->acks[i].duration = draw_seconds(&r, DUR_SECONDS(5), p->pace);
    }
}

// The webhook is in every version, and no edit removes it.
static void add_webhook(struct plan *p, struct rand *r, size_t receiver)
{
    size_t added = p->versions[p->version_count - 1].setup.webhook_count;
    struct setup_webhook webhook = {.receiver = receiver, .send_resolved = draw_chance(r, 80)};
    webhook.send_resolved_when_muted = webhook.send_resolved && draw_chance(r, 35);
    for (size_t v = 0; v < p->version_count; v++) {
        struct setup *s = &p->versions[v].setup;
        while (s->webhook_count < added) // later versions add these
            s->webhooks[s->webhook_count++].is_removed = true;
        s->webhooks[s->webhook_count++] = webhook;
    }
}

static size_t first_with_same_receiver(const struct setup *s, size_t route)
{
    size_t first = 0;
    while (s->routes[first].receiver != s->routes[route].receiver)
        first++;
    return first;
}

// A route keeps its fallback when an edit renames or replaces its receiver.
static void draw_fallback(struct plan *p, struct rand *r, size_t route)
{
    const struct setup *s = &p->versions[0].setup;
    size_t first = first_with_same_receiver(s, route);
    dur_ns after = s->routes[first].fallback_after;
    if (first == route && s->webhook_count + 2 <= SETUP_WEBHOOKS_MAX && draw_chance(r, 80)) {
        after = draw_seconds(r, DUR_SECONDS(5), 2 * p->pace);
        for (size_t left = draw_chance(r, 75) ? 1 : 2; left > 0; left--)
            add_webhook(p, r, SETUP_FIRST_FALLBACK + first);
    }
    for (size_t v = 0; v < p->version_count; v++) {
        p->versions[v].setup.routes[route].fallback_after = after;
        p->versions[v].setup.routes[route].fallback = SETUP_FIRST_FALLBACK + first;
    }
}

// Most outages begin just before an episode, and affect only some integrations of a receiver.
void plan_draw_outage(struct plan *p, struct rand *r, size_t webhook_count)
{
    static const int STATUSES[] = {400, 400, 500, 503};
    const struct plan_alert *a = &p->alerts[rand_below(r, p->alert_count)];
    struct plan_outage *o = &p->outage;
    o->period.from = a->episodes[rand_below(r, a->episode_count)].firing.from -
                     draw_duration(r, 0, draw_chance(r, 70) ? DUR_SECONDS(20) : 2 * p->pace);
    o->period.from = MAX(o->period.from, 0);
    o->period.until = o->period.from + draw_duration(r, p->pace, 7 * p->pace);
    o->destinations = (1U << webhook_count) - 1;
    if (draw_chance(r, 70))
        o->destinations &= (unsigned)rand_u64(r) | 1U << rand_below(r, webhook_count);
    o->status = STATUSES[rand_below(r, ARRAY_LEN(STATUSES))];
}

// The checker does not see whether Slack has accepted an alert.
static void draw_fallbacks(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | FALLBACKS_STREAM);
    struct setup *s = &p->versions[0].setup;
    size_t webhook_count = p->versions[p->version_count - 1].setup.webhook_count;
    if (!draw_chance(&r, FALLBACKS_PERCENT) || s->has_chat || plan_has(p, WITH_STORM) ||
        plan_has(p, WITH_LONG_OUTAGE) || webhook_count + 2 > SETUP_WEBHOOKS_MAX)
        return;
    p->features |= 1U << WITH_FALLBACKS;
    for (size_t route = 0; route < s->route_count; route++)
        draw_fallback(p, &r, route);
    plan_draw_outage(p, &r, webhook_count);
}

// One fallback gets its own, and fails with the first receivers.
void plan_draw_chains(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | CHAINS_STREAM);
    const struct setup *s = &p->versions[0].setup;
    const struct setup_route *route =
        &s->routes[__builtin_ctz(setup_routes_of(s, &p->alerts[0].labels))];
    if (!draw_chance(&r, 40) || route->fallback_after == 0 ||
        s->webhook_count == SETUP_WEBHOOKS_MAX)
        return;
    p->features |= (uint64_t)1 << WITH_CHAINS;
    for (size_t i = 0; i < s->webhook_count; i++)
        p->outage.destinations |= (unsigned)(s->webhooks[i].receiver == route->fallback) << i;
    add_webhook(p, &r, route->fallback + SETUP_CHAIN_STEP);
    for (size_t v = 0; v < p->version_count; v++) {
        for (size_t i = 0; i < s->route_count; i++)
            p->versions[v].setup.routes[i].has_chain = s->routes[i].fallback == route->fallback;
    }
}

void plan_draw_waits(struct plan *p)
{
    draw_long_waits(p);
    draw_fallbacks(p);
}
