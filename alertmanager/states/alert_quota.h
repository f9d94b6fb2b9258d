// SPDX-License-Identifier: Apache-2.0
// alert_quota.h: which new alerts get memory when the budget is short.
//
// The more an alert name holds, the more memory must stay free for its next alert to be admitted
// (dynamic thresholds: Choudhury and Hahne, 1998). The largest name is therefore rejected first,
// and leaves room for the others.
//
//   a name that holds      is admitted while the use is below
//   fewer than 16 alerts   100 % of the budget, not counting reservations
//   up to 64 KiB           95 % to 85 %
//   more                   85 %, less a quarter of what the name holds
//
// With hundreds of names, fewer than 16 alerts of each are essential, and the second row starts at
// 90 %. With thousands, none is.
//
// Thread: any one. Cost: a table lookup per new or dropped alert. Memory: 100 bytes per name.
#pragma once
#include "alertmanager/states/alert.h"
#include "base/core/budget.h"
#include "base/core/map.h"

#define ALERT_QUOTA_SMALL_BYTES ((uint64_t)64 << 10)

// Where an alert comes from. One that a peer or an earlier process has admitted needs only a
// sixteenth of its name's memory to stay free, not a quarter. Peers therefore keep the same alerts,
// and a restart keeps them all.
enum alert_origin { ORIGIN_SENDER, ORIGIN_PEER, ORIGIN_DISK };

struct alert_quota {
    struct budget *budget;
    uint64_t seed; // the hash seed, needed because senders choose the names
    struct map names;
};

struct alert_usage {
    size_t count;
    uint64_t bytes;
};

void alert_quota_done(struct alert_quota *q);

// Estimates an alert's memory. Shared strings are counted for each alert that uses them.
uint64_t alert_quota_bytes(const struct alert *a);

// Returns whether a name whose alert_quota_usage is `held` may grow by `bytes`. If so, the caller
// adds the alert.
bool alert_quota_admits(struct alert_quota *q, enum alert_origin origin, struct alert_usage held,
                        uint64_t bytes);
void alert_quota_add(struct alert_quota *q, const struct alert *a);
void alert_quota_remove(struct alert_quota *q, const struct alert *a);

struct alert_usage alert_quota_usage(const struct alert_quota *q, str name);
