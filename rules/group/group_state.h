// SPDX-License-Identifier: Apache-2.0
// group_state.h: what another vmalert needs to go on with a group as if it had always had it: the
// alerts, and the time of the next evaluation. Wire: docs/wire/members.md.
#pragma once
#include "rules/group/group.h"

// Each rule gets at most half of what `out` has left of bytes_max,
// so that small rules find room after a large one.
void group_state_put(const struct group *g, size_t bytes_max, struct buf *out);
// Puts the length of what `out` has from `start` on in front of that, without a second buffer.
void group_state_put_length(struct buf *out, size_t start);

// A group that rests wakes with it. One that is awake merges it (alerting_state_take), after the
// evaluation that is under way. The alerts of a rule that only the other side has go to an edited
// one that could produce them. False: malformed.
bool group_state_take(struct group *g, str state);

void group_state_merge_waiting(struct group *g); // for group.c: an evaluation has ended
