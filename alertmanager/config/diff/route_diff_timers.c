// SPDX-License-Identifier: Apache-2.0
// Compares how a receiver's notifications are grouped and timed, with what its routes inherit.
#include "alertmanager/config/diff/route_diff_internal.h"

enum setting { GROUP_BY, GROUP_WAIT, GROUP_INTERVAL, REPEAT_INTERVAL, SETTING_COUNT };

static str value_of(const struct route *r, enum setting setting, struct arena *mem)
{
    const dur_ns durations[] = {[GROUP_WAIT] =
                                    route_is_escalation_or_fallback(r) ? r->wait : r->group_wait,
                                [GROUP_INTERVAL] = r->group_interval,
                                [REPEAT_INTERVAL] = r->repeat_interval};
    struct buf text = {.mem = mem};
    if (setting != GROUP_BY) {
        buf_put_dur_prometheus(&text, durations[setting]);
        return buf_str(&text);
    }
    if (r->is_grouped_by_all)
        return S("[...]");
    for (size_t i = 0; i < r->group_by.count; i++)
        buf_printf(&text, "%s%.*s", i ? ", " : "", STR(r->group_by.items[i]));
    return arena_printf(mem, "[%.*s]", STR(buf_str(&text)));
}

// Returns the distinct values of the routes that notify the same receiver in the same role.
static str values_of(const struct change_side *side, const struct route *like, enum setting setting,
                     struct arena *mem)
{
    struct str_list values = {arena_array(mem, str, side->routes.count), 0};
    for (size_t i = 0; i < side->routes.count; i++) {
        const struct route *r = side->routes.items[i];
        if (route_role(r) != route_role(like) || !str_eq(r->receiver->name, like->receiver->name))
            continue;
        str value = value_of(r, setting, mem);
        if (!str_list_has(values, value))
            values.items[values.count++] = value;
    }
    qsort(values.items, values.count, sizeof(str), str_cmp_items);
    struct buf text = {.mem = mem};
    for (size_t i = 0; i < values.count; i++)
        buf_printf(&text, "%s%.*s", i ? " and " : "", STR(values.items[i]));
    return buf_str(&text);
}

void diff_timers(struct route_diff *d, const struct route *r)
{
    const char *const names[] = {"group_by", r->primary ? "fallback.after" : "group_wait",
                                 "group_interval", "repeat_interval"};
    defer(arena_done) struct arena mem = {0};
    for (enum setting s = 0; s < SETTING_COUNT; s++) {
        str before = values_of(&d->current.before, r, s, &mem);
        str after = values_of(&d->current.after, r, s, &mem);
        if (after.n > 0 && !str_eq(before, after))
            diff_add_detail(d, CHANGE_EDITED,
                            arena_printf(&d->mem, "%.*s has %s %.*s instead of %.*s",
                                         STR(r->receiver->name), names[s], STR(after), STR(before)),
                            NULL);
    }
}
