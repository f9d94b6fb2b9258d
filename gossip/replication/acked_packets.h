// SPDX-License-Identifier: Apache-2.0
// acked_packets.h: small updates leave at once, to each member in a packet that also holds a ping.
//
// Every kind of peer acknowledges a ping, and a packet arrives whole or not at all, so the ack
// says that the peer has the update: its cursor then skips the change. Without an ack the packet is
// sent again, and in the end the change is left to the cursor. Members that were declared dead
// recently have no cursor but get the packets, because they may still hear us.
#pragma once
#include "gossip/channel.h"

struct cluster;

struct acked_packets {
    struct list updates; // some member has not acknowledged them
    size_t count;
    mono_ns burst_at;
    unsigned burst; // updates since then
};

void acked_packets_init(struct cluster *c);
void acked_packets_done(struct cluster *c);

// Bits of the members that would get a packet. 0: there are none, or too many to keep track of.
uint64_t acked_packets_receivers(const struct cluster *c);
// Counts one more update. False: too many have come at once for packets of their own.
bool acked_packets_admit(struct cluster *c);
// Sends the change at that position of the channel's log to those members.
void acked_packets_send(struct channel *ch, uint64_t position, uint64_t receivers);

void acked_packets_on_ack(struct cluster *c, uint32_t seq_no);
// Has an update been sent only once? Later attempts are mostly for members that are gone.
bool acked_packets_has_fresh(const struct cluster *c);
