// SPDX-License-Identifier: Apache-2.0
#include "gossip/replication/state_writer.h"

#include "base/text/codec/pb.h"
#include "gossip/cluster_internal.h"
#include "gossip/membership/allowance.h"

// The bytes written in one loop iteration; copying them takes under a millisecond.
#define SLICE_COST ((size_t)512 << 10)
// The overhead of visiting one record, counted as this many bytes.
#define RECORD_COST      ((size_t)300)
#define PART_BYTES       ((size_t)256 << 10) // a new part begins after this many bytes of records
#define EXTRAS_BYTES_MAX ((size_t)64 << 10)  // reserved for the parts' headers and a summary
#define LENGTH_BYTES_MAX 4                   // the longest length prefix of a record

// The state in a push/pull uses at most 1/8 of the free memory: compression and encryption each
// make a copy, and the peer needs room too. A response to a request for specific hash buckets of
// records (anti_entropy.h) may use 1/3. If such a response is truncated, it may hold no bucket
// completely, and the peer has to request them all again.
#define STATE_SHARE     8
#define BUCKETS_SHARE   3
#define STATE_BYTES_MIN (2 * EXTRAS_BYTES_MAX)

// ---- ages ----------------------------------------------------------------------------------

// Returns the index in a->bytes for a record of this time. The ranges of ages are logarithmic in
// milliseconds, with eight for each doubling of the age.
static unsigned age_class(const struct ages *a, time_ns time)
{
    uint64_t age = (uint64_t)(MAX(sub_saturated(a->now, time), 0) / DUR_MS(1));
    if (age < 8)
        return (unsigned)age;
    unsigned log = 63 - (unsigned)__builtin_clzll(age);
    return (log - 2) * 8 + (unsigned)(age >> (log - 3) & 7);
}

// Finds up to which age the records fit into `room` bytes, newest first. Returns true if all fit.
static bool ages_fill(struct ages *a, size_t room)
{
    for (a->full = 0; a->full < AGE_CLASSES && a->bytes[a->full] <= room; a->full++)
        room -= a->bytes[a->full];
    a->room = room;
    return a->full == AGE_CLASSES;
}

static bool ages_take(struct ages *a, time_ns time, size_t bytes)
{
    unsigned class = age_class(a, time);
    if (class != a->full || bytes > a->room)
        return class < a->full;
    a->room -= bytes;
    return true;
}

// ---- one state -----------------------------------------------------------------------------

static struct local_state *first_request(const struct state_writer *w)
{
    return list_item(w->requests.next, struct local_state, waiter.node);
}

static bool is_in_pushpull(const struct channel *ch)
{
    return ch->ops.next && ch->capability == CHANNEL_ANY_PEER;
}

static void walk_begin(struct state_writer *w, bool is_weighing)
{
    map_walk_end(&w->walk);
    w->walk = (struct map_walk){0};
    w->is_weighing = is_weighing;
}

static void channel_begin(struct cluster *c, size_t index)
{
    struct state_writer *w = &c->replication.state_writer;
    w->channel = index;
    w->ages = (struct ages){.now = env_now(c->env)};
    walk_begin(w, first_request(w)->wants == WANTS_NEWEST);
}

size_t state_writer_bytes_max(const struct cluster *c, enum state_request wants)
{
    return allowance(c->env->budget, wants == WANTS_BUCKETS ? BUCKETS_SHARE : STATE_SHARE,
                     STATE_BYTES_MIN, c->options.state_bytes_max);
}

static void state_begin(struct cluster *c)
{
    struct state_writer *w = &c->replication.state_writer;
    w->number = first_request(w)->number;
    w->bytes_max = state_writer_bytes_max(c, first_request(w)->wants);
    w->is_cut = false;
    w->summary = (struct summary){0};
    buf_clear(&w->state);
    buf_clear(&w->part);
    channel_begin(c, 0);
}

static size_t room_left(const struct cluster *c)
{
    const struct state_writer *w = &c->replication.state_writer;
    return w->bytes_max - MIN(w->state.n + w->part.n + EXTRAS_BYTES_MAX, w->bytes_max);
}

static bool is_wanted(struct state_writer *w, const struct channel *ch,
                      const struct channel_record *r, size_t bytes)
{
    const struct local_state *request = first_request(w);
    switch (request->wants) {
    case WANTS_NEWEST:
        return ages_take(&w->ages, r->time, bytes);
    case WANTS_BUCKETS:
        return buckets_has(&request->buckets, record_bucket(record_hash(ch->key, r->bytes)));
    case WANTS_SUMMARY:
        summary_add(&w->summary, record_hash(ch->key, r->bytes), bytes);
        return false;
    }
    return false;
}

static void part_end(struct state_writer *w, const struct channel *ch)
{
    full_state_put(&w->state, &(struct part){ch->key, buf_str(&w->part)});
    buf_clear(&w->part);
}

