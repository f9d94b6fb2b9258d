// SPDX-License-Identifier: Apache-2.0
// quota.h: how rules share the memory budget, so that the large ones fail and the small ones do
// not.
//
// Whatever grows with a rule (its response, its alerts, its part of a queue) may grow only while it
// leaves as much memory free as it uses. One rule thus gets half of the free memory, n rules that
// grow together get 1/(n+1) each, and what is left is enough for every rule of less than half their
// size. This is the dynamic threshold of shared packet buffers (Choudhury and Hahne, 1998).
//
// Thread: any, one at a time.
#pragma once
#include "base/core/budget.h"
#include "base/core/err.h"
#include "base/model/labels.h"

// Granted even when the budget is full. It is about what the configuration of a rule costs.
#define QUOTA_GRANTED_BYTES ((uint64_t)4 << 10)
// Up to this size BUDGET_WORK applies, and beyond it BUDGET_STATE.
#define QUOTA_SMALL_BYTES ((uint64_t)64 << 10)

#define MAP_ITEM_BYTES 32 // a slot and its part of the index, in a map that is half full

struct quota {
    struct budget *budget; // NULL: unlimited
    uint64_t bytes;        // in use; after a refusal: what was wanted
    bool is_loading;       // stored state: BUDGET_LOAD in the place of BUDGET_STATE
    bool is_exceeded;      // everything is refused from then on
};

// Is there room for `bytes` more? If so, the caller allocates them now, or has just done so.
bool quota_take(struct quota *q, uint64_t bytes);

// The same for a queue of what is on its way out. It needs to leave only a quarter of its size, so
// a rule that fits into memory can also be sent.
bool quota_take_queued(struct budget *b, uint64_t queued_bytes, uint64_t bytes);

// Sets the error of an exceeded quota, ERR_BUDGET. what: "the response". Returns false.
bool quota_explain(const struct quota *q, const char *what, struct err *err);

// What a label set that is new to its store costs at most.
uint64_t quota_label_bytes(const struct label *labels, size_t count);
