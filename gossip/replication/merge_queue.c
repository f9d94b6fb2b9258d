// SPDX-License-Identifier: Apache-2.0
// Full states of other members on their way into ours.
//
// A hundred thousand records take longer than a probe waits for its ack, so a long state is merged
// in slices, one per turn of the event loop. Its records stand for themselves: in whatever order,
// and with whatever between them, they lead to the same state.
#include "base/core/alloc.h"
#include "base/text/pb.h"
#include "gossip/cluster_internal.h"

#define SLICE_COST        ((size_t)64 << 10) // bytes: a millisecond's work
#define RECORD_COST       ((size_t)200)      // of a record beside its bytes
#define WAITING_BYTES_MAX ((size_t)256 << 20)

struct merge {
    struct list link;
    struct buf bytes;        // in which all that follows lies
    str parts;               // still to come
    struct channel *channel; // of the part being merged
    str records;             // what is left of it
    bool is_warned;          // of a record that was refused
};

static void merge_free(struct merges *q, struct merge *m)
{
    list_remove(&m->link);
    q->done++;
    q->bytes -= m->bytes.n;
    buf_done(&m->bytes);
    mem_free(m);
}

// The next whole records, as many as a slice holds. Where none is whole: all that is left, to be
// refused.
static str take_slice(str *records)
{
    str rest = *records, record;
    size_t cost = 0;
    while (cost < SLICE_COST &&
           pb_take_record(&rest, CHANNEL_STATE_BYTES_MAX, &record, NULL) == PB_RECORD)
        cost += RECORD_COST + record.n;
    if (cost == 0)
        rest = S("");
    str slice = str_slice(*records, 0, records->n - rest.n);
    *records = rest;
    return slice;
}

static void merge_slice(struct cluster *c, struct merge *m)
{
    struct channel *ch = m->channel;
    struct err err = ERR_INIT;
    size_t changed = 0;
    if (!ch->ops.merge(ch->owner, take_slice(&m->records), &changed, &err) && !m->is_warned) {
        m->is_warned = true;
        channels_warn_merge(c, ch->key, &err);
    }
}

static void merge_turn(void *owner)
{
    struct cluster *c = owner;
    struct merge *m = list_item(c->merges.queue.next, struct merge, link);
    struct part part;
    if (m->records.n == 0 && channels_next_part(c, &m->parts, &m->channel, &part))
        m->records = part.data;
    if (m->records.n > 0)
        merge_slice(c, m);
    bool is_done = m->records.n == 0 && m->parts.n == 0;
    if (is_done)
        merge_free(&c->merges, m);
    if (!list_is_empty(&c->merges.queue))
        env_timer_after(c->env, &c->merges.timer, 0);
    if (is_done)
        anti_entropy_continue(c);
}

bool merges_add(struct cluster *c, str full_state, struct buf *home)
{
    if (c->merges.bytes + home->n > WAITING_BYTES_MAX)
        return false;
    struct merge *m = mem_new(struct merge);
    m->parts = full_state;
    m->bytes = *home;
    *home = (struct buf){0};
    list_append(&c->merges.queue, &m->link);
    c->merges.added++;
    c->merges.bytes += m->bytes.n;
    if (!timer_is_set(&c->merges.timer))
        env_timer_after(c->env, &c->merges.timer, 0);
    return true;
}

void merges_init(struct cluster *c)
{
    list_init(&c->merges.queue);
    timer_init(&c->merges.timer, merge_turn, c);
}

void merges_done(struct cluster *c)
{
    env_timer_cancel(c->env, &c->merges.timer);
    while (!list_is_empty(&c->merges.queue))
        merge_free(&c->merges, list_item(c->merges.queue.next, struct merge, link));
}
