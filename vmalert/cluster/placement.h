// SPDX-License-Identifier: Apache-2.0
// placement.h: which members own a group. Rendezvous hashing (Thaler and Ravishankar 1998): each
// member has a score for each group, and the highest are its home members. A member more or less
// changes no other score, so only its own groups move. Healthier members replace home members.
//
// Members of different releases must agree on all of this: docs/wire/members.md.
#pragma once
#include "vmalert/cluster/health.h"

// By which members know a group. The file counts only where several groups have one name, so that
// moving a group between files does not move it between members.
uint64_t placement_key(const struct group_conf *conf, bool has_namesake);

// What scores are computed from: the same for all groups with one shard_key.
uint64_t placement_seed(const struct group_conf *conf, uint64_t key);

// For group.phase: a group keeps its evaluation times when it moves.
uint64_t placement_phase(uint64_t key);

// `replicas` of the candidates, or all. Sets of members have a bit for each number.
uint64_t placement_highest(uint64_t seed, uint64_t candidates, unsigned replicas);

// The members that could own a group.
struct candidates {
    uint64_t by_health[HEALTH_COUNT]; // each is in one
    uint64_t holding;
    uint64_t tested; // their health is known, not presumed
    uint64_t fixed;  // they ignore health, and so start only on groups that are at home with them
};

uint64_t candidates_all(const struct candidates *c);

// The healthiest, and among those the highest. But a member that is only presumed to be healthy
// replaces no holder, and a degraded member does not take a group back from an equally degraded
// one.
uint64_t placement_owners(uint64_t seed, const struct candidates *c, unsigned replicas);
