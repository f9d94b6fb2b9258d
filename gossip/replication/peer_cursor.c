// SPDX-License-Identifier: Apache-2.0
// Updates on streams: a queue per member, one stream at a time, so that a peer that does not answer
// delays nobody else. A stream carries a batch: the oldest update and the following ones of its
// channel. A batch is retried with backoff until the member has read it. When a queue is full, or
// the member is gone, push/pull takes over.
//
// Of several versions of a record in one message, a receiver merges only the last, whatever their
// timestamps (upstream: decodeState). The queue is therefore sorted by the updates' serial numbers.
#include "base/core/alloc.h"
#include "gossip/cluster_internal.h"

#define OUTBOX_ITEMS_MAX 16384
#define OUTBOX_BYTES_MAX ((size_t)32 << 20)
#define BATCH_BYTES_MAX  ((size_t)256 << 10) // merged in one turn; a longer update goes alone
#define SPACING          DUR_MS(20) // from the start of a batch that is not full to the next
#define PAUSE_FIRST      DUR_SECONDS(1)
#define PAUSE_MAX        DUR_SECONDS(30)

const double cluster_oversize_bounds_s[CLUSTER_OVERSIZE_BUCKETS] = {
    .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10,
};

// Shared by the queues of all members.
struct update {
    uint32_t refs;
    struct channel *channel;
    uint64_t serial;
    size_t n;
    char bytes[]; // records
};

struct outbox_item {
    struct list link;
    struct update *update;
};

struct outbox {
    struct cluster *cluster;
    struct member *member;
    struct list waiting;     // oldest first
    struct list batch;       // being delivered or retried; all of one channel
    size_t count, bytes;     // of both lists
    struct session *session; // delivering the batch
    mono_ns started;         // that delivery
    struct timer timer;      // the next attempt
    dur_ns pause;
};

static void outbox_attempt(void *owner);
static void outbox_schedule(struct outbox *o);

static struct update *update_new(struct channel *ch, uint64_t serial, str records)
{
    struct update *u = mem_alloc(sizeof(*u) + records.n);
    *u = (struct update){.refs = 1, .channel = ch, .serial = serial, .n = records.n};
    memcpy(u->bytes, records.p, records.n);
    return u;
}

static void update_unref(struct update *u)
{
    if (--u->refs == 0)
        mem_free(u);
}

static void outbox_pop(struct outbox *o, struct list *items)
{
    struct outbox_item *item = list_item(list_take_first(items), struct outbox_item, link);
    o->count--;
    o->bytes -= item->update->n;
    update_unref(item->update);
    mem_free(item);
}

static const struct update *update_at(const struct list *node)
{
    return list_item(node, struct outbox_item, link)->update;
}

static struct channel *first_channel(const struct list *items)
{
    return update_at(items->next)->channel;
}

void outbox_free(struct member *m)
{
    struct outbox *o = m->outbox;
    if (!o)
        return;
    env_timer_cancel(o->cluster->env, &o->timer);
    session_cancel(o->session);
    while (o->count > 0) {
        struct list *items = list_is_empty(&o->batch) ? &o->waiting : &o->batch;
        first_channel(items)->stats.oversize_dropped++;
        outbox_pop(o, items);
    }
    mem_free(o);
    m->outbox = NULL;
}

static struct outbox *outbox_of(struct cluster *c, struct member *m)
{
    if (m->outbox)
        return m->outbox;
    struct outbox *o = mem_new(struct outbox);
    *o = (struct outbox){.cluster = c, .member = m, .pause = PAUSE_FIRST};
    list_init(&o->waiting);
    list_init(&o->batch);
    timer_init(&o->timer, outbox_attempt, o);
    m->outbox = o;
    return o;
}

static void stats_add_delivery(struct cluster_channel_stats *stats, dur_ns took)
{
    size_t i = 0;
    while (i < CLUSTER_OVERSIZE_BUCKETS && dur_to_seconds(took) > cluster_oversize_bounds_s[i])
        i++;
    stats->oversize_sent++;
    stats->oversize_buckets[i]++;
    stats->oversize_sum_s += dur_to_seconds(took);
}

