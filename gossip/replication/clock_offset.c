// SPDX-License-Identifier: Apache-2.0
#include "gossip/replication/clock_offset.h"

void clock_offset_update(struct clock_offset *clock, mono_ns echo, mono_ns sent_at,
                         mono_ns received_at)
{
    dur_ns upper = sub_saturated(received_at, sent_at), offset = upper;
    if (clock->is_known) {
        dur_ns drift = (received_at - clock->updated_at) / (1000000 / CLOCK_DRIFT_PPM);
        offset = add_saturated(clock->offset, drift);
    }
    if (echo != 0)
        offset = MAX(offset, sub_saturated(echo, sent_at));
    *clock = (struct clock_offset){true, MIN(offset, upper), received_at};
}
