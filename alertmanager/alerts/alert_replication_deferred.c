// SPDX-License-Identifier: Apache-2.0
// Keeps the replicas that need the hash of a recipient, until a worker has computed it. None is
// dropped, because in a rollout without disks it may be the last copy of an owed page. When the
// queue is full or the process stops, the core thread computes missing hashes instead.
#include "alertmanager/alerts/alert_replication_internal.h"
#include "base/core/alloc.h"
#include "base/core/invariant.h"
#include "base/env/slice.h"

#define QUEUE_BYTES_MAX ((size_t)4 << 20)
#define STEPS_MAX       256            // in one event loop iteration
#define FINISH_TIME_MAX DUR_SECONDS(5) // the snapshots need the rest of the grace period

struct item {
    struct list node;
    struct alert *alert;        // a reference, if `bytes` are its debts, which are to be sent
    struct channel_source from; // otherwise they are a record from this peer
    bool has_debts;
    str bytes;
    char text[]; // for from.peer and bytes
};

static size_t item_size(const struct item *item)
{
    return sizeof(*item) + item->from.peer.n + item->bytes.n;
}

static void enqueue(struct deferred *d, const struct item *like)
{
    struct item *item = mem_alloc(item_size(like));
    *item = *like;
    item->from.peer.p = memcpy(item->text, like->from.peer.p ?: "", like->from.peer.n);
    item->bytes.p = memcpy(item->text + like->from.peer.n, like->bytes.p ?: "", like->bytes.n);
    list_append(&d->queue, &item->node);
    d->queue_bytes += item_size(item);
}

static void dequeue(struct deferred *d, struct item *item)
{
    list_remove(&item->node);
    tally_subtract(d->queue_bytes, item_size(item));
    alert_unref(item->alert);
    mem_free(item);
}

bool deferred_has_room(const struct deferred *d)
{
    return !d->is_finished && d->queue_bytes < QUEUE_BYTES_MAX;
}

void deferred_add_alert(struct deferred *d, const struct alert *a)
{
    size_t number = labels_number(a->labels);
    while (d->is_unsent.count <= number)
        vec_push(&d->is_unsent, false);
    d->is_unsent.items[number] = true;
}

void deferred_add_debts(struct deferred *d, const struct alert *a, str debts)
{
    enqueue(d, &(struct item){.alert = alert_ref((struct alert *)a), .bytes = debts});
}

void deferred_add_record(struct deferred *d, const struct incoming *in, str record)
{
    enqueue(d, &(struct item){.from = *in->from, .has_debts = in->has_debts, .bytes = record});
}

static void retry_item(struct alert_replication *r, struct item *item)
{
    if (item->alert) {
        const struct alert *latest = alerts_find(r->opt.alerts, item->alert->labels);
        alert_replication_send_debts(r, latest ?: item->alert, item->bytes);
    } else {
        struct incoming in = {.from = &item->from, .has_debts = item->has_debts};
        alerts_follow_clock(r->opt.alerts);
        replication_merge_record(r, &in, item->bytes, NULL);
    }
    dequeue(&r->deferred, item);
}

static bool retry_next(struct alert_replication *r) // false if nothing is left
{
    struct deferred *d = &r->deferred;
    if (!list_is_empty(&d->queue)) {
        retry_item(r, list_item(d->queue.next, struct item, node));
        return true;
    }
    d->is_unsent.count = MIN(d->is_unsent.count, alerts_numbers_end(r->opt.alerts));
    while (d->is_unsent.count > 0) {
        size_t number = --d->is_unsent.count;
        if (d->is_unsent.items[number] && alerts_at(r->opt.alerts, number)) {
            replication_send_alert(r, alerts_at(r->opt.alerts, number));
            return true;
        }
    }
    return false;
}

// After a reload a replica may need another hash. It is then deferred again, and the end of that
// job continues here.
void deferred_retry(void *replication)
{
    struct alert_replication *r = replication;
    struct slice slice = slice_begin(r->opt.env, STEPS_MAX);
    while (!r->routing.receivers.job && retry_next(r)) {
        if (!slice_has_time(&slice)) {
            env_timer_after(r->opt.env, &r->deferred.timer, 0);
            return;
        }
    }
}

void alert_replication_finish(struct alert_replication *r)
{
    mono_ns deadline = env_mono(r->opt.env) + FINISH_TIME_MAX;
    r->deferred.is_finished = true;
    while (env_mono(r->opt.env) < deadline && retry_next(r))
        continue;
}

void deferred_init(struct alert_replication *r)
{
    list_init(&r->deferred.queue);
    timer_init(&r->deferred.timer, deferred_retry, r);
}

void deferred_done(struct alert_replication *r)
{
    env_timer_cancel(r->opt.env, &r->deferred.timer);
    list_each_safe (node, &r->deferred.queue)
        dequeue(&r->deferred, list_item(node, struct item, node));
    vec_done(&r->deferred.is_unsent);
}
