// SPDX-License-Identifier: Apache-2.0
// route_report.h: describes a route that an alert has taken, as text and as JSON.
#pragma once
#include "alertmanager/config/config.h"
#include "base/text/json/json_writer.h"

enum route_role { // when a route notifies its receiver; a greater role notifies later or less often
    ROUTE_DIRECT,
    ROUTE_ESCALATION,
    ROUTE_FALLBACK,
};

static inline enum route_role route_role(const struct route *r)
{
    return r->primary ? ROUTE_FALLBACK : r->is_escalation ? ROUTE_ESCALATION : ROUTE_DIRECT;
}

static inline bool route_has_integrations(const struct route *r)
{
    return r->receiver->integration_count > 0;
}

// A receiver without integrations never fails, so its fallback is not notified either.
static inline bool route_can_notify(const struct route *r)
{
    return route_has_integrations(r) && (!r->primary || route_can_notify(r->primary));
}

bool route_list_has(const struct route_list *list, const struct route *r);

// Appends `pager`, `lead (escalation)` or `blackhole (no integrations)`.
void route_report_put_receiver(struct buf *out, const struct route *r);
void route_report_put_receivers(struct buf *out, const struct route_list *receivers);
// Appends `am.yml:12: {}/{team="db"} -> pager`. The place is left out for a server's configuration.
void route_report_put(struct buf *out, const struct route *r);

// Writes the receiver and the role as members of a JSON object that the caller has opened.
void route_report_put_receiver_json(struct json_writer *w, const struct route *r);
// Writes a member with an object for each route.
void route_report_put_list_json(struct json_writer *w, const char *key,
                                const struct route_list *routes);
