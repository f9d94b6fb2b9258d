// SPDX-License-Identifier: Apache-2.0
// due.h: how long a peer may take to flush a group and to deliver the notification.
//
// A fault extends a deadline only if it overlaps the wait, and only by what that fault costs.
#pragma once
#include "tests/sim/alertmanager/inbox.h"

#define BACKOFF_MAX DUR_SECONDS(90) // between two attempts

// The latest regular flush that is the first to see a change, if no fault interferes.
mono_ns due_regular_flush(const struct inbox *in, mono_ns changed);

// The same at this peer, with its interruptions and the reloads.
mono_ns due_flush(const struct inbox *in, size_t peer, mono_ns regular);

// Whether every peer surely flushes the group during `state`.
bool due_is_flushed_everywhere(const struct inbox *in, struct period state);

// When the destination has to have a change that this peer has flushed within `flush`.
mono_ns due_delivery(const struct inbox *in, size_t peer, struct period flush);
