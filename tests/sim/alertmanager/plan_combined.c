// SPDX-License-Identifier: Apache-2.0
// Draws what comes beside the world's own fault: an outage of receivers, a long rollout, and routes
// or receivers that lead to the same place.
#include "tests/sim/alertmanager/plan.h"

#define OUTAGE_STREAM  ((uint64_t)1 << 54)
#define ROLLOUT_STREAM ((uint64_t)1 << 53)
#define TWINS_STREAM   ((uint64_t)1 << 51)
#define URLS_STREAM    ((uint64_t)1 << 50)
#define REMOVAL_STREAM ((uint64_t)1 << 47)
#define NEW_URL_STREAM ((uint64_t)1 << 46)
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

// Two such routes must notify like one that is always active. Children do not inherit time
// intervals, and an escalation needs a receiver of its own.
static void draw_twin_routes(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | TWINS_STREAM);
    const struct setup *s = &p->versions[0].setup;
    unsigned parents = 0;
    for (size_t i = 0; i < s->route_count; i++)
        parents |= 1U << s->routes[i].parent;
    if (!draw_chance(&r, plan_has(p, WITH_FALLBACKS) ? 50 : 10) || p->clock_error > 0)
        return;
    int minute = (int)draw_duration(&r, 1, p->busy.until / DUR_MINUTES(1));
    for (size_t i = 1; i < s->route_count; i++) {
        if (mask_has(parents, i) || s->routes[i].schedule != ALWAYS_ACTIVE ||
            s->routes[i].is_escalation)
            continue;
        p->features |= (uint64_t)1 << WITH_TWIN_ROUTES;
        for (size_t v = 0; v < p->version_count; v++)
            p->versions[v].setup.routes[i].twin_minute = minute;
    }
}

static bool may_reach(const struct plan *p, const struct plan_alert *a, size_t destination)
{
    for (size_t v = 0; v < p->version_count; v++) {
        if (setup_routes_to(&p->versions[v].setup, &a->labels, destination) != 0)
            return true;
    }
    return false;
}

static bool have_common_alert(const struct plan *p, const size_t pair[2])
{
    for (size_t a = 0; a < p->alert_count; a++) {
        if (may_reach(p, &p->alerts[a], pair[0]) && may_reach(p, &p->alerts[a], pair[1]))
            return true;
    }
    return false;
}

// Gives the destination the URL of the first one, if possible. The name of the receiver in a
// request says which of the two is meant, so no edit may rename them.
static bool share_url(struct plan *p, size_t destination)
{
    const struct setup *first = &p->versions[0].setup,
                       *last = &p->versions[p->version_count - 1].setup;
    const size_t pair[] = {0, destination};
    if (first->webhooks[0].receiver == first->webhooks[destination].receiver)
        return false;
    for (size_t i = 0; i < ARRAY_LEN(pair); i++) {
        const struct setup_webhook *before = &first->webhooks[pair[i]],
                                   *after = &last->webhooks[pair[i]];
        if (before->is_removed || before->receiver != after->receiver)
            return false;
    }
    p->features |= (uint64_t)1 << WITH_SHARED_URLS;
    for (size_t v = 0; v < p->version_count; v++)
        p->versions[v].setup.webhooks[destination].has_first_url = true;
    return true;
}

// One of the two may be removed if they have no alert in common. The other must inherit nothing.
static void draw_shared_url(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | URLS_STREAM);
    const struct setup *last = &p->versions[p->version_count - 1].setup;
    const size_t pair[] = {0, rand_below(&r, p->versions[0].setup.webhook_count)};
    bool has_removal = last->webhooks[0].is_removed || last->webhooks[pair[1]].is_removed;
    if (has_removal ? !have_common_alert(p, pair) : draw_chance(&r, 20))
        share_url(p, pair[1]);
}

static bool has_lost_route(const struct setup *s, size_t destination)
{
    for (size_t route = 0; route < s->route_count; route++) {
        if (setup_delivers(s, route, destination))
            return false;
    }
    return setup_has_destination(s, destination) &&
           setup_fallback_depth(&s->webhooks[destination]) == 0;
}

static void remove_receiver(struct setup *s, size_t receiver)
{
    assert(receiver < 32);
    s->removed_receivers |= 1U << receiver;
    for (size_t i = 0; i < s->webhook_count; i++)
        s->webhooks[i].is_removed |= s->webhooks[i].receiver == receiver;
}

// The edit that takes a receiver's route also deletes the receiver, and another team has its URL.
static void draw_removed_receiver(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | REMOVAL_STREAM);
    const struct setup *last = &p->versions[p->version_count - 1].setup;
    if (!draw_chance(&r, 70) || plan_has(p, WITH_SHARED_URLS))
        return;
    for (size_t i = 1; i < p->versions[0].setup.webhook_count; i++) {
        if (has_lost_route(last, 0) == has_lost_route(last, i) ||
            have_common_alert(p, (size_t[]){0, i}) || !share_url(p, i))
            continue;
        size_t removed = has_lost_route(last, i) ? i : 0;
        p->features |= (uint64_t)1 << WITH_REMOVED_RECEIVER;
        for (size_t v = 1; v < p->version_count; v++) {
            if (has_lost_route(&p->versions[v].setup, removed))
                remove_receiver(&p->versions[v].setup, last->webhooks[removed].receiver);
        }
        return;
    }
}

// It takes the place of the first reload of an unchanged file.
static void draw_new_url(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | NEW_URL_STREAM);
    size_t changed = 1, destination = rand_below(&r, p->versions[0].setup.webhook_count);
    while (changed < p->version_count && p->versions[changed].edit)
        changed++;
    if (!draw_chance(&r, 25) || changed == p->version_count || plan_has(p, WITH_SHARED_URLS))
        return;
    bool is_rotation = draw_chance(&r, 30);
    p->features |= (uint64_t)1 << WITH_NEW_URL;
    p->versions[changed].edit = is_rotation ? "token rotated" : "URL changed";
    for (size_t v = 0; v < p->version_count; v++) {
        struct setup_webhook *w = &p->versions[v].setup.webhooks[destination];
        w->room = 1 + (v >= changed && !is_rotation);
        w->token = 1 + (v >= changed && is_rotation);
    }
}

void plan_draw_combined(struct plan *p)
{
    draw_outage(p);
    draw_long_rollout(p);
    plan_draw_chains(p);
    draw_twin_routes(p);
    draw_shared_url(p);
}

void plan_draw_url_edits(struct plan *p)
{
    draw_removed_receiver(p);
    draw_new_url(p);
}
