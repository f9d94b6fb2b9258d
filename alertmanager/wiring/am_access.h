// SPDX-License-Identifier: Apache-2.0
// am_access.h: keeps the roles of a running server up to date with --web.access-file.
// api/caller.h applies the roles to requests.
//
// An invalid file fails the start. In a running server the previous rules stay active, and the
// file is tried again at every reading, because the web configuration may get a new login late.
// Thread: core.
#pragma once
#include "alertmanager/config/access/access.h"
#include "alertmanager/wiring/am.h"

struct am_access {
    struct am *am;
    struct arena mem; // holds `rules` and `active_text`
    struct access_rules rules;
    str active_text;

    struct err error; // why the file's present text is not active; ERR_NONE if it is
    time_ns error_since;

    struct timer timer;
    struct file_task *task;
    struct buf text, previous_text; // at the latest reading, and at the reading before
    struct err read_error;
};

// Does nothing without the flag. Call it after the cluster and the HTTP servers have started.
bool am_access_start(struct am *am, struct err *err);
void am_access_free(struct am *am);

// Fails if the web configuration, as it is now, lets none of the active senders log in.
bool am_access_check_senders(const struct am_access *a, struct err *err);
