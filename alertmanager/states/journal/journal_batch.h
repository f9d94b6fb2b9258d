// SPDX-License-Identifier: Apache-2.0
// journal_batch.h: the records that one iteration of the event loop adds to a journal share one
// commit, and callers can wait until all records so far are on the disk.
//
// Thread: core.
#pragma once
#include "alertmanager/states/journal/journal.h"
#include "base/env/waiter.h"

struct journal_batch {
    struct env *env;
    struct journal *journal;
    struct timer timer;  // set while the newest of `commits` still accepts records
    struct list commits; // oldest first
};

void journal_batch_init(struct journal_batch *b, struct env *env, struct journal *journal);
void journal_batch_done(struct journal_batch *b); // call it with journal_free; wakes no waiter

void journal_batch_add(struct journal_batch *b, str record);
void journal_batch_commit(struct journal_batch *b); // commits at once, e.g. before journal_close

// Returns true if every record is durable or its write has failed. Otherwise `w` is woken once that
// is the case.
bool journal_batch_is_durable(struct journal_batch *b, struct waiter *w);
