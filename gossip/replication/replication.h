// SPDX-License-Identifier: Apache-2.0
// replication.h: the layer that carries channels (gossip/channel.h) between the live members.
//
// Updates. Each channel has one change log, and each peer a cursor in it. A cursor sends the
// changes after its position in batches, one at a time, and advances when the peer acknowledges the
// batch.
//
//   channel_broadcast ─► change_log ─► peer_cursor ─┬─ link ──────────────┬─► merge_queue ─► merge
//                            │                      └─ memberlist stream ─┤
//                            └─ acked_packets: small updates, at once ────┘
//
//   change_log.h     the bounded log that the cursors of a channel share
//   peer_cursor.h    one peer's progress in one channel
//   peer.h           a live peer: its capabilities, its cursors, its link
//   link.h           the persistent connection between two Tocsin peers
//   guard.h          which links may carry the private channels
//   link_frame.h     the messages of a link
//   clock_offset.h   the offset from a peer's monotonic clock to the local one
//   acked_packets.h  small updates in packets, which saves opening a stream
//   query.h          a request to all peers
//   merge_queue.h    received records, merged in slices and by priority
//
// Full states. A channel that needs a link sends its full state in the batches of a cursor. The
// states that upstream peers share are sent in memberlist's push/pull:
//
//   state_writer.h   the local side of a push/pull, written in slices
//   anti_entropy.h   requests for the records that did not fit into a push/pull
//   catch_up.h       a push/pull with the peers at lower positions, before this peer notifies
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
    size_t index; // the index in replication.channels and peer.cursors
    str key;      // a copy in the cluster's arena
    enum channel_priority priority;
    enum channel_capability capability, extension;
    bool is_private;
    struct channel_ops ops;
    void *owner;
    struct change_log log;
    struct list cursors; // one for each capable peer
    struct query query;
    struct cluster_channel_stats stats;
};

struct replication {
    struct channel *channels[CLUSTER_CHANNELS_MAX];    // in order of registration
    struct channel *by_priority[CLUSTER_CHANNELS_MAX]; // the same channels, highest priority first
    size_t channel_count;
    struct peer_meta self; // the meta data that this peer advertises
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
// Call when the local channels or capabilities change.
void replication_update_peers(struct cluster *c);

// Returns whether a responsive peer has not acknowledged an update yet.
bool replication_has_backlog(const struct cluster *c);
// Returns whether an update is still being sent by a stream or in packets, which peers accept even
// after the leave message.
bool replication_is_sending(const struct cluster *c);

// replication_on_user handles a memberlist user message, and replication_on_state the user state of
// a push/pull. `from` may be NULL. `home` is the buffer that holds the state, and may be taken
// over. replication_on_state returns false if there is no room for the state.
void replication_on_user(struct cluster *c, str message, const struct member *from);
bool replication_on_state(struct cluster *c, str full_state, struct buf *home,
                          const struct member *from);

struct channel *channel_find(const struct cluster *c, str key); // or NULL

// Returns whether the channel may use only the persistent TCP links between Tocsin peers. Their
// frames carry a send time, which memberlist's packets and streams lack.
static inline bool channel_needs_link(const struct channel *ch)
{
    return ch->capability >= CHANNEL_ALERTS;
}

// Queues a small update for memberlist's gossip. known_to has a bit for each member that already
// has the update.
void channel_gossip(struct channel *ch, str records, uint64_t known_to);
void channel_schedule(struct channel *ch); // call when there may be something to send to the peers
// Frees the changes that no peer needs any more.
void channel_trim(struct channel *ch);
