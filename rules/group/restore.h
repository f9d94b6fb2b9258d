// SPDX-License-Identifier: Apache-2.0
// restore.h: asks remote read since when the pending alerts of a new group have been there, beside
// the evaluations: none waits for it. One query at a time; a pass ends with the first that fails,
// and the next one goes on behind it, so that no rule keeps the others from their states.
// A server that rejects the MetricsQL query is asked in PromQL, and the other way round. Each group
// remembers the dialect, since its headers may select another server.
//
// A pass ahead of the first evaluation asks about all rules that have no state yet.
#pragma once
#include "rules/group/group.h"

struct restore;

// Starts a pass over the rules that still wait for an answer. NULL: none does. Never calls back
// before it returns; frees itself before on_done.
struct restore *restore_start(struct group *g, void (*on_done)(void *owner), void *owner);
void restore_cancel(struct restore *r); // NULL is fine; no callback
