// SPDX-License-Identifier: Apache-2.0
// Draws the first configuration and its edits. No edit changes timers, time intervals, the inhibit
// rule or a webhook's options.
#include "tests/sim/alertmanager/plan.h"

static struct setup_matcher draw_matcher(const struct plan *p, struct rand *r)
{
    static const enum setup_label LABELS[] = {ALERTNAME, SEVERITY, TEAM};
    struct setup_matcher m = {.label = LABELS[rand_below(r, ARRAY_LEN(LABELS))]};
    m.value = rand_below(r, SETUP_VALUES);
    m.test = draw_count(r, IS_EQUAL, IS_ANY);
    if (plan_has(p, WITH_LONG_KEYS) && draw_chance(r, 60))
        m.test = IS_IN_LONG_LIST;
    return m;
}

static unsigned draw_group_by(struct rand *r)
{
    static const unsigned CHOICES[] = {0, 1U << ALERTNAME, 1U << TEAM, 1U << ALERTNAME | 1U << TEAM,
                                       1U << INSTANCE};
    return CHOICES[rand_below(r, ARRAY_LEN(CHOICES))];
}

static void draw_timers(const struct plan *p, struct rand *r, struct setup_route *route,
                        dur_ns group_interval)
{
    if (plan_has(p, WITH_DEFAULT_TIMERS))
        return;
    bool waits_long = draw_chance(r, 15);
    route->group_wait = draw_seconds(r, 0, waits_long ? 3 * p->pace : DUR_SECONDS(15));
    route->group_interval = group_interval;
    route->repeat_interval =
        draw_chance(r, 30) ? DUR_HOURS(1) : draw_seconds(r, 2 * group_interval, 5 * group_interval);
}

static void add_webhook(const struct plan *p, struct rand *r, struct setup *s, size_t receiver)
{
    assert(s->webhook_count < SETUP_WEBHOOKS_MAX);
    struct setup_webhook *w = &s->webhooks[s->webhook_count++];
    w->receiver = receiver;
    w->send_resolved = !plan_has(p, WITH_FIRING_ONLY) || draw_chance(r, 40);
    w->send_resolved_when_muted = w->send_resolved && draw_chance(r, 35);
}

static size_t add_receiver(const struct plan *p, struct rand *r, struct setup *s)
{
    for (size_t left = plan_has(p, WITH_INTEGRATIONS) ? draw_count(r, 1, 3) : 1; left > 0; left--)
        add_webhook(p, r, s, s->receiver_count);
    return s->receiver_count++;
}

static bool has_unique_key(const struct setup *s, size_t route)
{
    defer(buf_done) struct buf key = {0};
    setup_put_route_key(&key, s, route);
    for (size_t i = 0; i < route; i++) {
        defer(buf_done) struct buf other = {0};
        setup_put_route_key(&other, s, i);
        if (str_eq(buf_str(&key), buf_str(&other)))
            return false;
    }
    return true;
}

static void draw_schedule(const struct plan *p, struct rand *r, struct setup_route *route)
{
    route->schedule = plan_has(p, WITH_TIME_INTERVALS) ? draw_count(r, ALWAYS_ACTIVE, ACTIVE_DURING)
                                                       : ALWAYS_ACTIVE;
    int64_t minutes = p->busy.until / DUR_MINUTES(1);
    mono_ns from = DUR_MINUTES(draw_duration(r, 1, minutes));
    route->time_interval =
        (struct period){from, from + DUR_MINUTES(draw_duration(r, 1, minutes / 2))};
}

static void add_route(const struct plan *p, struct rand *r, struct setup *s)
{
    size_t index = s->route_count++;
    struct setup_route *route = &s->routes[index], *previous = route - 1;
    if (index > 1 && draw_chance(r, 35)) { // a sibling with equal matchers, as for pager and chat
        previous->continues = true;
        *route = *previous;
    } else {
        size_t parent = draw_chance(r, 70) ? 0 : rand_below(r, index);
        *route = s->routes[parent];
        route->parent = parent;
        route->matcher = draw_matcher(p, r);
    }
    route->continues = draw_chance(r, 40);
    if (draw_chance(r, 30))
        route->group_by = draw_group_by(r);
    if (draw_chance(r, 60))
        draw_timers(p, r, route, draw_seconds(r, p->pace, 2 * p->pace));
    draw_schedule(p, r, route);
    // Routes share a receiver only where the group key says which of them sent a notification.
    if (plan_has(p, WITH_EDITS) || !has_unique_key(s, index) || draw_chance(r, 70))
        route->receiver = add_receiver(p, r, s);
}

static void draw_setup(const struct plan *p, struct rand *r, struct setup *s)
{
    struct setup_route *root = &s->routes[s->route_count++];
    *root = SETUP_ROUTE_DEFAULT;
    root->receiver = add_receiver(p, r, s);
    root->group_by = draw_group_by(r);
    draw_timers(p, r, root, p->pace);
    size_t count = plan_has(p, WITH_ROUTES) ? draw_count(r, 2, SETUP_ROUTES_MAX) : 1;
    while (s->route_count < count)
        add_route(p, r, s);
    s->has_inhibit_rule = plan_has(p, WITH_INHIBITION);
    s->inhibit_equal = draw_chance(r, 60) ? 1U << TEAM : 0;
}

static void rename_receiver(struct setup *s, struct setup_route *route)
{
    for (size_t i = 0; i < s->webhook_count; i++) {
        if (s->webhooks[i].receiver == route->receiver)
            s->webhooks[i].receiver = s->receiver_count;
    }
    route->receiver = s->receiver_count++;
}

// Returns a description of the edit.
static const char *edit_setup(const struct plan *p, struct rand *r, struct setup *s)
{
    size_t index = rand_below(r, s->route_count);
    struct setup_route *route = &s->routes[index];
    switch (rand_below(r, index == 0 ? 5 : 10)) { // the root has no matcher and no continue
    case 0:
        add_webhook(p, r, s, route->receiver);
        return "integration put in front";
    case 1:
        s->webhooks[rand_below(r, s->webhook_count)].is_removed = true;
        return "integration removed";
    case 2:
        route->receiver = add_receiver(p, r, s);
        return "receiver replaced";
    case 3:
        rename_receiver(s, route);
        return "receiver renamed";
    case 4:
        route->group_by = draw_group_by(r);
        return "group_by replaced";
    case 5:
        route->continues = !route->continues;
        return "continue toggled";
    case 6:
    case 7:
        route->matcher.test = IS_ANY;
        return "matcher widened";
    default:
        route->matcher = draw_matcher(p, r);
        return "matcher replaced";
    }
}

void plan_draw_versions(struct plan *p, struct rand *r)
{
    draw_setup(p, r, &p->versions[0].setup);
    bool has_reloads = plan_has(p, WITH_RELOADS), has_edits = plan_has(p, WITH_EDITS);
    p->version_count = has_reloads || has_edits ? draw_count(r, 2, PLAN_VERSIONS_MAX) : 1;
    mono_ns at = p->busy.from;
    for (size_t i = 1; i < p->version_count; i++) {
        struct plan_version *v = &p->versions[i];
        v->setup = p->versions[i - 1].setup;
        if (has_edits && (!has_reloads || draw_chance(r, 60)))
            v->edit = edit_setup(p, r, &v->setup);
        v->rollout.from = at += draw_duration(r, DUR_SECONDS(1), 6 * p->pace);
        if (p->peer_count > 1 && draw_chance(r, 50))
            at += draw_duration(r, 0, DUR_SECONDS(20));
        v->rollout.until = at;
    }
}
