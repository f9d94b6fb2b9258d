// SPDX-License-Identifier: Apache-2.0
// app.h: starts and stops a whole alertmanager on any env.
//
// Nothing here does I/O except through env, so the simulator can run several in one process. The
// parts are declared in am.h.
#pragma once
#include "alertmanager/wiring/am.h"

#define AM_STOP_GRACE DUR_SECONDS(5) // at shutdown, the longest wait for open HTTP requests
// At shutdown, the longest wait for receivers' responses. Containers are killed after 10 s.
#define AM_RESPONSE_MAX DUR_SECONDS(8)
#define AM_LEAVE_MAX    DUR_SECONDS(10) // the longest wait for leaving the cluster

// Returns the external URL without a trailing slash, and its path. If `given` is empty, the URL is
// made from the host name and port. Errors: ERR_SYNTAX, ERR_INVALID.
bool am_external_url(str given, str hostname, uint16_t port, bool has_tls, struct arena *mem,
                     str *ret, str *ret_path, struct err *err);

// Opens, loads and starts everything. The options are copied, but their strings must outlive the
// result. The error texts are those that upstream logs before it exits with status 1. After an
// error, the env's event loop must not run again.
struct am *am_new(struct env *env, const struct am_options *opt, struct err *err);

// Shuts down gracefully: completes open requests, waits for receivers' responses, writes the
// snapshots and leaves the cluster. If the disk hangs, it is not waited for; stop.is_disk_lost is
// then set, and the process must exit without am_free.
void am_stop(struct am *am, void (*on_stopped)(void *owner), void *owner);

// Replaces am_new and am_stop for --storage.fold: only compacts the journals of the silences and
// the notification log into the snapshots, which are all that upstream reads. Afterwards
// is_snapshot_missing and is_disk_lost show whether it failed. Errors: those of am_new about flags
// and files.
struct am *am_compact(struct env *env, const struct am_options *opt,
                      void (*on_stopped)(void *owner), void *owner, struct err *err);

// Call it after on_stopped, or once the env has stopped (kill -9 in the simulator).
void am_free(struct am *am); // NULL is fine
