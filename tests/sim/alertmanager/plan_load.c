// SPDX-License-Identifier: Apache-2.0
// Draws what a plan costs the peers: further integrations, the history, hundreds of alerts, and the
// memory budget.
#include "tests/sim/alertmanager/plan.h"

#define LOAD_STREAM   ((uint64_t)1 << 61)
#define BUDGET_STREAM ((uint64_t)1 << 49)

// Of the seeds. A history doubles the cost of one, and hundreds of alerts multiply it.
#define HISTORY_PERCENT 25
#define COPIES_PERCENT  2
#define STORM_PERCENT   3

#define FULL_BUDGET_PERCENT 15 // of the seeds that interrupt peers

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

// A copy has another instance, may have another team, and may lack the last episodes.
static void draw_copies(struct plan *p, struct rand *r)
{
    p->features |= 1U << WITH_COPIES;
    p->alert_count = draw_count(r, PLAN_ALERTS_MAX / 2, PLAN_ALERTS_MAX);
    for (size_t i = p->original_count; i < p->alert_count; i++) {
        struct plan_alert *a = &p->alerts[i];
        *a = p->alerts[rand_below(r, p->original_count)];
        a->labels.values[INSTANCE] = i;
        if (draw_chance(r, 20))
            a->labels.values[TEAM] = rand_below(r, SETUP_VALUES);
        a->episode_count = draw_count(r, 1, a->episode_count);
    }
}

// A large name is admitted up to 85 % of the budget. The pressure stays below 100 %, where the
// other alerts would be rejected too.
static void draw_storm(struct plan *p, struct rand *r)
{
    struct plan_storm *s = &p->storm;
    // With slow destinations hundreds of groups would queue for longer than a run lasts.
    enum setup_storm grouping =
        draw_chance(r, 75) || plan_is_slow(p) ? STORM_IN_ONE_GROUP : STORM_IN_OWN_GROUPS;
    p->features |= 1U << WITH_STORM;
    for (size_t v = 0; v < p->version_count; v++)
        p->versions[v].setup.storm = grouping;
    p->budget_bytes = (uint64_t)24 << 20;
    p->stored_bytes = p->budget_bytes / 100 * 85 - (draw_count(r, 100, 700) << 10);
    s->alert_count = draw_count(r, PLAN_STORM_ALERTS_MAX / 2, PLAN_STORM_ALERTS_MAX);
    s->firing.from = draw_duration(r, p->busy.from, p->busy.from + 6 * p->pace);
    s->firing.until = s->firing.from + draw_duration(r, p->pace, 6 * p->pace);
    s->request_alerts_max = draw_chance(r, 30) ? draw_count(r, 50, 200) : SIZE_MAX;
    s->pressure.from = s->firing.from + draw_duration(r, -p->pace, p->pace);
    s->pressure.until = s->pressure.from + draw_duration(r, 0, 10 * p->pace);
    s->pressure_bytes = p->budget_bytes / 100 * draw_count(r, 90, 98);
}

void plan_draw_load(struct plan *p, bool may_be_large)
{
    struct rand r;
    rand_seed(&r, p->seed | LOAD_STREAM);
    // Far below its budget a peer makes no forecasts, so both sizes matter.
    p->budget_bytes = (uint64_t)(draw_chance(&r, 50) ? 64 : 4096) << 20;
    if (!plan_has(p, WITH_INTEGRATIONS))
        draw_integrations(p, &r);
    p->features |= (unsigned)draw_chance(&r, HISTORY_PERCENT) << WITH_HISTORY;
    if (!may_be_large || plan_has(p, WITH_LONG_OUTAGE))
        return;
    if (draw_chance(&r, COPIES_PERCENT))
        draw_copies(p, &r);
    else if (draw_chance(&r, STORM_PERCENT) && p->clock_error == 0)
        draw_storm(p, &r);
}

// The first alerts of each name are admitted up to the whole budget, which excludes copies.
void plan_draw_full_budget(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | BUDGET_STREAM);
    if (!draw_chance(&r, FULL_BUDGET_PERCENT) || !p->kind->interrupts_peers ||
        plan_has(p, WITH_COPIES) || plan_has(p, WITH_STORM))
        return;
    p->features |= (uint64_t)1 << WITH_FULL_BUDGET;
    p->budget_bytes = (uint64_t)64 << 20;
    p->stored_bytes = p->budget_bytes / 100 * draw_count(&r, 86, 99);
}
