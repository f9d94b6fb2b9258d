// SPDX-License-Identifier: Apache-2.0
// acked_packets.h: sends small updates at once, to each member in a packet that also holds a ping.
//
// Upstream peers acknowledge a ping too, and a packet arrives whole or not at all, so the ack
// proves that the peer has the update. The peer's cursor then skips the change. Without an ack the
// packet is resent, and finally the cursor sends the change in a batch. Members that were recently
// declared dead have no cursor but get the packets, because they may still be reachable.
#pragma once
#include "gossip/channel.h"

struct cluster;

struct acked_packets {
    struct list updates; // the updates that some member has not acknowledged
    size_t count;
    mono_ns burst_at;
    unsigned burst; // the number of updates since burst_at
};

void acked_packets_init(struct cluster *c);
void acked_packets_done(struct cluster *c);

// Returns the bits of the members that would get a packet, or 0 if there are none or too many to
// track.
uint64_t acked_packets_receivers(const struct cluster *c);
// Counts one more update. Returns false if the rate is too high for each to have its own packets.
bool acked_packets_admit(struct cluster *c);
// Sends the change at that position of the channel's log to those members.
void acked_packets_send(struct channel *ch, uint64_t position, uint64_t receivers);

void acked_packets_on_ack(struct cluster *c, uint32_t seq_no);
// Returns whether an update has been sent only once so far. Later attempts are mostly for members
// that are gone.
bool acked_packets_has_fresh(const struct cluster *c);
