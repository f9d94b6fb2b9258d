// SPDX-License-Identifier: Apache-2.0
// notified.h: the alerts that some receivers were last sent as firing, from the notification log.
//
// A default message links to the alerts of its receiver. The routing tree does not lead to those of
// a fallback, nor to those that an edit has moved elsewhere since.
// Thread: core.
#pragma once
#include "alertmanager/api/api.h"

struct notified {      // starts zeroed
    struct map alerts; // the time of the last notification, by the alert's hash
    struct arena mem;
    struct map_walk walk;
    VEC(uint64_t) pending; // copied from the current entry, which may be replaced between steps
    time_ns pending_at;
};

enum notified_progress { NOTIFIED_READS, NOTIFIED_IS_DONE, NOTIFIED_HAS_NO_MEMORY };

// Reads one entry of the log, or one of its alerts.
enum notified_progress notified_read_next(struct notified *n, struct am *am,
                                          const struct regex *receivers);
bool notified_since(const struct notified *n, const struct am *am, const struct labels *labels,
                    time_ns since);
void notified_done(struct notified *n);
