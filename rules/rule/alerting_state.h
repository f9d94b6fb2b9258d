// SPDX-License-Identifier: Apache-2.0
// alerting_state.h: encodes and merges the alerts of a rule, for their handover from one vmalert to
// another. Wire format: docs/internals/wire/members.md.
#pragma once
#include "rules/rule/alerting.h"

// Appends the rule's state. Alerts beyond bytes_max or the rule's memory quota are omitted, and
// that is logged.
void alerting_state_put(const struct alerting_rule *r, size_t bytes_max, struct buf *out);
// Returns whether the rule could have produced the first alert in `state`.
bool alerting_state_fits(const struct alerting_rule *r, str state);

// Encodes one alert. The state file uses this too (docs/internals/wire/state.md), so the encoding
// must not change.
void alert_state_put(const struct rule_alert *a, struct buf *out);
// Decodes and adds alerts until the quota is exceeded. Returns false if the data is malformed; some
// alerts may have been added.
bool alerting_state_add(struct alerting_rule *r, str alerts, struct quota *quota);

// Merges a state that another vmalert has sent. Must be called between evaluations.
// - A received state that is at least two evaluations newer replaces the local one. Before the
//   first complete local evaluation, any newer state does.
// - If the states are about equally old, alerts that both have get the earlier active_at.
// - Otherwise the older state supplies active_at only for alerts that were already active when the
//   vmalert with the newer state first evaluated the rule.
// - Firing alerts that only one side has are kept.
//
// Alerts beyond the rule's quota are omitted, and that is logged. Returns false, and changes
// nothing, if the state is malformed.
bool alerting_state_take(struct alerting_rule *r, str state);

// For a rule that was never evaluated: creates a pending alert for each series in the result of
// alerting_restore_query, with the age that it reports. The first evaluation fires or deletes them.
// Returns their number.
size_t alerting_state_presume(struct alerting_rule *r, const struct query_result *result);
