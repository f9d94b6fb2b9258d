// SPDX-License-Identifier: Apache-2.0
// history.h: the record of when alerts fired and were muted, and of past notifications, silences
// and acknowledgements.
//
//   core:    history_put ─► queues ─► batch ─┐   history_query.h    history_sync.h ◄─► peers
//                                            ▼        ▼                  ▼
//   worker:                        one task at a time, on history_db.h
//
// Nothing on the core thread waits for the history. While its disk is slow or full, events wait in
// bounded queues; beyond those they are dropped, counted, and recorded as a gap.
//
// Thread: core. Memory: at most a thirty-second of the budget for each of the two queues, and 32
// bytes for each stored alert that has just expired.
#pragma once
#include "alertmanager/history/history_db.h"
#include "alertmanager/states/alert.h"
#include "base/core/containers/list.h"
#include "base/env/env.h"

#define HISTORY_STOP_MAX DUR_SECONDS(3)

struct history;

struct history_options {
    struct env *env;
    struct history_db_options db; // its texts are borrowed
    // Called when the database has new rows or a new ID. May be NULL.
    void (*on_changed)(void *owner);
    // Returns whether other peers share the history. An alert's start or end is then written a
    // second later, so that history_merge_start can still correct a start. May be NULL.
    bool (*has_peers)(void *owner);
    void *owner;
};

struct history_stats {
    struct history_db_status db;
    uint64_t written, dropped; // this peer's own events
    time_ns dropped_at;        // when an event was last dropped; 0: never
    uint64_t errors;           // tasks that failed
    size_t queued;
    struct err error; // the last write's error, if it failed
};

struct history *history_new(const struct history_options *opt);
// Records a gap if the database does not exist yet. Call it before the event loop runs.
void history_expect_file(struct history *h);
// Writes what is queued and closes the database. on_closed is called within HISTORY_STOP_MAX. If it
// gets an error, the worker is still waiting for the disk, and history_free must not be called.
void history_close(struct history *h, file_done_fn *on_closed, void *owner);
void history_free(struct history *h); // NULL is fine
const struct history_stats *history_stats(const struct history *h);
// Returns since when events have been waiting for a write that fails or hangs, or TIME_UNSET.
time_ns history_failing_since(const struct history *h);

// ---- recording ---------------------------------------------------------------------------------

// Returns whether the queue has room for an event of that kind. If not, the event counts as
// dropped, and the caller need not build it. Events about single alerts may fill only half of the
// queue.
bool history_admits(struct history *h, enum history_kind kind);
void history_put(struct history *h, const struct history_event *e); // copies the event

// Records that an alert has begun to fire, or has resolved. The queue references the alert, and
// builds the event later.
//
// One flush reports the expiries of its whole group before any can be written. So as many expiries
// as the alert store can hold, `store_size`, do not count against the queue's limit while writes
// succeed.
void history_put_episode(struct history *h, struct alert *a, struct alert_episode episode,
                         size_t store_size);
// A peer has recorded the same start, with the same annotations. If its time is slightly earlier,
// it replaces the start that is still queued here. Both then write equal rows, which need no
// merging in their databases.
void history_merge_start(struct history *h, struct alert *copy, time_ns began_at);

// ---- tasks, for the other files of this directory ----------------------------------------------

struct history_task {
    struct list node;
    void (*run)(struct history_task *, struct history_db *); // runs on the worker
    // Runs on the core thread. It gets ERR_CANCELED if the history is closed first.
    void (*on_done)(struct history_task *, const struct err *);
};

// Writes the queued events before the next task that is submitted, unless there is a backlog.
void history_flush(struct history *h);
// Tasks run in order. Returns false, without a callback, if the history is closing.
bool history_submit(struct history *h, struct history_task *task);
// Cancels a task that has not called back yet. Returns false if it is already running; its callback
// then follows.
bool history_withdraw(struct history *h, struct history_task *task);
