// SPDX-License-Identifier: Apache-2.0
// state_changes.h: what the file of changes says about the alerts of its snapshot.
//
// That file is replaced as a whole, and has all changes since the snapshot. A new alert is an
// ordinary record in it. A changed one is also listed as removed from the snapshot. The changes are
// found by comparing digests, so no code that changes an alert has to name it.
#pragma once
#include "base/text/codec/cursor.h"
#include "rules/rule/alerting.h"

// Covers all that is stored but the value and the annotations, which the next evaluation renews.
// It is stored, so it must not change. `rule_key` identifies the alert's rule.
uint64_t state_alert_digest(uint64_t rule_key, const struct rule_alert *a);

struct state_changes {
    time_ns written_at;  // 0: there are none
    struct map removed;  // by digest: how many such alerts (int64_t)
    struct map good_ats; // by rule key: its last good evaluation (time_ns)
    struct arena mem;
};

void state_changes_done(struct state_changes *c);

void state_changes_read_removed(struct state_changes *c, struct cursor *record);
void state_changes_read_good_at(struct state_changes *c, struct cursor *record);

// Updates a rule that has just been read from the snapshot.
void state_changes_apply(struct state_changes *c, uint64_t rule_key, struct alerting_rule *r);
