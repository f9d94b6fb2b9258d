// SPDX-License-Identifier: Apache-2.0
// records.h: the series that recording rules write, and the checks that compare rules by them.
// Private to rules/lint.
//
// Use: records_expect for every recording rule, then records_add for each in the same order, then
// the checks. Cost: constant for each rule and selector, also if thousands of rules share a name.
#pragma once
#include "rules/lint/subject.h"

struct records { // zero-initialised: empty
    struct arena mem;
    struct map metrics; // struct recorded_metric, by tenant and name
    struct map writers; // struct recorder: the first rule that writes some series, by their hash
};

void records_done(struct records *r);

void records_expect(struct records *r, const struct group_conf *group,
                    const struct rule_conf *rule);
void records_add(struct records *r, const struct subject *s);

// NULL: no rule of that tenant records it. The shape is unknown until all of them have been added.
const struct shape *records_find_shape(const struct records *r, str tenant, str metric);

void records_check_duplicate(const struct records *r, const struct subject *s);
void records_check_order(const struct records *r, const struct subject *s);

// records_identity.c: two rules write the same series if their `series` are equal, unless both have
// a `subset` and these differ.
struct record_identity {
    uint64_t series;
    uint64_t subset; // what selects some of the possible series; 0: nothing does
};

// written: the shape of the rule's result, with the labels that vmalert adds.
struct record_identity record_identity_of(const struct subject *s, const struct shape *written);
