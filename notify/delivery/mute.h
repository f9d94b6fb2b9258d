// SPDX-License-Identifier: Apache-2.0
// mute.h: which alerts of a flush are muted, in upstream's order: inhibition, active intervals,
// mute intervals, silences.
#pragma once
#include "notify/delivery/pipeline.h"

#define MUTE_SLICE 1024 // the maximum number of lookups in one event loop iteration

// The progress of mute_alerts. Zero it before the first call.
struct mute_progress {
    size_t next, kept; // in the current pass: the next alert's index, and the unmuted ones so far
    bool is_inhibition_done, are_resolved_done;
    const struct span *parent; // the parent of the stages' spans
    struct span *span;         // the current pass's span; a caller that gives up must end it
};

// Sets `mute` in the muted alerts and moves them to the end of the list. Counts and reports them
// unless `suppressed` is NULL. Returns false if the time slice ends first; call again with the same
// list.
bool mute_alerts(const struct pipeline *p, struct notify_group *group, time_ns now,
                 struct notify_alerts *alerts, struct mute_progress *at, uint64_t *suppressed);
