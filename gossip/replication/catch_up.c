// SPDX-License-Identifier: Apache-2.0
#include "gossip/replication/catch_up.h"

#include "gossip/cluster_internal.h"

#define CATCH_UP_SPACING  DUR_SECONDS(1)  // the minimum time between the starts of two rounds
#define CATCH_UP_SHARE    10              // rounds take at most one tenth of the time
#define RECENT_DEATH_TIME DUR_SECONDS(10) // how long all peers are queried after a peer's death
// The others may have declared a returning peer dead. In this time they learn better, and announce
// their requests to it again.
#define RETURN_TIME DUR_MS(1500)

static bool is_querying(const struct catch_up *u)
{
    for (size_t i = 0; i < ARRAY_LEN(u->requests); i++) {
        if (u->requests[i].session)
            return true;
    }
    return false;
}

static bool is_ahead(const struct cluster *c, const struct member *m)
{
    return str_cmp(m->name, c->swim->self->name) < 0;
}

static bool died_just_now(const struct cluster *c, const struct member *m)
{
    return m->state == MEMBER_DEAD && env_mono(c->env) - m->state_change < RECENT_DEATH_TIME;
}

static bool has_death_ahead(const struct cluster *c)
{
    for (size_t i = 0; i < c->swim->members.count; i++) {
        const struct member *m = c->swim->members.items[i];
        if (is_ahead(c, m) && died_just_now(c, m))
            return true;
    }
    return false;
}

// Returns whether the process has been paused since the last round in which all peers responded.
static bool was_paused(struct cluster *c)
{
    return cluster_woke_at(c) > c->replication.catch_up.synced_all_at;
}

// Lists the latest addresses that have become unreachable.
static size_t unreachable_to_query(const struct cluster *c, const struct addr **ret)
{
    size_t count = 0;
    list_each_item (const struct failed_peer, f, &c->discovery.failed, link) {
        if (f->is_unreachable)
            ret[count++ % CATCH_UP_MEMBERS_MAX] = &f->addr;
    }
    return MIN(count, (size_t)CATCH_UP_MEMBERS_MAX);
}

// Lists the first members, by name, that may have updates that this peer lacks.
static size_t members_to_query(struct cluster *c, const struct addr **ret)
{
    bool is_seeking = env_mono(c->env) < c->replication.catch_up.seeks_until;
    size_t count = is_seeking ? unreachable_to_query(c, ret) : 0;
    const struct member *last = NULL;
    bool queries_all = is_seeking || has_death_ahead(c) || was_paused(c);
    while (count < CATCH_UP_MEMBERS_MAX) {
        const struct member *next = NULL;
        for (size_t i = 0; i < c->swim->members.count; i++) {
            const struct member *m = c->swim->members.items[i];
            if (m == c->swim->self || !(is_ahead(c, m) || queries_all) ||
                !(member_is_live(m) || died_just_now(c, m)))
                continue;
            if ((!last || str_cmp(m->name, last->name) > 0) &&
                (!next || str_cmp(m->name, next->name) < 0))
                next = m;
        }
        if (!next)
            break;
        last = next;
        ret[count++] = &next->addr;
    }
    return count;
}

static void round_schedule(struct cluster *c)
{
    struct catch_up *u = &c->replication.catch_up;
    if (!list_is_empty(&u->waiting))
        env_timer_set(c->env, &u->timer, MAX(env_mono(c->env), u->not_before));
}

static void round_end(struct cluster *c)
{
    struct catch_up *u = &c->replication.catch_up;
    if (is_querying(u))
        u->incomplete++;
    else if (u->state == CATCH_UP_QUERYING_ALL)
        u->synced_all_at = u->started;
    for (size_t i = 0; i < ARRAY_LEN(u->requests); i++)
        session_cancel(take(&u->requests[i].session));
    // Large states take longer, so they are requested less often. The spacing is capped because a
    // notification may be waiting.
    dur_ns took = env_mono(c->env) - u->started;
    dur_ns spacing = MIN(mul_saturated(took, CATCH_UP_SHARE), c->options.peer_timeout / 4);
    u->not_before = add_saturated(u->started, MAX(CATCH_UP_SPACING, spacing));
    list_remove(&u->merged.node);
    u->state = CATCH_UP_IDLE;
    waiters_wake(&u->running);
    round_schedule(c);
}

