// SPDX-License-Identifier: Apache-2.0
// due.h: how long a peer may take to flush a group and to deliver the notification.
//
// A fault extends a deadline only if it overlaps the wait, and only by what that fault costs.
#pragma once
#include "tests/sim/alertmanager/inbox.h"

#define BACKOFF_MAX       DUR_SECONDS(90) // between two attempts
#define RETRY_AFTER_LIMIT DUR_SECONDS(60) // a peer follows no longer Retry-After

// The latest regular flush that is the first to see a change, if no fault interferes.
mono_ns due_regular_flush(const struct inbox *in, mono_ns changed);

// The same at this peer, with its interruptions and the reloads.
mono_ns due_flush(const struct inbox *in, size_t peer, mono_ns regular);

// Whether this gap between two episodes separates them: some peer surely flushes the group in it.
bool due_is_gap_flushed(const struct inbox *in, struct period gap);

// When the destination has to have a change that this peer has flushed within `flush`.
mono_ns due_delivery(const struct inbox *in, size_t peer, struct period flush);

// The deadline for a state that holds during `state`, or FOREVER if every flush of these peers may
// miss it.
mono_ns due_first(const struct inbox *in, unsigned peers, struct period state,
                  mono_ns regular_flush);

// When the group was opened, if the episode surely finds it in its group_wait, or
// opens it. Otherwise FOREVER.
mono_ns due_group_opened(const struct inbox *in, size_t alert, size_t episode);

// The least time from a "firing" for something that is over to its "resolved".
dur_ns due_resolution_hold(const struct inbox *in);

// The latest regular flush that is the first to notify a resolution, after n has listed that alert
// as firing.
mono_ns due_resolution_flush(const struct inbox *in, const struct notification *n,
                             struct period resolved);
