// SPDX-License-Identifier: Apache-2.0
// selector.h: matches series selectors, such as up{job="a",x=~"b.*" or job="c"}, against labels.
//
// The grammar is that of a bare MetricsQL selector, without window, offset or WITH templates. A
// metric name is a condition on __name__. An absent label has the empty value. Regular expressions
// match the whole value.
#pragma once
#include "base/core/vec.h"
#include "base/model/matcher.h"
#include "base/model/vm_regex.h"

#define SELECTOR_BYTES_MAX ((size_t)1 << 20)

struct selector_condition {
    enum matcher_op op;
    str name, value;
    struct vm_regex regex; // only for MATCH_RE and MATCH_NRE
};

struct selector_conditions {
    VEC_MEMBERS(struct selector_condition); // all must hold
};

struct selector {
    struct selector_conditions *alternatives; // one of them must match
    size_t count;                             // 0 for {}, which matches nothing
};

// Allocates in `mem`, except for the regular expressions, which selector_done frees. Errors:
// ERR_SYNTAX, ERR_LIMIT.
bool selector_parse(str text, struct arena *mem, struct selector *ret, struct err *err);
void selector_done(struct selector *s); // a zeroed one is fine

// The value of a label, or the empty slice.
typedef str selector_value_fn(const void *labels, str name);
bool selector_matches(const struct selector *s, selector_value_fn *value, const void *labels);

// Matches against an array of labels. If a name occurs twice, one matching value is enough. As
// upstream, __name__="" matches only if the label is present, and __name__!="" is its negation.
bool selector_matches_labels(const struct selector *s, const struct label *labels, size_t count);
