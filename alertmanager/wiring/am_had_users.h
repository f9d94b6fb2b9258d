// SPDX-License-Identifier: Apache-2.0
// am_had_users.h: remembers over a restart whether the web configuration has users.
//
// A running server keeps its passwords if a failed deployment empties --web.config.file. Its next
// start must not drop them either. But a start cannot reject every empty file, because the
// Prometheus operator mounts one. So the empty file `had-users` exists in the data directory while
// the active web configuration has users.
//
// A disk that fails does not stop the server. The failure is logged, and the write is repeated.
// Thread: core.
#pragma once
#include "alertmanager/wiring/am.h"

// Looks for the file, and writes nothing. Fails with ERR_INVALID if the last run had users and
// `web` has lost them by accident.
bool am_had_users_open(struct am *am, const struct webconf *web, struct err *err);
// Creates or removes the file in the background. `owner` is the struct am.
void am_had_users_set(void *owner, bool has_users);
void am_had_users_free(struct am *am); // also if it was not opened
