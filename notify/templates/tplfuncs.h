// SPDX-License-Identifier: Apache-2.0
// tplfuncs.h: the functions that Alertmanager adds to Go's template language.
#pragma once
#include "base/text/gotpl/gotpl.h"

struct tplfuncs_route_label;

// The context of one rendering, passed as tpl_run.context. Unknown members may be left zero. Do not
// reuse it, since routeLabels caches its results here.
struct tplfuncs_context {
    time_ns now;
    mono_ns since_start;       // monotonic, since the process started
    const struct tzone *local; // the process' zone; NULL: UTC

    // Returns a zone of the system's database, or NULL. If the function is NULL, no zone is known.
    const struct tzone *(*find_zone)(void *owner, str name);
    void *owner;

    struct tplfuncs_route_label *route_labels; // private to routeLabels
};

// What the function `now` returns.
struct gotime tplfuncs_now(const struct tplfuncs_context *c);

// The function table. Use it with missingkey=zero.
extern const struct tpl_funcs TPLFUNCS;

// An empty set with these functions.
struct tpl_set *tplfuncs_set_new(void);
