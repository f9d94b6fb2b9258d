// SPDX-License-Identifier: Apache-2.0
// peer.h: a live member as replication sees it: its capabilities, a cursor for each channel that it
// shares with us, and the link to it.
//
// Tocsin peers are known by their meta data, which upstream passes on and never reads:
//
//   "AMX1"  features, varint  instance[8], with FEATURE_LINKS   what follows is ignored
//
// Two peers that share a capability and know links keep one link open. Both dial, so it is enough
// that one can reach the other; if both succeed, the link dialled by the lower name stays.
#pragma once
#include "gossip/replication/anti_entropy.h"
#include "gossip/replication/clock_offset.h"
#include "gossip/replication/link.h"
#include "gossip/replication/peer_cursor.h"

#define FEATURE_LINKS 4 // the other bits are enum channel_capability

struct peer_meta {
    uint64_t features;
    uint64_t instance; // random for each process; 0 without FEATURE_LINKS
};

void peer_meta_put(struct buf *out, struct peer_meta meta);
struct peer_meta peer_meta_read(str bytes); // zeros for an upstream peer

struct peer {
    struct cluster *cluster;
    struct member *member;
    struct list node; // in replication.peers
    struct peer_meta meta;
    struct peer_cursor cursors[CLUSTER_CHANNELS_MAX]; // by channel index
    struct timer timer;                               // the next batch, or the next dial

    struct link *link; // NULL: none, not even one that is being dialled
    mono_ns linked_at;
    bool has_link_failed;  // the last one did, and no other has opened since
    uint32_t failed_dials; // since the backoff was reset
    mono_ns dial_not_before;
    struct clock_offset clock;

    struct anti_entropy_peer anti_entropy;
};

extern const struct link_events peer_link_events; // owner: the cluster

// The peer is member->peer until it is freed.
void peer_new(struct cluster *c, struct member *m);
void peer_free(struct peer *p); // NULL is fine

// Opens and closes cursors and the link to match that meta data, our channels and our own meta
// data. Another instance means that the peer has restarted.
void peer_update(struct peer *p, struct peer_meta meta);
void peer_on_suspicion(struct peer *p); // it began, or it ended

void peer_schedule(struct peer *p); // a cursor may have something to send

static inline bool peer_is_linked(const struct peer *p)
{
    return p->link && p->link->state == LINK_OPEN;
}

// Should small updates take the link at once, instead of waiting for their packets to fail?
static inline bool peer_prefers_link(const struct peer *p)
{
    return p->member->packet_path == PACKETS_FAIL && peer_is_linked(p);
}

// Is it worth waiting for?
static inline bool peer_is_responsive(const struct peer *p)
{
    return p->member->state == MEMBER_ALIVE && !p->has_link_failed;
}

struct channel_source peer_source(const struct peer *p); // NULL: an unknown one
