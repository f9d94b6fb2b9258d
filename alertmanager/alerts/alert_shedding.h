// SPDX-License-Identifier: Apache-2.0
// alert_shedding.h: the alert names whose new alerts are being rejected for lack of memory.
//
// states/alert_quota.h decides what is rejected. This module lists the rejected names that have the
// most stored alerts, for the log, the metrics and the status page.
//
// Thread: core.
#pragma once
#include "base/env/env.h"

#define SHED_NAMES_MAX      10
#define SHED_NAME_BYTES_MAX 200            // a longer name is cut
#define SHED_NAME_KEPT      DUR_MINUTES(5) // how long a name is listed after its last rejection

struct shed_name {
    char text[SHED_NAME_BYTES_MAX + 1];
    size_t stored_count; // how many alerts of this name were stored at the last rejection
    uint64_t rejected_count;
    time_ns since;
    mono_ns last_at;
};

struct alert_shedding {
    struct env *env;
    struct shed_name names[SHED_NAMES_MAX];
    size_t name_count;
    uint64_t rejected_count;     // for all names, since the start
    uint64_t ignored_text_count; // resends whose new annotations were dropped for lack of memory
};

void alert_shedding_record(struct alert_shedding *s, str name, size_t stored_count);

// Iterates over the names that had a rejection within SHED_NAME_KEPT:
//   for (size_t i = 0; (name = alert_shedding_next(s, &i));)
const struct shed_name *alert_shedding_next(const struct alert_shedding *s, size_t *cursor);
