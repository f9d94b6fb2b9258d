// SPDX-License-Identifier: Apache-2.0
// slots.h: which waiting delivery may render its notification and connect next.
//
// A delivery holds a slot from before it renders until the response. Those of one integration wait
// in flows, one for each route and alert name, so that a storm delays only its own notifications:
//
//   first slot of a flow   is granted before any further one, and has a reserve of its own. The
//                          oldest and the newest waiting flow take turns, so a storm of many names
//                          does not delay a later alert either
//   further slots          are granted round-robin among the flows
//
// Integrations take turns when the total, or the memory budget, is the limit.
//
// Thread: core. Memory: about 100 bytes per flow in use.
#pragma once
#include "base/core/budget.h"
#include "base/core/list.h"
#include "base/core/map.h"

#define SLOTS_PER_INTEGRATION 64
#define SLOTS_RESERVE         16   // of an integration, beyond those: for first slots
#define SLOTS_MAX             3072 // of all integrations; a third is for first slots
#define SLOTS_UNBUDGETED      16   // of each kind: granted without asking the budget

enum slot_kind { SLOT_FIRST, SLOT_FURTHER, SLOT_KINDS };

struct slots {
    struct budget *budget;
    struct map queues, flows;
    struct list ready[SLOT_KINDS]; // integrations that could use a slot of that kind
    size_t held[SLOT_KINDS], waiting;
    void (*on_granted)(void *slot_owner); // must not take or release slots
};

enum slot_state { SLOT_NONE, SLOT_ASKED /* inside slot_take */, SLOT_WAITING, SLOT_HELD };

struct slot { // embedded in its owner
    void *owner;
    uint64_t flow_key; // a hash
    enum slot_state state;
    enum slot_kind kind;    // SLOT_HELD
    struct slot_flow *flow; // unless SLOT_NONE
    struct list node;       // SLOT_WAITING
};

void slots_init(struct slots *all, struct budget *budget, void (*on_granted)(void *slot_owner));
void slots_done(struct slots *all); // none is held or waited for

// Is the slot held? If not, it is waited for from now on, or keeps its place. `integration` is only
// compared.
bool slot_take(struct slots *all, struct slot *slot, const void *integration);
void slot_release(struct slots *all, struct slot *slot); // or ends the wait; SLOT_NONE is fine
