// SPDX-License-Identifier: Apache-2.0
// Compares two configurations without alerts: each route with the one in its place.
#include "alertmanager/config/diff/route_diff_internal.h"

static str describe(const struct route *r, struct arena *mem)
{
    return arena_printf(mem, "%.*s to %.*s%s%s, with %zu child routes", STR(r->key),
                        STR(r->receiver->name), route_can_notify(r) ? "" : " (no integrations)",
                        r->is_continue ? ", continuing" : "", r->child_count);
}

static void take_only(struct change_side *side, const struct route *r)
{
    side->routes.count = side->receivers.count = 0;
    vec_push(&side->routes, r);
    vec_push(&side->receivers, r);
}

static bool find_in_routes(struct route_diff *d, const struct route *a, const struct route *b,
                           struct first_edit *ret)
{
    *ret = (struct first_edit){S("a route"), describe(a, &d->mem), describe(b, &d->mem)};
    if (!str_eq(ret->before, ret->after))
        return true;
    take_only(&d->current.before, a);
    take_only(&d->current.after, b);
    diff_routes(d);
    if (d->current.details.count > 0) {
        ret->after = d->current.details.items[0].text;
        return true;
    }
    for (size_t i = 0; i < a->child_count; i++) {
        if (find_in_routes(d, a->children[i], b->children[i], ret))
            return true;
    }
    return false;
}

static str describe_own_rule(const struct diff_config *side, struct arena *mem)
{
    if (side->own_rules.count == 0)
        return S("none");
    const struct inhibit_rule *rule = side->own_rules.items[0]->rule;
    struct buf text = {.mem = mem};
    buf_put_matchers(&text, &rule->source);
    buf_put(&text, S(" inhibits "));
    buf_put_matchers(&text, &rule->target);
    for (size_t i = 0; i < rule->equal.count; i++)
        buf_printf(&text, "%s %.*s", i ? "," : " with equal", STR(rule->equal.items[i]));
    return buf_str(&text);
}

bool route_diff_find_edit(struct route_diff *d, struct first_edit *ret)
{
    if (find_in_routes(d, d->before.config->route, d->after.config->route, ret))
        return true;
    *ret = (struct first_edit){S("an inhibition rule"), describe_own_rule(&d->before, &d->mem),
                               describe_own_rule(&d->after, &d->mem)};
    return d->before.own_rules.count + d->after.own_rules.count > 0;
}
