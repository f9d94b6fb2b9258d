// SPDX-License-Identifier: Apache-2.0
// clock_offset.h: what to add to a peer's monotonic clock to get ours.
//
// Each frame bounds the offset from both sides. It was written before we read it, and after the
// frame of ours whose time it echoes:
//
//   echo - sent_at  <=  offset  <=  received_at - sent_at
//
// The estimate is the lowest upper bound so far, so a frame that was delayed does not move it. It
// may rise by CLOCK_DRIFT_PPM as time passes, and it rises at once to a lower bound: that is how a
// clock shows that stood still while its machine was suspended.
#pragma once
#include "base/core/time.h"

#define CLOCK_DRIFT_PPM 500 // the most by which NTP slews a clock

// Zero-initialised it knows nothing. Valid for one process of the peer.
struct clock_offset {
    bool is_known;
    dur_ns offset;
    mono_ns updated_at;
};

// sent_at is on the peer's clock, the others on ours. echo 0: the peer has read nothing yet.
void clock_offset_update(struct clock_offset *clock, mono_ns echo, mono_ns sent_at,
                         mono_ns received_at);
