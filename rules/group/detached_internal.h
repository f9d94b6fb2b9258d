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
    bool is_stored;       // the alerts come from the state file
    bool is_file_invalid; // the rule's file was invalid at the last reload
    bool may_be_skipped;  // the rule may be in an invalid file, its own or another
    dur_ns overlap;       // extra grace, so that a copy in another group can fire first
    struct group *group;  // a resting group used only for sending; NULL if the tenant is unknown

    struct timer timer;
    mono_ns state_ends_at;  // when HELD, EXPIRING or WITHDRAWN ends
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
