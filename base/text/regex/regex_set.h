// SPDX-License-Identifier: Apache-2.0
// regex_set.h: which of thousands of expressions may match a text, without trying each.
//
// Expressions come and go one by one, and compiling thousands together would take a fifth of a
// second each time. So they stand in blocks, each of which is one automaton (RE2::Set) that takes
// a few milliseconds to make: when the block is full, or has been asked often enough to be worth
// it. A question costs about as much per block as per single expression. One thread per set.
#pragma once
#include "base/core/list.h"
#include "base/text/regex/regex.h"

struct regex_member;

struct regex_set {      // holds no memory when all members have been removed
    struct list blocks; // new members join the last
};

void regex_set_init(struct regex_set *s);
bool regex_set_takes(const struct regex *r); // it is REGEX_WHOLE, and not very large
// The set does not need `r` afterwards. `item` is what questions are answered with.
struct regex_member *regex_set_add(struct regex_set *s, const struct regex *r, void *item);
void regex_set_remove(struct regex_set *s, struct regex_member *m);

// Calls back once for each member that matches, and perhaps for others.
typedef void regex_candidate_fn(void *owner, void *item);
void regex_set_candidates(struct regex_set *s, str text, regex_candidate_fn *on_candidate,
                          void *owner);
