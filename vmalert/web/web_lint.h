// SPDX-License-Identifier: Apache-2.0
// web_lint.h: the linter's findings in the API (docs/reference/lint.md).
//
// Every member of a sharded vmalert has all rules, so these requests are never forwarded to another
// member.
#pragma once
#include "vmalert/wiring/vmalert.h"

#define WEB_LINT_WAITING_MAX 64 // the most requests that may wait for the offline checks
// The most concurrent runs of the live checks for one datasource; each runs one query at a time.
#define WEB_LINT_LIVE_MAX     2
#define WEB_LINT_LIVE_TIMEOUT DUR_MINUTES(3)

// GET /api/v1/lint[?group_id=…[&rule_id=…]]: the offline findings.
void web_lint_offline(struct vmalert *v, struct http_exchange *x);
// POST /api/v1/lint/live?group_id=…&rule_id=…: runs the live checks for a loaded rule. The run
// continues even if a reload removes the rule or the client disconnects.
void web_lint_live(struct vmalert *v, struct http_exchange *x);

void web_lint_stop(struct vmalert *v); // rejects the waiting requests
