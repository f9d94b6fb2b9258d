// SPDX-License-Identifier: Apache-2.0
// excuse.h: the faults after which a destination may get a notification again.
//
// Each excuse names an earlier notification, and a fault that overlapped it and kept the sender of
// the later one from knowing that it had been accepted.
#pragma once
#include "tests/sim/alertmanager/inbox.h"

// Why n may repeat what the destination has, or NULL.
const char *excuse_find(const struct inbox *in, const struct notification *n);

// Whether n, or a notification that its peer knows only from the log, is dated by a wrong clock.
// That excuses a plain duplicate, and nothing false.
bool excuse_is_log_misdated(const struct inbox *in, const struct notification *n);

// Whether n's peer has just read the response to its last request, after a pause. It cannot know
// whether the requests of others overtook that one, and sends the state again.
bool excuse_follows_late_response(const struct inbox *in, const struct notification *n);

// Whether n's peer learned of an episode only after another had notified it. If the episode has the
// former startsAt, the peer cannot tell that the notification was about this one.
bool excuse_misses_reused_start(const struct inbox *in, const struct notification *n);

// Until when a partition may keep the log entry of n from some peer, or 0.
mono_ns excuse_partitioned_until(const struct inbox *in, const struct notification *n);

// Whether a fault may have kept the log entry of n from some peer.
bool excuse_is_log_in_doubt(const struct inbox *in, const struct notification *n);
unsigned excuse_peers_that_know(const struct inbox *in, const struct notification *n); // surely
