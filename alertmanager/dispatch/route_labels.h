// SPDX-License-Identifier: Apache-2.0
// route_labels.h: renders a route's `labels`, which are templates over the notification data.
#pragma once
#include "alertmanager/config/route.h"
#include "notify/notify.h"

// Returns a new reference to a set in the store of the group's labels. A label whose template fails
// is left out, with a warning in the log.
struct labels *route_labels_render(const struct route *route, const struct notify_context *context,
                                   struct notify_group *group, const struct notify_alerts *alerts,
                                   const struct log *log);