static void on_merged(void *owner)
{
    struct cluster *c = owner;
    struct catch_up *u = &c->replication.catch_up;
    mono_ns returned_at = u->started < u->seeks_until ? u->started : cluster_woke_at(c);
    env_timer_set(c->env, &u->timer,
                  MAX(env_mono(c->env), returned_at ? returned_at + RETURN_TIME : 0));
}

static void on_response(void *owner, const struct err *err)
{
    struct catch_up_request *request = owner;
    struct cluster *c = request->cluster;
    struct catch_up *u = &c->replication.catch_up;
    request->session = NULL;
    if (err->code != ERR_NONE)
        log_debug(&c->log, "Cannot catch up with a peer", LOG_ERR(err));
    if (!is_querying(u) && merge_queue_await_states(c, &u->merged))
        on_merged(c);
}

static void round_start(struct cluster *c)
{
    struct catch_up *u = &c->replication.catch_up;
    if (list_is_empty(&u->waiting)) // the callers have cancelled
        return;
    const struct addr *queried[CATCH_UP_MEMBERS_MAX];
    size_t count = members_to_query(c, queried);
    list_move_all(&u->running, &u->waiting);
    u->state = was_paused(c) ? CATCH_UP_QUERYING_ALL : CATCH_UP_QUERYING_AHEAD;
    u->started = env_mono(c->env);
    u->rounds++;
    for (size_t i = 0; i < count; i++) {
        u->requests[i] = (struct catch_up_request){.cluster = c};
        u->requests[i].session =
            swim_pushpull(c->swim, queried[i], false, on_response, &u->requests[i]);
    }
    env_timer_after(c->env, &u->timer, count ? CLUSTER_CATCH_UP_MAX : 0);
}

static void on_timer(void *owner)
{
    struct cluster *c = owner;
    if (c->replication.catch_up.state == CATCH_UP_IDLE)
        round_start(c);
    else
        round_end(c);
}

bool cluster_is_caught_up(struct cluster *c, struct waiter *w)
{
    const struct addr *queried[CATCH_UP_MEMBERS_MAX];
    if (c->leave_state != LEAVE_NONE || members_to_query(c, queried) == 0)
        return true;
    bool is_first = list_is_empty(&c->replication.catch_up.waiting);
    list_append(&c->replication.catch_up.waiting, &w->node);
    if (is_first && c->replication.catch_up.state == CATCH_UP_IDLE)
        round_schedule(c);
    return false;
}

// The time covers a round that is under way, and the longest spacing after it.
void cluster_seek_peers(struct cluster *c)
{
    dur_ns time =
        add_saturated(CLUSTER_CATCH_UP_MAX + CATCH_UP_SPACING, c->options.peer_timeout / 4);
    c->replication.catch_up.seeks_until = add_saturated(env_mono(c->env), time);
}

dur_ns cluster_extra_wait(const struct cluster *c)
{
    bool is_alone = members_live_count(&c->swim->members) < 2;
    return is_alone ? 0 : DUR_SECONDS((int64_t)c->swim->awareness);
}

void catch_up_init(struct cluster *c)
{
    struct catch_up *u = &c->replication.catch_up;
    list_init(&u->waiting);
    list_init(&u->running);
    u->merged = (struct waiter){.on_done = on_merged, .owner = c};
    timer_init(&u->timer, on_timer, c);
}

void catch_up_done(struct cluster *c)
{
    struct catch_up *u = &c->replication.catch_up;
    env_timer_cancel(c->env, &u->timer);
    list_remove(&u->merged.node);
    for (size_t i = 0; i < ARRAY_LEN(u->requests); i++)
        session_cancel(u->requests[i].session);
    while (list_take_first(&u->running) || list_take_first(&u->waiting))
        ;
}
