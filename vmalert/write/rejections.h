// SPDX-License-Identifier: Apache-2.0
// rejections.h: how far a request is split after the target has rejected its samples.
//
// Prometheus rejects a whole request for one sample and does not say which. The request is split by
// rule, then by time, then by series, and only what is rejected on its own is dropped. That costs
// about two requests for each drop, so there are limits for targets that reject nearly everything,
// such as a backlog that is too old, or the samples that another replica has written already:
//
// - By series only while no backlog waits, and until REJECTED_PARTS_MAX parts in a row are dropped.
// - After REJECTED_RULES_MAX rules in a row have had drops, only by time and down to a second,
//   until something is accepted or REJECTED_SECONDS_MAX parts are dropped.
// - If something was accepted then, the age of the samples was the cause. The next time,
//   REJECTED_RULES_AGAIN rules are enough.
#pragma once
#include "vmalert/write/batch.h"

#define REJECTED_PARTS_MAX   4
#define REJECTED_RULES_MAX   16
#define REJECTED_RULES_AGAIN 2
#define REJECTED_SECONDS_MAX 96

struct rejections {
    uint32_t parts;        // dropped since the target last accepted one
    uint32_t rules;        // with drops, since it last accepted samples of another one
    uint64_t last_rule;    // if there are any
    uint32_t seconds_left; // above 0: parts are split by time only
    bool was_age_the_cause;
};

// Splits the current part of an indexed batch. False: it is to be dropped.
bool rejections_split(const struct rejections *r, struct batch *b, bool has_backlog);

void rejections_on_batch(struct rejections *r, bool has_backlog); // one begins
// Of the batch's current part.
void rejections_on_accept(struct rejections *r, const struct batch *b);
void rejections_on_drop(struct rejections *r, const struct batch *b);
