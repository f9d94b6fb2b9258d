// SPDX-License-Identifier: Apache-2.0
// pushpull_put.h: encodes a whole push/pull message. The programs append the user state separately.
#pragma once
#include "gossip/membership/packet.h"

static inline void pushpull_put(struct buf *out, const struct pushpull *p)
{
    pushpull_put_head(out, p);
    buf_put(out, p->user_state);
}
