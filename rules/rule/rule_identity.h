// SPDX-License-Identifier: Apache-2.0
// rule_identity.h: what an alerting rule is recognised by after a reload or a restart.
//
// The ID that the API shows changes with the expression, so alerts cannot be tied to it. Each part
// is a hash, and detached_alerts.h compares ever fewer of them. They are stored
// (docs/wire/state.md): their definitions must not change.
#pragma once
#include "rules/rule/rule.h"

enum identity_part {
    IDENTITY_ID,     // of the rule: name, expression, own labels
    IDENTITY_NAME,   // of the rule
    IDENTITY_LABELS, // of the group and the rule
    IDENTITY_GROUP,  // its name
    IDENTITY_FILE,
    IDENTITY_TENANT, // the group's notifier_headers; 0: it has none
    IDENTITY_PARTS
};

struct rule_identity {
    uint64_t parts[IDENTITY_PARTS];
};

struct rule_identity rule_identity_of(const struct group_conf *group, const struct rule_conf *conf);
uint64_t rule_identity_file(str name);
uint64_t rule_identity_tenant(const struct group_conf *group);

// Could the rule produce an alert with these labels? A template could produce any value.
bool rule_identity_fits(const struct rules_shared *shared, const struct group_conf *group,
                        const struct rule_conf *conf, const struct labels *alert);
