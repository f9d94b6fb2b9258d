// SPDX-License-Identifier: Apache-2.0
// recovery_value.h: adds to a resolved alert the value at which it has recovered.
//
// For `disk_used_percent > 90`, the evaluation that resolves alerts is followed by one query for
// `disk_used_percent`. Only those resolutions wait for it, for RECOVERY_VALUE_WAIT at most. The
// rule's other alerts and the group's next rules go on, and a failure only leaves the value out.
#pragma once
#include "rules/group/group.h"

#define RECOVERY_VALUE_WAIT DUR_SECONDS(1)

// Call it before sending the alerts that the evaluation for `ts` has resolved. It does nothing
// unless the rule is a comparison with a constant.
void recovery_value_look_up(struct group *g, struct alerting_rule *r, time_ns ts);
// Sends all resolutions that still wait. Call it before the rules are evaluated again or changed.
void recovery_value_end_all(struct group *g);
