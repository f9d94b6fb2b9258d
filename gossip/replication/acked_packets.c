// SPDX-License-Identifier: Apache-2.0
// Small updates leave at once, to each member in a packet of its own that also holds a ping. Any
// kind of peer answers a ping, and a packet arrives whole or not at all: who answers has the
// update. Who does not gets it again, in the end on a stream.
#include "base/core/alloc.h"
#include "gossip/cluster_internal.h"

#define BURST_MAX   8          // updates that leave like this in a BURST_TIME
#define BURST_TIME  DUR_MS(50) // those beyond share streams
#define PARCELS_MAX 1024       // updates under way
#define SEQ_NOS     64         // of an update: one for each bit of a member

// Until the next packet; after the last of them comes the stream.
static const dur_ns PATIENCE[] = {DUR_MS(200), DUR_MS(400), DUR_MS(800)};

struct parcel {
    struct list link;
    struct cluster *cluster;
    struct channel *channel;
    uint64_t serial;
    uint64_t open; // bits of members that have not answered
    uint32_t first_seq_no;
    unsigned sent; // how often
    struct timer timer;
    size_t n;
    char bytes[]; // records
};

static void parcel_end(struct parcel *p)
{
    env_timer_cancel(p->cluster->env, &p->timer);
    list_remove(&p->link);
    p->cluster->parcels.count--;
    mem_free(p);
}

static void parcel_send(struct parcel *p, const struct member *m)
{
    defer(buf_done) struct buf message = {0};
    part_put(&message, &(struct part){p->channel->key, str_from(p->bytes, p->n)});
    swim_send_asking(p->cluster->swim, m, buf_str(&message),
                     p->first_seq_no + (uint32_t)__builtin_ctzll(m->bit));
}

static void parcel_attempt(void *owner)
{
    struct parcel *p = owner;
    const struct members *members = &p->cluster->swim->members;
    bool is_last = p->sent == ARRAY_LEN(PATIENCE);
    for (size_t i = 0; i < members->count; i++) {
        struct member *m = members->items[i];
        if (!(p->open & m->bit) || !swim_wants_news(p->cluster->swim, m))
            continue;
        if (!is_last)
            parcel_send(p, m);
        else if (member_is_live(m))
            outbox_add_one(p->cluster, m, p->channel, p->serial, str_from(p->bytes, p->n));
    }
    if (is_last)
        parcel_end(p);
    else
        env_timer_after(p->cluster->env, &p->timer, PATIENCE[p->sent++]);
}

// Bits of all that are to hear news; 0: they are too many, or there are none.
static uint64_t receivers(const struct cluster *c)
{
    const struct members *members = &c->swim->members;
    uint64_t bits = 0;
    if (members_live_count(members) > FAIR_MEMBERS_MAX)
        return 0;
    for (size_t i = 0; i < members->count; i++) {
        const struct member *m = members->items[i];
        if (!swim_wants_news(c->swim, m))
            continue;
        if (!m->bit && member_is_live(m))
            return 0;
        bits |= m->bit;
    }
    return bits;
}

enum parcel_road parcel_add(struct cluster *c, struct channel *ch, uint64_t serial, str records)
{
    struct parcels *all = &c->parcels;
    mono_ns now = env_mono(c->env);
    uint64_t to = receivers(c);
    if (!to)
        return PARCEL_CANNOT;
    if (now - all->burst_at >= BURST_TIME) {
        all->burst_at = now;
        all->burst = 0;
    }
    if (all->burst == BURST_MAX || all->count == PARCELS_MAX)
        return PARCEL_BUSY;
    all->burst++;
    struct parcel *p = mem_alloc(sizeof(*p) + records.n);
    *p = (struct parcel){.cluster = c,
                         .channel = ch,
                         .serial = serial,
                         .open = to,
                         .first_seq_no = c->swim->seq_no + 1,
                         .n = records.n};
    c->swim->seq_no += SEQ_NOS;
    memcpy(p->bytes, records.p, records.n);
    timer_init(&p->timer, parcel_attempt, p);
    list_append(&all->items, &p->link);
    all->count++;
    parcel_attempt(p);
    return PARCEL_SENT;
}

void parcel_on_ack(struct cluster *c, uint32_t seq_no)
{
    list_each (node, &c->parcels.items) {
        struct parcel *p = list_item(node, struct parcel, link);
        uint32_t bit = seq_no - p->first_seq_no; // far out where it is another's
        if (bit >= SEQ_NOS)
            continue;
        p->open &= ~((uint64_t)1 << bit);
        if (!p->open)
            parcel_end(p);
        return;
    }
}

// A member that has gone does not answer any more: what was sent twice is left to fate.
bool parcels_are_fresh(const struct cluster *c)
{
    list_each (node, &c->parcels.items) {
        if (list_item(node, struct parcel, link)->sent < 2)
            return true;
    }
    return false;
}

void parcels_init(struct cluster *c)
{
    list_init(&c->parcels.items);
}

void parcels_done(struct cluster *c)
{
    while (!list_is_empty(&c->parcels.items))
        parcel_end(list_item(c->parcels.items.next, struct parcel, link));
}
