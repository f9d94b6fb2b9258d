// SPDX-License-Identifier: Apache-2.0
// detached_internal.h: what the files of detached_alerts.h share.
#pragma once
#include "base/core/list.h"
#include "rules/group/detached_alerts.h"

enum detached_state { DETACHED_NEW, DETACHED_HELD, DETACHED_EXPIRING, DETACHED_WITHDRAWN };

// The alerts of one former rule.
struct detached_rule {
    struct list link;
    struct detached_alerts *all;
    enum detached_state state;
    struct alerting_rule *rule;
    struct rule_identity identity;
    bool is_stored;       // from the state file
    bool is_file_invalid; // as of the last reload
    bool may_be_skipped;  // that, or its rule may have moved into an invalid file
    dur_ns overlap;       // added to the grace, for a copy under another alertgroup to fire first
    struct group *group;  // resting, only to send in its name; NULL: the tenant is not known

    struct timer timer;
    mono_ns state_ends_at;  // of EXPIRING and WITHDRAWN
    time_ns promised_until; // the latest endsAt that was sent before EXPIRING
    struct alert_round round;
};

struct detached_alerts {
    const struct rules_shared *shared;
    const struct group_hooks *hooks;
    struct list list;
};

// Moves alerts to the rules that could produce them.
void detached_alerts_adopt(struct detached_alerts *o, struct group *const *groups,
                           size_t group_count);
