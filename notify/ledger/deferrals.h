// SPDX-License-Identifier: Apache-2.0
// deferrals.h: what is owed to recipients that were deferred while others accepted a notification.
//
// Such a notification is delivered, so the episodes follow the recipients that work. The record
// notes who is behind, and since when. Each of them is owed one catch-up, however much it has
// missed: the alerts that the others show as firing, and those that have closed since that time. A
// catch-up changes no episode, and does not restart repeat_interval.
//
// The list is the record's memo, so it is stored and gossiped. An integration that defers
// recipients has no memos of its own. Memory: about 40 bytes per recipient that is behind.
#pragma once
#include "notify/ledger/plan.h"

#define DEFERRALS_MAX 1000 // recipients per record; a mail has no more

bool deferrals_exist(const struct ledger_record *r);
// Returns whether a catch-up may list this finished alert. `r` may be NULL.
bool deferrals_need(const struct ledger_record *r, uint64_t hash);

// Like plan_make, for a catch-up; it does not change the record. Recipients that fell behind at
// different times need different catch-ups, and successive values of `attempt` select each in
// order.
struct plan deferrals_plan(const struct plan_input *in, struct notify_alerts *alerts,
                           uint64_t attempt);
struct notify_recipients deferrals_recipients(const struct ledger_record *r,
                                              const struct plan *plan, struct arena *mem);

// Records that a notification or a catch-up has reached all of its recipients except `deferred`.
// Call it before the episodes are updated.
void deferrals_update(struct ledger_record *r, const struct plan *plan,
                      struct notify_recipients deferred);
