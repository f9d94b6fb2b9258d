// SPDX-License-Identifier: Apache-2.0
// mute.h: which alerts of a flush are muted, in upstream's order: inhibition, active intervals,
// mute intervals, silences.
#pragma once
#include "notify/delivery/pipeline.h"

#define MUTE_SLICE 1024 // look-ups in one iteration of the event loop, at most

// How far muting has come; zeroed before the first slice.
struct mute_progress {
    size_t next, kept; // of the alerts, in the pass under way
    bool is_inhibition_done, are_resolved_done;
    const struct span *parent; // of the spans of the stages
    struct span *span;         // of the pass under way; a caller that gives up ends it
};

// Sets `mute` of the muted alerts and moves them behind the others. Counts and reports them unless
// `suppressed` is NULL. False: the slice is over; call again with the same list.
bool mute_alerts(const struct pipeline *p, struct notify_group *group, time_ns now,
                 struct notify_alerts *alerts, struct mute_progress *at, uint64_t *suppressed);
