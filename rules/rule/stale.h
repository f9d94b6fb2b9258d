// SPDX-License-Identifier: Apache-2.0
// stale.h: the series that an evaluation has ended. Their stale markers are made one at a time,
// while they are written, so a rule needs little memory to shrink.
#pragma once
#include "rules/rule/rule.h"

enum stale_kind {
    STALE_RECORDED, // the label set itself
    // The series of an alert with that label set.
    STALE_ALERTS_PENDING,
    STALE_ALERTS_FIRING,
    STALE_ALERTS_FOR_STATE,
};

struct stale_list {
    struct buf entries;
    size_t next;
};

void stale_list_add(struct stale_list *l, struct labels *labels,
                    enum stale_kind kind); // l may be NULL
// Adds the next marker, which borrows from the list. False: none is left.
bool stale_list_put_next(struct stale_list *l, time_ns ts, struct series_list *out);
void stale_list_done(struct stale_list *l);
