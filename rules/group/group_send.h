// SPDX-License-Identifier: Apache-2.0
// group_send.h: a group's alerts to group_hooks.send, a few in each turn of the event loop.
#pragma once
#include "rules/group/group.h"

struct alert_round group_send_begin(const struct group *g, struct alerting_rule *r,
                                    enum alert_round_kind kind);
// False: the slice is over, and there is more.
bool group_send(const struct group *g, struct alerting_rule *r, struct alert_round *round);

// Resends the alerts of all rules as remembered, so that their endsAt does not pass before the next
// evaluation has ended.
void group_resend(struct group *g);
void group_resend_cancel(struct group *g);
