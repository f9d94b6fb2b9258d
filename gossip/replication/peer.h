// SPDX-License-Identifier: Apache-2.0
// peer.h: the replication state of a live member: its capabilities, a cursor for each shared
// channel, and the link to it.
//
// Tocsin peers recognise each other by their meta data, which upstream forwards and never reads:
//
//   "AMX1"  features, varint  instance[8], with FEATURE_LINKS   what follows is ignored
//
// Two peers that share a capability and have FEATURE_LINKS keep one link open. Both dial, so it is
// enough that one can reach the other; if both succeed, the link dialled by the lower name stays.
#pragma once
#include "gossip/replication/anti_entropy.h"
#include "gossip/replication/clock_offset.h"
#include "gossip/replication/guard.h"
#include "gossip/replication/link.h"
#include "gossip/replication/peer_cursor.h"

#define FEATURE_LINKS 4 // the other bits are enum channel_capability

struct peer_meta {
    uint64_t features;
    uint64_t instance; // random, and new after each restart; 0 without FEATURE_LINKS
};

void peer_meta_put(struct buf *out, struct peer_meta meta);
struct peer_meta peer_meta_read(str bytes); // returns zeros for an upstream peer

struct peer {
    struct cluster *cluster;
    struct member *member;
    struct list node; // in replication.peers
    struct peer_meta meta;
    struct peer_cursor cursors[CLUSTER_CHANNELS_MAX]; // by channel index
    struct timer timer;                               // sends the next batch, or dials the link

    struct link *link; // NULL: no link is open or being dialled
    mono_ns linked_at;
    bool has_link_failed;  // the last link failed, and no other has opened since
    bool is_refused;       // it failed because nothing listens at the peer's address
    uint32_t failed_dials; // failures since the backoff was last reset
    mono_ns dial_not_before;
    struct clock_offset clock;
    struct guard guard;

    struct anti_entropy_peer anti_entropy;
};

extern const struct link_events peer_link_events; // their owner argument is the cluster

// Creates m->peer.
void peer_new(struct cluster *c, struct member *m);
void peer_free(struct peer *p); // NULL is fine

// Starts or stops the replication of each channel to this peer, and opens or closes the link, to
// match the peer's meta data and the local channels. A changed meta.instance means that the peer
// has restarted.
void peer_update(struct peer *p, struct peer_meta meta);
void peer_on_suspicion(struct peer *p); // call when a suspicion begins or ends

void peer_schedule(struct peer *p); // call when there may be something to send to the peer

static inline bool peer_is_linked(const struct peer *p)
{
    return p->link && p->link->state == LINK_OPEN;
}

// Returns whether small updates should use the link at once, without trying packets first.
static inline bool peer_prefers_link(const struct peer *p)
{
    return p->member->packet_path == PACKETS_FAIL && peer_is_linked(p);
}

// Returns whether a response of this peer is worth waiting for.
static inline bool peer_is_responsive(const struct peer *p)
{
    return p->member->state == MEMBER_ALIVE && !p->has_link_failed;
}

struct channel_source peer_source(const struct peer *p); // `p` is NULL for an unknown sender
