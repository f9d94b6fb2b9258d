// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/setup.h"

const struct setup_route SETUP_ROUTE_DEFAULT = {
    .group_wait = DUR_SECONDS(30),
    .group_interval = DUR_MINUTES(5),
    .repeat_interval = DUR_HOURS(4),
};

bool setup_matches(const struct setup_matcher *m, const struct setup_labels *labels)
{
    bool is_equal = labels->values[m->label] == m->value;
    return m->test == IS_ANY || (m->test == IS_UNEQUAL ? !is_equal : is_equal);
}

bool setup_labels_agree(const struct setup_labels *a, const struct setup_labels *b, unsigned on)
{
    for (size_t label = 0; label < SETUP_LABELS; label++) {
        if (mask_has(on, label) && a->values[label] != b->values[label])
            return false;
    }
    return true;
}

static unsigned routes_below(const struct setup *s, size_t parent,
                             const struct setup_labels *labels)
{
    unsigned found = 0;
    for (size_t i = parent + 1; i < s->route_count; i++) {
        const struct setup_route *child = &s->routes[i];
        if (child->parent != parent || !setup_matches(&child->matcher, labels))
            continue;
        found |= routes_below(s, i, labels);
        if (!child->continues)
            break;
    }
    return found ? found : 1U << parent;
}

unsigned setup_routes_of(const struct setup *s, const struct setup_labels *labels)
{
    return routes_below(s, 0, labels);
}

bool setup_has_destination(const struct setup *s, size_t destination)
{
    return destination < s->webhook_count && !s->webhooks[destination].is_removed;
}

bool setup_delivers(const struct setup *s, size_t route, size_t destination)
{
    const struct setup_route *r = &s->routes[route];
    size_t receiver = s->webhooks[destination].receiver;
    return setup_has_destination(s, destination) &&
           (receiver == r->receiver || (r->fallback_after > 0 && receiver == r->fallback) ||
            (r->has_chain && receiver == r->fallback + SETUP_CHAIN_STEP));
}

unsigned setup_routes_to(const struct setup *s, const struct setup_labels *labels,
                         size_t destination)
{
    unsigned routes = 0;
    for (size_t route = 0; route < s->route_count; route++)
        routes |= (unsigned)setup_delivers(s, route, destination) << route;
    return routes & setup_routes_of(s, labels);
}

bool setup_inhibits(const struct setup *s, const struct setup_labels *source,
                    const struct setup_labels *target)
{
    return s->has_inhibit_rule && source->values[SEVERITY] == CRITICAL &&
           target->values[SEVERITY] == WARNING &&
           setup_labels_agree(source, target, s->inhibit_equal);
}
