// SPDX-License-Identifier: Apache-2.0
// app.h: a whole alertmanager over any env: how it starts, and how it ends.
//
// The simulator runs several of these in one process; nothing here knows the real world. What it
// is made of is am.h.
#pragma once
#include "alertmanager/wiring/am.h"

#define AM_STOP_GRACE   DUR_SECONDS(5)  // for open HTTP requests
#define AM_RESPONSE_MAX DUR_SECONDS(8)  // for receivers; containers are killed after 10 s
#define AM_LEAVE_MAX    DUR_SECONDS(10) // for saying goodbye to the cluster

// The URL under which people reach this server, without a slash at the end, and its path: the given
// one, or made from the name of the machine. Errors: ERR_SYNTAX, ERR_INVALID.
bool am_external_url(str given, str hostname, uint16_t port, struct arena *mem, str *ret,
                     str *ret_path, struct err *err);

// Opens, loads and starts everything. The options are copied, their texts borrowed for the
// program's life. Errors: upstream's, as it logs them before it exits with 1.
struct am *am_new(struct env *env, const struct am_options *opt, struct err *err);

// Graceful end: answers open requests and lets receivers answer, but begins nothing new; writes
// snapshots, leaves the cluster. A disk that hangs is not waited for: then stop.is_disk_lost is
// set, and only the end of the process may follow.
void am_stop(struct am *am, void (*on_stopped)(void *owner), void *owner);

// In place of am_new and am_stop: only folds the journals of silences and notification log into
// the snapshots, which are all that upstream reads. Afterwards is_snapshot_missing and is_disk_lost
// say whether it failed. Errors: those of am_new about flags and files.
struct am *am_compact(struct env *env, const struct am_options *opt,
                      void (*on_stopped)(void *owner), void *owner, struct err *err);

// After on_stopped, or once the env is dead (kill -9 in the simulator).
void am_free(struct am *am); // NULL is fine