static void record_visit(struct cluster *c, const struct channel *ch,
                         const struct channel_record *r)
{
    struct state_writer *w = &c->replication.state_writer;
    size_t bytes = r->bytes.n + LENGTH_BYTES_MAX;
    if (r->bytes.n == 0)
        return;
    if (w->is_weighing)
        w->ages.bytes[age_class(&w->ages, r->time)] += bytes;
    else if (!is_wanted(w, ch, r, bytes))
        return;
    else if (bytes <= room_left(c))
        pb_put_record(&w->part, r->bytes);
    // The record does not fit after all: it was added after the sizes were summed, or the requested
    // buckets are larger than the peer estimated.
    else
        w->is_cut = true;
    if (w->part.n >= PART_BYTES)
        part_end(w, ch);
}

// Ends a walk over a channel's records: the one that sums their sizes, or the one that writes them.
// A regular push/pull gets a part even for a channel without records.
static void walk_end(struct cluster *c, const struct channel *ch)
{
    struct state_writer *w = &c->replication.state_writer;
    if (w->is_weighing) {
        w->is_cut |= !ages_fill(&w->ages, room_left(c));
        walk_begin(w, false);
        return;
    }
    if (is_in_pushpull(ch) && (w->part.n > 0 || first_request(w)->wants == WANTS_NEWEST))
        part_end(w, ch);
    channel_begin(c, w->channel + 1);
}

static void state_end(struct cluster *c)
{
    struct state_writer *w = &c->replication.state_writer;
    struct full_state_extras extras = {.skips_compression =
                                           c->replication.self.features & FEATURE_LINKS};
    defer(buf_done) struct buf summary = {0};
    if (w->is_cut)
        extras.rest_at = c->options.peer_name;
    if (w->is_cut && c->stats.states_cut == 0)
        log_info(&c->log, "Not all records fit into an exchange: upstream peers get the newest",
                 LOG_INT("limit", w->bytes_max));
    if (first_request(w)->wants == WANTS_SUMMARY)
        summary_put(&w->summary, &summary);
    extras.summary = buf_str(&summary);
    full_state_put_extras(&w->state, &extras);
    w->number = 0;
    first_request(w)->bytes = w->state;
    w->state = (struct buf){0};
    c->stats.states_cut += w->is_cut;
    c->stats.messages_sent[CLUSTER_FULL_STATE]++;
    c->stats.messages_sent_bytes[CLUSTER_FULL_STATE] += first_request(w)->bytes.n;
}

// Writes the next slice of the first request. Returns true if its state is complete.
static bool write_slice(struct cluster *c)
{
    struct state_writer *w = &c->replication.state_writer;
    struct channel_record r;
    if (first_request(w)->number != w->number)
        state_begin(c);
    for (size_t cost = 0; w->channel < c->replication.channel_count;) {
        const struct channel *ch = c->replication.by_priority[w->channel];
        if (cost >= SLICE_COST)
            return false;
        if (is_in_pushpull(ch) && ch->ops.next(ch->owner, &w->walk, &r)) {
            record_visit(c, ch, &r);
            cost += RECORD_COST + r.bytes.n;
        } else {
            walk_end(c, ch);
        }
    }
    state_end(c);
    return true;
}

// ---- the queue of requests ----------------------------------------------------------------------

static void writer_clear(struct state_writer *w)
{
    w->number = 0;
    map_walk_end(&w->walk);
    buf_done(&w->state);
    buf_done(&w->part);
}

static void on_timer(void *owner)
{
    struct cluster *c = owner;
    struct state_writer *w = &c->replication.state_writer;
    if (list_is_empty(&w->requests)) { // the last request was cancelled
        writer_clear(w);
        return;
    }
    env_timer_after(c->env, &w->timer, 0);
    if (!write_slice(c))
        return;
    struct waiter *waiter = &first_request(w)->waiter;
    list_remove(&waiter->node);
    waiter->on_done(waiter->owner);
}

bool state_writer_add(struct cluster *c, struct local_state *request)
{
    struct state_writer *w = &c->replication.state_writer;
    bool is_first = list_is_empty(&w->requests);
    request->number = ++w->last_number;
    list_append(&w->requests, &request->waiter.node);
    if (is_first && write_slice(c)) {
        list_remove(&request->waiter.node);
        return true;
    }
    if (!timer_is_set(&w->timer))
        env_timer_after(c->env, &w->timer, 0);
    return false;
}

bool state_writer_respond(struct cluster *c, str remote, struct local_state *request)
{
    struct full_state_extras extras;
    full_state_extras(remote, &extras);
    request->wants = extras.wants_summary ? WANTS_SUMMARY : WANTS_NEWEST;
    if (extras.wants_buckets.n == sizeof(request->buckets.bits)) {
        request->wants = WANTS_BUCKETS;
        memcpy(request->buckets.bits, extras.wants_buckets.p, sizeof(request->buckets.bits));
    }
    request->skips_compression |= extras.skips_compression;
    request->is_partial = request->wants != WANTS_NEWEST;
    return state_writer_add(c, request);
}

void state_writer_init(struct cluster *c)
{
    list_init(&c->replication.state_writer.requests);
    timer_init(&c->replication.state_writer.timer, on_timer, c);
}

void state_writer_done(struct cluster *c)
{
    env_timer_cancel(c->env, &c->replication.state_writer.timer);
    writer_clear(&c->replication.state_writer);
}
