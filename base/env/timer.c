// SPDX-License-Identifier: Apache-2.0
#include "base/env/timer.h"

void timer_queue_done(struct timer_queue *q)
{
    heap_done(&q->heap);
}

void timer_queue_set(struct timer_queue *q, struct timer *t, mono_ns at)
{
    assert(t->on_fire);
    heap_remove(&q->heap, &t->node);
    heap_insert(&q->heap, &t->node, at);
}

void timer_queue_cancel(struct timer_queue *q, struct timer *t)
{
    heap_remove(&q->heap, &t->node);
}

mono_ns timer_queue_next(const struct timer_queue *q)
{
    const struct heap_node *first = heap_first(&q->heap);
    return first ? first->key : MONO_NEVER;
}

// A timer that was set after timer_queue_round is not run, so a timer that re-arms itself with no
// delay cannot starve the event loop.
bool timer_queue_run_one(struct timer_queue *q, mono_ns now, uint64_t round)
{
    struct heap_node *node = heap_first(&q->heap);
    if (!node || node->key > now || node->order >= round)
        return false;
    heap_remove(&q->heap, node);
    struct timer *t = container_of(node, struct timer, node);
    t->on_fire(t->owner);
    return true;
}

size_t timer_queue_run(struct timer_queue *q, mono_ns now)
{
    uint64_t round = timer_queue_round(q);
    size_t count = 0;
    while (timer_queue_run_one(q, now, round))
        count++;
    return count;
}
