// SPDX-License-Identifier: Apache-2.0
// Draws what a plan costs the peers: further integrations, and the memory budget.
#include "tests/sim/alertmanager/plan.h"

#define LOAD_STREAM ((uint64_t)1 << 61)

static bool is_first_of_receiver(const struct setup *s, size_t webhook)
{
    for (size_t i = 0; i < webhook; i++) {
        if (s->webhooks[i].receiver == s->webhooks[webhook].receiver)
            return false;
    }
    return true;
}

// The new webhook comes with the original, and follows it when its receiver is renamed. It stays
// when the original is removed.
static void add_webhook_beside(struct plan *p, size_t original, const size_t *drawn_counts)
{
    size_t added = p->versions[p->version_count - 1].setup.webhook_count;
    assert(added < SETUP_WEBHOOKS_MAX);
    for (size_t v = 0; v < p->version_count; v++) {
        struct setup *s = &p->versions[v].setup;
        if (original >= drawn_counts[v])
            continue;
        while (s->webhook_count < added) // later versions add these
            s->webhooks[s->webhook_count++].is_removed = true;
        s->webhooks[s->webhook_count++] = s->webhooks[original];
        s->webhooks[added].is_removed = false;
    }
}

static void draw_integrations(struct plan *p, struct rand *r)
{
    size_t drawn_counts[PLAN_VERSIONS_MAX] = {0}, last = p->version_count - 1;
    for (size_t v = 0; v < p->version_count; v++)
        drawn_counts[v] = p->versions[v].setup.webhook_count;
    for (size_t i = 0; i < drawn_counts[last]; i++) {
        if (!is_first_of_receiver(&p->versions[last].setup, i) || draw_chance(r, 20))
            continue;
        p->features |= 1U << WITH_INTEGRATIONS;
        for (size_t left = draw_chance(r, 75) ? 1 : 2; left > 0; left--)
            add_webhook_beside(p, i, drawn_counts);
    }
}

void plan_draw_load(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | LOAD_STREAM);
    // Far below its budget a peer makes no forecasts, so both sizes matter.
    p->budget_bytes = (uint64_t)(draw_chance(&r, 50) ? 64 : 4096) << 20;
    if (!plan_has(p, WITH_INTEGRATIONS))
        draw_integrations(p, &r);
}
