// SPDX-License-Identifier: Apache-2.0
// member.h: what this node knows about every node, itself included.
//
// The name is the identity, the address an attribute. Records of dead and left nodes stay until
// they are reaped, so that old news about them is recognised as old.
// Memory: at most MEMBERS_MAX records of about 1 KiB.
#pragma once
#include "base/core/list.h"
#include "base/core/map.h"
#include "base/env/env.h"
#include "gossip/cluster.h"
#include "gossip/membership/packet.h"
#include "gossip/membership/suspicion.h"

#define MEMBERS_MAX CLUSTER_MEMBERS_MAX

struct swim;
struct peer;

// Do packets pass between us and a member? By our last probe of it.
enum packet_path {
    PACKETS_UNCERTAIN, // no probe yet, or its ack came late or through another member
    PACKETS_PASS,
    PACKETS_FAIL, // no ack came in a packet
};

struct member {
    str name;         // owned, as are meta's bytes
    struct addr addr; // as it was told; set by members_set_addr
    str meta;
    uint8_t vsn[VSN_BYTES];
    uint32_t incarnation;
    enum member_state state;
    mono_ns state_change;

    struct suspicion suspicion; // while suspect
    struct timer suspicion_timer;
    struct swim *swim; // for the timer

    uint32_t index;        // in members.items
    uint64_t bit;          // for broadcast_target; 0: more than 64 members
    uint64_t gossip_order; // the smaller, the sooner its turn in this round of gossip
    bool is_synced;        // states have been exchanged since it became alive
    bool wants_sync;
    mono_ns sync_not_before;
    enum packet_path packet_path;
    bool skips_compression; // of push/pulls; set by the layer above
    struct peer *peer;      // of the layer above, while it is live; NULL for ourselves
    struct cluster_peer_stats stats;
};

struct members {
    struct member **items; // in random order: the order of probing
    size_t count;
    size_t cap;
    size_t live_count; // of those that count: alive or suspect
    struct map by_name;
    struct map by_addr; // all that have an address
    uint64_t seed;
    uint64_t bits_used;
};

void members_init(struct members *m, uint64_t seed);
void members_done(struct members *m);

struct member *members_find(const struct members *m, str name); // or NULL
// The live member at that address (addr_normal), or NULL. After a restart under another name there
// are two for a while: the one that is not suspect counts.
struct member *members_find_addr(const struct members *m, const struct addr *addr);

// A record in state dead with incarnation 0, at a random place. NULL when the table is full.
struct member *members_add(struct members *m, struct env *env, str name);
void members_remove(struct members *m, struct member *member); // and frees it
void members_set_state(struct members *m, struct member *member, enum member_state state);
void members_set_addr(struct members *m, struct member *member, const struct addr *addr);

void members_shuffle(struct members *m, struct env *env);

uint64_t members_live_bits(const struct members *m, const struct member *except);

static inline bool member_is_live(const struct member *m)
{
    return m->state == MEMBER_ALIVE || m->state == MEMBER_SUSPECT;
}

static inline size_t members_live_count(const struct members *m)
{
    return m->live_count;
}

void member_set_meta(struct member *m, str meta); // copies

bool addr_from_bytes(str bytes, uint16_t port, struct addr *ret); // 4 or 16 bytes
str addr_bytes(const struct addr *a);                             // borrowed from a
