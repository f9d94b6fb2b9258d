// SPDX-License-Identifier: Apache-2.0
// Our states on their way to other members. They are put together one after the other and in
// slices, one per turn of the event loop: a million records take longer than a probe waits.
//
// So that the newest records are taken where not all fit, each channel is walked twice: first its
// records are weighed by age, then they are written as far as there is room for their age.
#include "base/text/pb.h"
#include "gossip/cluster_internal.h"

#define SLICE_COST       ((size_t)512 << 10) // bytes copied: less than a millisecond's work
#define RECORD_COST      ((size_t)300)       // of looking at a record, as bytes copied
#define PART_BYTES       ((size_t)256 << 10) // of records; then another part begins
#define EXTRAS_BYTES_MAX ((size_t)64 << 10)  // of what is not records: heads of parts, a summary
#define LENGTH_BYTES_MAX 4                   // in front of a record

// ---- ages ----------------------------------------------------------------------------------

// In milliseconds, eight classes for each doubling: the newer, the finer.
static unsigned age_class(const struct ages *a, time_ns time)
{
    uint64_t age = (uint64_t)(MAX(sub_saturated(a->now, time), 0) / DUR_MS(1));
    if (age < 8)
        return (unsigned)age;
    unsigned log = 63 - (unsigned)__builtin_clzll(age);
    return (log - 2) * 8 + (unsigned)(age >> (log - 3) & 7);
}

// True: there is room for all of them.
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

static struct local_state *first_wish(const struct state_writer *g)
{
    return list_item(g->wishes.next, struct local_state, waiter.node);
}

static void walk_begin(struct state_writer *g, bool is_weighing)
{
    map_walk_end(&g->walk);
    g->walk = (struct map_walk){0};
    g->is_weighing = is_weighing;
}

static void channel_begin(struct cluster *c, size_t index)
{
    struct state_writer *g = &c->state_writer;
    g->channel = index;
    g->ages = (struct ages){.now = env_now(c->env)};
    walk_begin(g, first_wish(g)->wants == WANTS_NEWEST);
}

static void state_begin(struct cluster *c)
{
    struct state_writer *g = &c->state_writer;
    g->number = first_wish(g)->number;
    g->is_cut = false;
    g->summary = (struct summary){0};
    buf_clear(&g->state);
    buf_clear(&g->part);
    channel_begin(c, 0);
}

static size_t room_left(const struct cluster *c)
{
    size_t used = c->state_writer.state.n + c->state_writer.part.n + EXTRAS_BYTES_MAX;
    return c->options.state_bytes_max - MIN(used, c->options.state_bytes_max);
}

static bool is_wanted(struct state_writer *g, const struct channel *ch,
                      const struct channel_record *r, size_t bytes)
{
    const struct local_state *wish = first_wish(g);
    switch (wish->wants) {
    case WANTS_NEWEST:
        return ages_take(&g->ages, r->time, bytes);
    case WANTS_BUCKETS:
        return buckets_has(&wish->buckets, record_bucket(record_hash(ch->key, r->bytes)));
    case WANTS_SUMMARY:
        summary_add(&g->summary, record_hash(ch->key, r->bytes), bytes);
        return false;
    }
    return false;
}

static void part_end(struct state_writer *g, const struct channel *ch)
{
    full_state_put(&g->state, &(struct part){ch->key, buf_str(&g->part)});
    buf_clear(&g->part);
}

static void record_visit(struct cluster *c, const struct channel *ch,
                         const struct channel_record *r)
{
    struct state_writer *g = &c->state_writer;
    size_t bytes = r->bytes.n + LENGTH_BYTES_MAX;
    if (r->bytes.n == 0)
        return;
    if (g->is_weighing)
        g->ages.bytes[age_class(&g->ages, r->time)] += bytes;
    else if (!is_wanted(g, ch, r, bytes))
        return;
    else if (bytes <= room_left(c))
        pb_put_record(&g->part, r->bytes);
    else
        g->is_cut = true; // it has come since they were weighed, or buckets are uneven
    if (g->part.n >= PART_BYTES)
        part_end(g, ch);
}

