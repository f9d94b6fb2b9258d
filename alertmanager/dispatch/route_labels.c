// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/dispatch/route_labels.h"

#include "notify/templates/notify_data.h"

// Returns the data with which a route's labels are rendered. It holds the labels unrendered, so
// that the function routeLabels can render one inside another.
static struct tpldata *route_data(const struct integration *integration,
                                  const struct notify_message *m, const struct route *route)
{
    struct tpldata *data = notify_data(integration, m, m->alert_count);
    struct label *raw = arena_array(m->mem, struct label, route->labels.count + 1);
    for (size_t i = 0; i < route->labels.count; i++)
        raw[i] = (struct label){route->labels.items[i].key, route->labels.items[i].value};
    data->route_labels = (struct tplkv){raw, route->labels.count};
    data->are_route_labels_rendered = false;
    data->notification_reason = S("unknown");
    return data;
}

struct labels *route_labels_render(const struct route *route, const struct notify_context *context,
                                   struct notify_group *group, const struct notify_alerts *alerts,
                                   const struct log *log)
{
    defer(arena_done) struct arena mem = {0};
    static const struct integration_ops NO_OPS = {.name = S_INIT("")};
    struct integration integration = {
        .ops = &NO_OPS, .context = context, .receiver = group->receiver};
    struct notify_message message = {
        .group = group, .alerts = alerts->items, .alert_count = alerts->count, .mem = &mem};
    struct tpldata *data = route_data(&integration, &message, route);
    struct label *labels = arena_array(&mem, struct label, route->labels.count + 1);
    size_t count = 0;
    for (size_t i = 0; i < route->labels.count; i++) {
        struct err err = ERR_INIT;
        struct label *l = &labels[count];
        l->name = route->labels.items[i].key;
        if (notify_render(&integration, &message, data, route->labels.items[i].value, &l->value,
                          &err))
            count++;
        else
            log_warn(log, "failed to render route label", LOG_STR("label", l->name),
                     LOG_STR("value", route->labels.items[i].value), LOG_ERR(&err));
    }
    return labels_get(group->group_labels->names->store, labels, count);
}
