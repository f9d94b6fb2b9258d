// SPDX-License-Identifier: Apache-2.0
#include "vmalert/notifiers/notifier_queue.h"

#include "base/core/alloc.h"
#include "base/core/invariant.h"
#include "vmalert/notifiers/notifier_hold.h"
#include "vmalert/notifiers/notifier_request.h"

static void on_gap_over(void *owner);
static void on_request_done(struct notifier_request *r);

// ---- life --------------------------------------------------------------------------------------

static void free_destination(struct notifier_queue *q, struct destination *d)
{
    map_remove_item(&q->destinations, d->hash, d);
    destination_free(d);
}

static void on_sweep(void *owner)
{
    struct notifier_queue *q = owner;
    map_each (struct destination, d, &q->destinations) {
        if (!d->was_used && !d->hold && destination_is_idle(d))
            free_destination(q, d);
        else
            d->was_used = false;
    }
    if (q->destinations.count)
        env_timer_after(q->all->env, &q->sweep, DESTINATION_IDLE_TIME);
}

struct notifier_queue *notifier_queue_new(struct notifier_queues *all, struct notifier *n)
{
    struct notifier_queue *q = mem_new(struct notifier_queue);
    q->all = all;
    q->notifier = notifier_ref(n);
    for (int i = 0; i < PRIORITY_COUNT; i++)
        list_init(&q->ready[i]);
    timer_init(&q->sweep, on_sweep, q);
    return q;
}

static void free_holds(struct notifier_queue *q)
{
    map_each (struct destination, d, &q->destinations)
        notifier_hold_free(d->hold);
}

static void free_if_finished(struct notifier_queue *q)
{
    if (!q->is_closed || q->request_count > 0)
        return;
    map_each (struct destination, d, &q->destinations)
        free_destination(q, d);
    map_done(&q->destinations);
    notifier_unref(q->notifier);
    mem_free(q);
}

static void drop_unsent(struct destination *d)
{
    for (struct list *link; (link = list_take_first(&d->parts)) != NULL;)
        notifier_request_free(list_item(link, struct notifier_request, link));
    destination_drop_waiting(d);
    list_remove(&d->ready_link);
    env_timer_cancel(d->queue->all->env, &d->gap);
}

void notifier_queue_close(struct notifier_queue *q)
{
    if (!q)
        return;
    q->is_closed = true;
    env_timer_cancel(q->all->env, &q->sweep);
    free_holds(q);
    map_each (struct destination, d, &q->destinations)
        drop_unsent(d);
    free_if_finished(q);
}

// A hold's read borrows the old notifier's credentials. Its alerts are due at the new one anyway.
void notifier_queue_set_notifier(struct notifier_queue *q, struct notifier *n)
{
    free_holds(q);
    notifier_unref(q->notifier);
    q->notifier = notifier_ref(n);
}

// ---- alerts ------------------------------------------------------------------------------------

static struct destination *destination_for(struct notifier_queue *q, const struct group_conf *group)
{
    struct destination *d = destination_find(&q->destinations, group);
    if (!d) {
        d = destination_new(q, group);
        timer_init(&d->gap, on_gap_over, d);
        map_insert(&q->destinations, d->hash, d);
    }
    if (!timer_is_set(&q->sweep))
        env_timer_after(q->all->env, &q->sweep, DESTINATION_IDLE_TIME);
    d->was_used = true;
    return d;
}

static void put_notice(struct destination *d, struct notice *notice, bool has_memory)
{
    bool is_direct =
        !notice->is_remembered || (d->accepts_remembered && !notice->alert->withdrawn_below);
    if (!is_direct && (notice->is_firing || notice_is_owed(notice, d->queue->notifier))) {
        if (!notifier_hold_put(d, notice, has_memory))
            destination_postpone(d, notice);
        return;
    }
    if (d->hold)
        notifier_hold_remove(d->hold, notice);
    if (is_direct)
        destination_put(d, notice, has_memory);
}

void notifier_queue_put(struct notifier_queue *q, struct notices *notices)
{
    struct destination *d = destination_for(q, notices->group);
    size_t queued_count = send_order_count(&d->order, notices->rule_key);
    if (notices->lifetime) // some are remembered
        queued_count += MIN(notifier_hold_count(d->hold), notices->rule_alert_count);
    bool has_memory = destination_has_memory(d, notices, queued_count);
    for (size_t i = 0; i < notices->count; i++) {
        if (notices->items[i].to & q->notifier->bit)
            put_notice(d, &notices->items[i], has_memory);
    }
    notifier_queue_send(d);
}