// An empty state is told too, as an empty part.
static void walk_end(struct cluster *c, const struct channel *ch)
{
    struct state_writer *g = &c->state_writer;
    if (g->is_weighing) {
        g->is_cut |= !ages_fill(&g->ages, room_left(c));
        walk_begin(g, false);
        return;
    }
    if (ch->ops.next && (g->part.n > 0 || first_wish(g)->wants == WANTS_NEWEST))
        part_end(g, ch);
    channel_begin(c, g->channel + 1);
}

static void state_end(struct cluster *c)
{
    struct state_writer *g = &c->state_writer;
    struct full_state_extras extras = {0};
    defer(buf_done) struct buf summary = {0};
    if (g->is_cut)
        extras.rest_at = c->options.peer_name;
    if (g->is_cut && c->stats.states_cut == 0)
        log_info(&c->log, "Not all records fit into an exchange: upstream peers get the newest",
                 LOG_INT("limit", c->options.state_bytes_max));
    if (first_wish(g)->wants == WANTS_SUMMARY)
        summary_put(&g->summary, &summary);
    extras.summary = buf_str(&summary);
    full_state_put_extras(&g->state, &extras);
    g->number = 0;
    first_wish(g)->bytes = g->state;
    g->state = (struct buf){0};
    c->stats.states_cut += g->is_cut;
    c->stats.messages_sent[CLUSTER_FULL_STATE]++;
    c->stats.messages_sent_bytes[CLUSTER_FULL_STATE] += first_wish(g)->bytes.n;
}

// Goes on with the first wish. True: it is fulfilled.
static bool give_slice(struct cluster *c)
{
    struct state_writer *g = &c->state_writer;
    struct channel_record r;
    if (first_wish(g)->number != g->number)
        state_begin(c);
    for (size_t cost = 0; g->channel < c->channel_count;) {
        const struct channel *ch = c->channels[g->channel];
        if (cost >= SLICE_COST)
            return false;
        if (ch->ops.next && ch->ops.next(ch->owner, &g->walk, &r)) {
            record_visit(c, ch, &r);
            cost += RECORD_COST + r.bytes.n;
        } else {
            walk_end(c, ch);
        }
    }
    state_end(c);
    return true;
}

// ---- all of them ---------------------------------------------------------------------------

static void giving_clear(struct state_writer *g)
{
    g->number = 0;
    map_walk_end(&g->walk);
    buf_done(&g->state);
    buf_done(&g->part);
}

static void give_turn(void *owner)
{
    struct cluster *c = owner;
    struct state_writer *g = &c->state_writer;
    if (list_is_empty(&g->wishes)) { // the last one was given up
        giving_clear(g);
        return;
    }
    env_timer_after(c->env, &g->timer, 0);
    if (!give_slice(c))
        return;
    struct waiter *w = &first_wish(g)->waiter;
    list_remove(&w->node);
    w->on_done(w->owner);
}

bool state_writer_add(struct cluster *c, struct local_state *wish)
{
    struct state_writer *g = &c->state_writer;
    bool is_first = list_is_empty(&g->wishes);
    wish->number = ++g->last_number;
    list_append(&g->wishes, &wish->waiter.node);
    if (is_first && give_slice(c)) {
        list_remove(&wish->waiter.node);
        return true;
    }
    if (!timer_is_set(&g->timer))
        env_timer_after(c->env, &g->timer, 0);
    return false;
}

bool state_writer_respond(struct cluster *c, str remote, struct local_state *wish)
{
    struct full_state_extras extras;
    full_state_extras(remote, &extras);
    wish->wants = extras.wants_summary ? WANTS_SUMMARY : WANTS_NEWEST;
    if (extras.wants_buckets.n == sizeof(wish->buckets.bits)) {
        wish->wants = WANTS_BUCKETS;
        memcpy(wish->buckets.bits, extras.wants_buckets.p, sizeof(wish->buckets.bits));
    }
    wish->is_partial = wish->wants != WANTS_NEWEST;
    return state_writer_add(c, wish);
}

void state_writer_init(struct cluster *c)
{
    list_init(&c->state_writer.wishes);
    timer_init(&c->state_writer.timer, give_turn, c);
}

void state_writer_done(struct cluster *c)
{
    env_timer_cancel(c->env, &c->state_writer.timer);
    giving_clear(&c->state_writer);
}
