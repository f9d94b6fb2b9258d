// SPDX-License-Identifier: Apache-2.0
// acked_packets.h: sends small updates at once, to each member in a packet that also holds a ping.
//
// Upstream peers acknowledge a ping too, and a packet arrives whole or not at all, so the ack
// proves that the peer has the update. The update is then left out of the batches for that peer
// (peer_cursor.h). Without an ack the packet is resent, and finally the update is sent in a batch.
// Members that were recently declared dead get no batches, but do get the packets, because they may
// still be reachable.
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

// Returns the members that would get a packet, as a mask of their member.bit. Returns 0 if there
// are none, or too many to track.
uint64_t acked_packets_receivers(const struct cluster *c);
// Counts one more update. Returns false if the rate is too high for each to have its own packets.
bool acked_packets_admit(struct cluster *c);
// Sends the change at `position` in the channel's log to the members in the mask `receivers`.
void acked_packets_send(struct channel *ch, uint64_t position, uint64_t receivers);

void acked_packets_on_ack(struct cluster *c, uint32_t seq_no);
// Returns whether some unacknowledged update has been sent only once so far. Updates that were
// already resent do not count, since they mostly wait for members that are gone.
bool acked_packets_has_fresh(const struct cluster *c);
