// SPDX-License-Identifier: Apache-2.0
// replication.h: the layer that carries channels (gossip/channel.h) between the live members.
//
// Updates. Each channel has one change log, and each peer a cursor in it. A cursor sends what lies
// behind it in batches, one at a time, and advances when the peer acknowledges the batch.
//
//   channel_broadcast ─► change_log ─► peer_cursor ─┬─ link ──────────────┬─► merge_queue ─► merge
//                            │                      └─ memberlist stream ─┤
//                            └─ acked_packets: small updates, at once ────┘
//
//   change_log.h     the bounded log that the cursors of a channel share
//   peer_cursor.h    one peer's progress in one channel
//   peer.h           a live peer: its capabilities, its cursors, its link
//   link.h, frame.h  the lasting connection between two Tocsin peers, and its messages
//   clock_offset.h   a peer's monotonic clock in terms of ours
//   acked_packets.h  small updates in packets, which spare the cursors a stream
//   query.h          a request to all peers
//   merge_queue.h    received records, merged in slices and by priority
//
// Full states. Those of CHANNEL_ALERTS are batches of a cursor. Those that upstream peers share
// travel in memberlist's push/pull:
//
//   state_writer.h   our side of a push/pull, written in slices
//   anti_entropy.h   requests for the records that did not fit into a push/pull
//   catch_up.h       a push/pull with the peers at lower positions, before our turn
//
// Thread: core. An idle cluster sets no timer here and sends nothing.
#pragma once
#include "gossip/cluster.h"
#include "gossip/replication/acked_packets.h"
#include "gossip/replication/anti_entropy.h"
#include "gossip/replication/catch_up.h"
#include "gossip/replication/change_log.h"
#include "gossip/replication/envelope.h"
#include "gossip/replication/merge_queue.h"
#include "gossip/replication/peer.h"
#include "gossip/replication/query.h"
#include "gossip/replication/state_writer.h"

struct channel {
    struct cluster *cluster;
    size_t index; // in replication.channels and peer.cursors
    str key;      // owned
    enum channel_priority priority;
    enum channel_capability capability;
    struct channel_ops ops;
    void *owner;
    struct change_log log;
    struct list cursors; // of the capable peers
    struct query query;
    struct cluster_channel_stats stats;
};

struct replication {
    struct channel *channels[CLUSTER_CHANNELS_MAX];    // in order of registration
    struct channel *by_priority[CLUSTER_CHANNELS_MAX]; // the same, highest first
    size_t channel_count;
    struct peer_meta self; // what we advertise
    struct list peers;
    struct links links;
    struct acked_packets acked_packets;
    struct merge_queue merge_queue;
    struct state_writer state_writer;
    struct anti_entropy anti_entropy;
    struct catch_up catch_up;
};

void replication_init(struct cluster *c);
void replication_done(struct cluster *c);
// Advertises the capabilities of the channels registered so far.
void replication_advertise(struct cluster *c);
void replication_update_peers(struct cluster *c); // our channels or capabilities have changed

// Is an update unacknowledged that a responsive peer could still get?
bool replication_has_backlog(const struct cluster *c);
// Is an update on its way by a means that outlasts our goodbye?
bool replication_is_sending(const struct cluster *c);

// A memberlist user message, and the user state of a push/pull. `from` may be NULL. `home` holds
// the state and may be emptied; false: there is no room for it now.
void replication_on_user(struct cluster *c, str message, const struct member *from);
bool replication_on_state(struct cluster *c, str full_state, struct buf *home,
                          const struct member *from);

struct channel *channel_find(const struct cluster *c, str key); // or NULL

// Does the channel use links alone? Other messages do not say when they were written.
static inline bool channel_needs_link(const struct channel *ch)
{
    return ch->capability >= CHANNEL_ALERTS;
}

// Queues a small update for memberlist's gossip. known_to: bits of the members that have it.
void channel_gossip(struct channel *ch, str records, uint64_t known_to);
void channel_schedule(struct channel *ch); // its cursors may have something to send
// Frees the changes that every cursor has passed.
void channel_trim(struct channel *ch);