struct notifier_queue_stats notifier_queue_stats(const struct notifier_queue *q)
{
    struct notifier_queue_stats stats = {.is_idle = true};
    map_each (struct destination, d, &q->destinations) {
        stats.waiting += destination_waiting_count(d);
        stats.held += notifier_hold_count(d->hold);
        stats.is_idle &= destination_is_idle(d);
    }
    return stats;
}

// ---- scheduling --------------------------------------------------------------------------------

// When the destination's own limits allow its next request. MONO_NEVER: not before one has ended.
static mono_ns due_at(const struct destination *d)
{
    if (!list_is_empty(&d->parts))
        return d->request_count < DESTINATION_PARTS_MAX ? 0 : MONO_NEVER;
    if (d->waiting.count == 0 || d->request_count >= DESTINATION_REQUESTS_MAX)
        return MONO_NEVER;
    bool is_busy = d->request_count > 0;
    if (d->waiting.count >= (is_busy ? NOTIFIER_PLENTY_BUSY : NOTIFIER_PLENTY) ||
        d->queue->all->on_drained)
        return 0;
    return d->emptied_at + (is_busy ? NOTIFIER_REQUEST_GAP_BUSY : NOTIFIER_REQUEST_GAP);
}

static void schedule(struct destination *d)
{
    struct notifier_queue *q = d->queue;
    mono_ns at = due_at(d);
    enum queue_priority priority = d->request_count == 0 && d->health != DESTINATION_FAILING
                                       ? PRIORITY_RESERVED
                                       : PRIORITY_SHARED;
    bool is_ready = at <= env_mono(q->all->env);
    if (!is_ready || priority != d->priority)
        list_remove(&d->ready_link);
    d->priority = priority;
    if (is_ready && !list_is_linked(&d->ready_link))
        list_append(&q->ready[priority], &d->ready_link);
    if (is_ready || at == MONO_NEVER)
        env_timer_cancel(q->all->env, &d->gap);
    else
        env_timer_set(q->all->env, &d->gap, at);
}

static bool has_shared_requests(const struct notifier_queue *q)
{
    return q->request_count < NOTIFIER_REQUESTS_MAX / 2;
}

static struct destination *take_ready(struct notifier_queue *q)
{
    struct list *link = NULL;
    if (q->request_count < NOTIFIER_REQUESTS_MAX)
        link = list_take_first(&q->ready[PRIORITY_RESERVED]);
    if (!link && has_shared_requests(q))
        link = list_take_first(&q->ready[PRIORITY_SHARED]);
    return link ? list_item(link, struct destination, ready_link) : NULL;
}

static void start_request(struct destination *d)
{
    struct notifier_queue *q = d->queue;
    struct list *part = list_take_first(&d->parts);
    d->request_count++;
    q->request_count++;
    // A request can belong to one trace only, but alerts do not wait for the sake of tracing.
    bool may_start_more = d->request_count < DESTINATION_REQUESTS_MAX && has_shared_requests(q);
    struct notifier_request *r = part ? list_item(part, struct notifier_request, link)
                                      : notifier_request_new(d, may_start_more);
    if (!part && d->waiting.count == 0)
        d->emptied_at = env_mono(q->all->env);
    list_append(&q->all->requests, &r->link);
    notifier_request_start(r, on_request_done);
}

void notifier_queue_send(struct destination *d)
{
    struct notifier_queue *q = d->queue;
    schedule(d);
    for (struct destination *next; (next = take_ready(q)) != NULL;) {
        start_request(next);
        schedule(next);
    }
}

static void on_gap_over(void *owner)
{
    notifier_queue_send(owner);
}

static void end_request(struct notifier_request *r)
{
    tally_subtract(r->destination->request_count, 1);
    tally_subtract(r->destination->queue->request_count, 1);
    list_remove(&r->link);
    notifier_request_free(r);
}

static void on_request_done(struct notifier_request *r)
{
    struct destination *d = r->destination;
    struct notifier_queue *q = d->queue;
    struct notifier_queues *all = q->all;
    end_request(r);
    if (q->is_closed)
        free_if_finished(q);
    else
        notifier_queue_send(d);
    if (all->on_drained && list_is_empty(&all->requests))
        all->on_drained(all->owner);
}

// ---- shutdown ----------------------------------------------------------------------------------

void notifier_queue_drain(struct notifier_queue *q)
{
    invariant(q->all->on_drained != NULL);
    free_holds(q);
    map_each (struct destination, d, &q->destinations)
        notifier_queue_send(d);
}

void notifier_queues_cancel(struct notifier_queues *all)
{
    list_each_safe (link, &all->requests) {
        struct notifier_request *r = list_item(link, struct notifier_request, link);
        struct notifier_queue *q = r->destination->queue;
        drop_unsent(r->destination);
        end_request(r);
        free_if_finished(q);
    }
}
