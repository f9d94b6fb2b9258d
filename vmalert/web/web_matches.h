// SPDX-License-Identifier: Apache-2.0
// web_matches.h: GET /api/v1/matches, which finds the rules of a group that lack series.
//
// A rule lacks series if a selector that it needs finds none, such as either side of `a / b`.
//
// With Prometheus, a misspelt metric looks like a condition that does not hold, so the web UI asks.
// A recent VictoriaMetrics reports with each evaluation how many series the whole expression has
// fetched. That spares the question about a rule with one selector. One query covers as many rules
// of the group as fit into it.
#pragma once
#include "vmalert/wiring/vmalert.h"

#define WEB_MATCHES_MAX     4 // concurrent requests
#define WEB_MATCHES_TIMEOUT DUR_SECONDS(13)

void web_matches(struct vmalert *v, struct http_exchange *x);
void web_matches_stop(struct vmalert *v); // rejects the waiting requests
