// SPDX-License-Identifier: Apache-2.0
#include "notify/delivery/slots.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "base/core/invariant.h"
#include "base/env/http_client.h"

#define ATTEMPT_BYTES ((uint64_t)32 << 10) // what an attempt allocates before it has a connection

struct slot_queue { // the flows of one integration
    const void *integration;
    size_t held, flow_count;
    struct list flows[SLOT_KINDS];    // waiting flows, by the kind of their next slot
    struct list in_ready[SLOT_KINDS]; // in slots.ready
    bool is_newest_next;
};

struct slot_flow {
    struct slot_queue *queue;
    uint64_t hash;
    size_t held;
    struct list waiting; // struct slot, oldest first
    struct list in_queue;
};

void slots_init(struct slots *all, struct budget *budget, void (*on_granted)(void *slot_owner))
{
    *all = (struct slots){.budget = budget, .on_granted = on_granted};
    for (size_t kind = 0; kind < SLOT_KINDS; kind++)
        list_init(&all->ready[kind]);
}

void slots_done(struct slots *all)
{
    invariant(all->queues.count == 0 && all->flows.count == 0);
    map_done(&all->queues);
    map_done(&all->flows);
}

// ---- queues and flows, which exist while a slot is held or waited for ---------------------------

static uint64_t queue_hash(const void *integration)
{
    return hash_mix(0, (uintptr_t)integration);
}

static bool has_integration(const void *queue, const void *integration)
{
    return ((const struct slot_queue *)queue)->integration == integration;
}

static bool has_queue(const void *flow, const void *queue)
{
    return ((const struct slot_flow *)flow)->queue == queue;
}

static struct slot_queue *queue_get(struct slots *all, const void *integration)
{
    uint64_t hash = queue_hash(integration);
    struct slot_queue *q = map_find(&all->queues, hash, has_integration, integration);
    if (q)
        return q;
    q = mem_new(struct slot_queue);
    q->integration = integration;
    for (size_t kind = 0; kind < SLOT_KINDS; kind++)
        list_init(&q->flows[kind]);
    map_insert(&all->queues, hash, q);
    return q;
}

static struct slot_flow *flow_get(struct slots *all, struct slot_queue *q, uint64_t key)
{
    uint64_t hash = hash_mix(key, (uintptr_t)q);
    struct slot_flow *f = map_find(&all->flows, hash, has_queue, q);
    if (f)
        return f;
    f = mem_new(struct slot_flow);
    *f = (struct slot_flow){.queue = q, .hash = hash};
    list_init(&f->waiting);
    q->flow_count++;
    map_insert(&all->flows, hash, f);
    return f;
}

static void flow_free(struct slots *all, struct slot_flow *f)
{
    struct slot_queue *q = f->queue;
    map_remove_item(&all->flows, f->hash, f);
    mem_free(f);
    if (--q->flow_count > 0)
        return;
    map_remove_item(&all->queues, queue_hash(q->integration), q);
    mem_free(q);
}

// ---- granting slots -----------------------------------------------------------------------------

static void set_linked(struct list *head, struct list *node, bool is_wanted)
{
    if (!is_wanted)
        list_remove(node);
    else if (!list_is_linked(node))
        list_append(head, node);
}

// Updates the two waiting lists: the flow's place in its integration's list, and the integration's
// place in slots.ready. Each is listed only while it could use a slot. An item that is already
// listed keeps its place.
static void relist(struct slots *all, struct slot_flow *f)
{
    struct slot_queue *q = f->queue;
    set_linked(&q->flows[f->held ? SLOT_FURTHER : SLOT_FIRST], &f->in_queue,
               !list_is_empty(&f->waiting));
    for (size_t kind = 0; kind < SLOT_KINDS; kind++) {
        size_t held_max = SLOTS_PER_INTEGRATION + (kind == SLOT_FIRST ? SLOTS_RESERVE : 0);
        set_linked(&all->ready[kind], &q->in_ready[kind],
                   !list_is_empty(&q->flows[kind]) && q->held < held_max);
    }
}

// Returns whether another slot of this kind may be granted. As much memory must stay free as the
// connections of the held slots may use, so connections get at most half of the free memory.
static bool has_room(struct slots *all, enum slot_kind kind)
{
    size_t held = all->held[SLOT_FIRST] + all->held[SLOT_FURTHER];
    if (held >= (kind == SLOT_FIRST ? SLOTS_MAX : SLOTS_MAX / 3 * 2))
        return false;
    return all->held[kind] < SLOTS_UNBUDGETED ||
           budget_take_leaving(all->budget, BUDGET_WORK, ATTEMPT_BYTES,
                               held * HTTP_CONNECTION_BYTES);
}

static struct slot_flow *next_flow(struct slot_queue *q, enum slot_kind kind)
{
    if (kind == SLOT_FIRST)
        q->is_newest_next = !q->is_newest_next;
    bool is_newest = kind == SLOT_FIRST && !q->is_newest_next;
    return list_item(is_newest ? q->flows[kind].prev : q->flows[kind].next, struct slot_flow,
                     in_queue);
}

static void grant_next(struct slots *all, enum slot_kind kind)
{
    struct list *in_ready = list_take_first(&all->ready[kind]);
    struct slot_queue *q = list_item(in_ready - kind, struct slot_queue, in_ready[0]);
    struct slot_flow *f = next_flow(q, kind);
    struct slot *slot = list_item(list_take_first(&f->waiting), struct slot, node);
    bool has_waited = slot->state == SLOT_WAITING;
    slot->state = SLOT_HELD;
    slot->kind = kind;
    tally_subtract(all->waiting, 1);
    all->held[kind]++;
    q->held++;
    f->held++;
    list_remove(&f->in_queue);
    relist(all, f);
    if (has_waited)
        all->on_granted(slot->owner);
}

// Grants slots while the limits allow. No timer is needed for the rest: a delivery only keeps
// waiting while some slot is held, and releasing that slot calls this function again.
static void grant(struct slots *all)
{
    for (enum slot_kind kind = 0; kind < SLOT_KINDS; kind++) {
        while (!list_is_empty(&all->ready[kind]) && has_room(all, kind))
            grant_next(all, kind);
    }
}

bool slot_take(struct slots *all, struct slot *slot, const void *integration)
{
    if (slot->state != SLOT_NONE)
        return slot->state == SLOT_HELD;
    slot->state = SLOT_REQUESTED;
    slot->flow = flow_get(all, queue_get(all, integration), slot->flow_key);
    list_append(&slot->flow->waiting, &slot->node);
    all->waiting++;
    relist(all, slot->flow);
    grant(all);
    if (slot->state == SLOT_REQUESTED)
        slot->state = SLOT_WAITING;
    return slot->state == SLOT_HELD;
}

void slot_release(struct slots *all, struct slot *slot)
{
    struct slot_flow *f = take(&slot->flow);
    if (!f)
        return;
    if (slot->state == SLOT_HELD) {
        tally_subtract(all->held[slot->kind], 1);
        tally_subtract(f->queue->held, 1);
        if (--f->held == 0)
            list_remove(&f->in_queue); // its next slot has the kind SLOT_FIRST
    } else {
        tally_subtract(all->waiting, 1);
        list_remove(&slot->node);
    }
    slot->state = SLOT_NONE;
    relist(all, f);
    if (f->held == 0 && list_is_empty(&f->waiting))
        flow_free(all, f);
    grant(all);
}