static void outbox_delivered(void *owner, const struct err *err)
{
    struct outbox *o = owner;
    struct cluster *c = o->cluster;
    struct cluster_channel_stats *stats = &first_channel(&o->batch)->stats;
    o->session = NULL;
    if (err->code != ERR_NONE) {
        stats->oversize_failed++;
        log_debug(&c->log, "failed to send reliable", LOG_STR("key", stats->key),
                  LOG_STR("peer", o->member->name), LOG_ERR(err));
        // Spread by up to a quarter, so that peers do not come back in step.
        dur_ns jitter = (dur_ns)env_random_below(c->env, (uint64_t)o->pause / 4);
        env_timer_after(c->env, &o->timer, o->pause + jitter);
        o->pause = MIN(o->pause * 2, PAUSE_MAX);
        return;
    }
    stats_add_delivery(stats, env_mono(c->env) - o->started);
    o->pause = PAUSE_FIRST;
    while (!list_is_empty(&o->batch))
        outbox_pop(o, &o->batch);
    if (o->count > 0)
        outbox_schedule(o);
    else
        outbox_free(o->member);
}

// Moves the oldest update and the following ones of its channel to the batch. True: it is full.
static bool outbox_fill_batch(struct outbox *o)
{
    const struct channel *ch = first_channel(&o->waiting);
    size_t bytes = 0;
    list_each_safe (node, &o->waiting) {
        const struct update *u = update_at(node);
        if (u->channel != ch)
            continue;
        if (bytes > 0 && bytes + u->n > BATCH_BYTES_MAX)
            return true;
        bytes += u->n;
        list_remove(node);
        list_append(&o->batch, node);
    }
    return bytes >= BATCH_BYTES_MAX;
}

static void outbox_put_batch(struct outbox *o, struct buf *out)
{
    defer(buf_done) struct buf records = {0};
    list_each (node, &o->batch)
        buf_put(&records, str_from(update_at(node)->bytes, update_at(node)->n));
    part_put(out, &(struct part){first_channel(&o->batch)->key, buf_str(&records)});
}

static void outbox_attempt(void *owner)
{
    struct outbox *o = owner;
    struct cluster *c = o->cluster;
    o->started = env_mono(c->env);
    if (list_is_empty(&o->batch)) {
        bool is_full = outbox_fill_batch(o);
        o->member->outbox_not_before = add_saturated(o->started, is_full ? 0 : SPACING);
    }
    defer(buf_done) struct buf message = {0};
    outbox_put_batch(o, &message);
    o->session = swim_send_user(c->swim, &o->member->addr, buf_str(&message), outbox_delivered, o);
}

static void outbox_schedule(struct outbox *o)
{
    struct env *env = o->cluster->env;
    env_timer_set(env, &o->timer, MAX(env_mono(env), o->member->outbox_not_before));
}

static void outbox_add(struct outbox *o, struct update *u)
{
    if (o->count >= OUTBOX_ITEMS_MAX || o->bytes + u->n > OUTBOX_BYTES_MAX) {
        u->channel->stats.oversize_dropped++;
        pushpull_wanted(o->cluster->swim, o->member);
        return;
    }
    struct outbox_item *item = mem_new(struct outbox_item);
    item->update = u;
    u->refs++;
    struct list *successor = &o->waiting; // an update whose packets were lost is queued late
    while (successor->prev != &o->waiting && update_at(successor->prev)->serial > u->serial)
        successor = successor->prev;
    list_insert_before(successor, &item->link);
    o->count++;
    o->bytes += u->n;
    if (!o->session && !timer_is_set(&o->timer))
        outbox_schedule(o);
}

void outbox_add_one(struct cluster *c, struct member *m, struct channel *ch, uint64_t serial,
                    str records)
{
    struct update *u = update_new(ch, serial, records);
    outbox_add(outbox_of(c, m), u);
    update_unref(u);
}

void outbox_add_all(struct cluster *c, struct channel *ch, uint64_t serial, str records)
{
    const struct members *members = &c->swim->members;
    struct update *u = update_new(ch, serial, records);
    for (size_t i = 0; i < members->count; i++) {
        struct member *m = members->items[i];
        if (m != c->swim->self && member_is_live(m))
            outbox_add(outbox_of(c, m), u);
    }
    update_unref(u);
}
