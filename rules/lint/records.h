// SPDX-License-Identifier: Apache-2.0
// records.h: the series that recording rules write, and the checks that compare rules by them.
// Private to rules/lint.
//
// Call records_expect for every recording rule, then records_add for each in the same order, then
// the checks. The cost per rule and selector is constant, even if thousands of rules share a name.
#pragma once
#include "rules/lint/subject.h"

struct records { // a zeroed struct is empty
    struct arena mem;
    struct map metrics; // struct recorded_metric, by tenant and name
    struct map writers; // struct recorder by record_identity hash; the first rule with each hash
};

void records_done(struct records *r);

void records_expect(struct records *r, const struct group_conf *group,
                    const struct rule_conf *rule);
void records_add(struct records *r, const struct subject *s);

// Returns what is known about the labels of a recorded metric, or NULL if no rule of the tenant
// records it. The labels are unknown until all rules that record the metric have been added.
const struct shape *records_find_shape(const struct records *r, str tenant, str metric);

void records_check_duplicate(const struct records *r, const struct subject *s);
void records_check_order(const struct records *r, const struct subject *s);

// Two rules write the same series if their `series` are equal, unless both have a `subset` and the
// subsets differ. Computed in records_identity.c.
struct record_identity {
    uint64_t series;
    uint64_t subset; // hash of the filters that narrow the series; 0: none
};

// `written` describes the labels of the rule's result, including those that vmalert adds.
struct record_identity record_identity_of(const struct subject *s, const struct shape *written);
