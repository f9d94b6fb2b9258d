// SPDX-License-Identifier: Apache-2.0
// group_send.h: passes a group's alerts to group_hooks.send, a few per event loop iteration.
#pragma once
#include "rules/group/group.h"

struct alert_round group_send_begin(const struct group *g, struct alerting_rule *r,
                                    enum alert_round_kind kind);
// Continues one pass over the rule's alerts, and sends those that are due. Returns false if the
// time slice ends before the pass does.
bool group_send(const struct group *g, struct alerting_rule *r, struct alert_round *round);

// Resends the alerts of all rules without evaluating them, so that their endsAt does not pass
// before the next evaluation ends.
void group_resend(struct group *g);
void group_resend_cancel(struct group *g);
