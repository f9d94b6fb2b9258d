// SPDX-License-Identifier: Apache-2.0
// alerting_state.h: the alerts of a rule, on their way from one vmalert to another.
// Wire: docs/wire/members.md.
#pragma once
#include "rules/rule/alerting.h"

// Leaves out the alerts beyond bytes_max, or beyond the rule's quota, and logs that.
void alerting_state_put(const struct alerting_rule *r, size_t bytes_max, struct buf *out);
// Could the rule have produced the first alert of that state?
bool alerting_state_fits(const struct alerting_rule *r, str state);

// Single alerts. The state file holds them too (docs/wire/state.md): their encoding must not
// change.
void alert_state_put(const struct rule_alert *a, struct buf *out);
// Adds alerts until the quota is exceeded. False: malformed; some are added.
bool alerting_state_add(struct alerting_rule *r, str alerts, struct quota *quota);

// Between evaluations. A state that is two evaluations or more ahead of ours replaces ours; so does
// any newer one before our first complete evaluation. From one of about the same time, the alerts
// that both have take the greater age. From an older one, only those do whose start the newer has
// not seen. Firing alerts that only one side has are kept. False: it is malformed, and nothing
// has changed. Alerts beyond the rule's quota are left out, and that is logged.
bool alerting_state_take(struct alerting_rule *r, str state);

// For a rule that was never evaluated: what alerting_restore_query has brought is pending, as old
// as it says. The first evaluation fires or deletes it. Returns how many there are.
size_t alerting_state_presume(struct alerting_rule *r, const struct query_result *result);
