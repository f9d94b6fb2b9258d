// SPDX-License-Identifier: Apache-2.0
// Before one's turn: the states of those whose turn was before are asked for, in rounds. A round
// serves all who wait when it begins; who comes later waits for the next one, since an answer that
// is on its way already may not know what just happened.
#include "gossip/cluster_internal.h"

static bool is_asking(const struct catch_up *u)
{
    for (size_t i = 0; i < ARRAY_LEN(u->asks); i++) {
        if (u->asks[i].session)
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
    return m->state == MEMBER_DEAD && env_mono(c->env) - m->state_change < LAST_WORDS_TIME;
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

// Have the others not been heard since a pause? Only a round among all of them answers that.
static bool has_slept(const struct cluster *c)
{
    return swim_woke_at(c->swim) > c->catch_up.heard_all_at;
}

// The first members by name that may know what we do not.
static size_t members_to_ask(const struct cluster *c, const struct member **ret)
{
    size_t count = 0;
    const struct member *last = NULL;
    bool are_all_asked = has_death_ahead(c) || has_slept(c);
    while (count < CATCH_UP_MEMBERS_MAX) {
        const struct member *next = NULL;
        for (size_t i = 0; i < c->swim->members.count; i++) {
            const struct member *m = c->swim->members.items[i];
            if (m == c->swim->self || !(is_ahead(c, m) || are_all_asked) ||
                !(member_is_live(m) || died_just_now(c, m)))
                continue;
            if ((!last || str_cmp(m->name, last->name) > 0) &&
                (!next || str_cmp(m->name, next->name) < 0))
                next = m;
        }
        if (!next)
            break;
        ret[count++] = last = next;
    }
    return count;
}

static void round_schedule(struct cluster *c)
{
    struct catch_up *u = &c->catch_up;
    if (!list_is_empty(&u->waiting))
        env_timer_set(c->env, &u->timer, MAX(env_mono(c->env), u->not_before));
}

static void round_end(struct cluster *c)
{
    struct catch_up *u = &c->catch_up;
    if (is_asking(u))
        u->incomplete++;
    else if (u->asks_all)
        u->heard_all_at = u->started;
    for (size_t i = 0; i < ARRAY_LEN(u->asks); i++) {
        session_cancel(u->asks[i].session);
        u->asks[i].session = NULL;
    }
    // Large states take longer, and are asked for less often; but a page may be waiting.
    dur_ns took = env_mono(c->env) - u->started;
    dur_ns spacing = MIN(mul_saturated(took, CATCH_UP_SHARE), c->options.peer_timeout / 4);
    u->not_before = add_saturated(u->started, MAX(CATCH_UP_SPACING, spacing));
    u->is_running = false;
    waiters_wake(&u->running);
    round_schedule(c);
}

static void on_answer(void *owner, const struct err *err)
{
    struct catch_up_ask *ask = owner;
    struct cluster *c = ask->cluster;
    ask->session = NULL;
    c->catch_up.waits_for = c->merges.added;
    if (err->code != ERR_NONE)
        log_debug(&c->log, "A member could not be asked what it knows", LOG_ERR(err));
    if (!is_asking(&c->catch_up))
        env_timer_after(c->env, &c->catch_up.timer, 0);
}

static void round_start(struct cluster *c)
{
    struct catch_up *u = &c->catch_up;
    if (list_is_empty(&u->waiting)) // they have gone
        return;
    const struct member *asked[CATCH_UP_MEMBERS_MAX];
    size_t count = members_to_ask(c, asked);
    for (struct list *node; (node = list_take_first(&u->waiting)) != NULL;)
        list_append(&u->running, node);
    u->is_running = true;
    u->started = env_mono(c->env);
    u->asks_all = has_slept(c);
    u->rounds++;
    for (size_t i = 0; i < count; i++) {
        u->asks[i] = (struct catch_up_ask){.cluster = c};
        u->asks[i].session = swim_pushpull(c->swim, &asked[i]->addr, false, on_answer, &u->asks[i]);
    }
    env_timer_after(c->env, &u->timer, count ? CLUSTER_CATCH_UP_MAX : 0);
}

static void on_timer(void *owner)
{
    struct cluster *c = owner;
    struct catch_up *u = &c->catch_up;
    bool is_late = env_mono(c->env) - u->started >= CLUSTER_CATCH_UP_MAX;
    if (!u->is_running)
        round_start(c);
    else if (is_late || c->merges.done >= u->waits_for)
        round_end(c);
    else
        env_timer_after(c->env, &u->timer, CATCH_UP_POLL); // an answer is being merged
}

bool cluster_is_caught_up(struct cluster *c, struct waiter *w)
{
    const struct member *asked[CATCH_UP_MEMBERS_MAX];
    if (c->swim->is_leaving || members_to_ask(c, asked) == 0)
        return true;
    bool is_first = list_is_empty(&c->catch_up.waiting);
    list_append(&c->catch_up.waiting, &w->node);
    if (is_first && !c->catch_up.is_running)
        round_schedule(c);
    return false;
}

mono_ns cluster_woke_at(struct cluster *c)
{
    return swim_woke_at(c->swim);
}

dur_ns cluster_hesitation(const struct cluster *c)
{
    bool is_alone = members_live_count(&c->swim->members) < 2;
    return is_alone ? 0 : DUR_SECONDS((int64_t)c->swim->awareness);
}

void catch_up_init(struct cluster *c)
{
    list_init(&c->catch_up.waiting);
    list_init(&c->catch_up.running);
    timer_init(&c->catch_up.timer, on_timer, c);
}

void catch_up_done(struct cluster *c)
{
    struct catch_up *u = &c->catch_up;
    env_timer_cancel(c->env, &u->timer);
    for (size_t i = 0; i < ARRAY_LEN(u->asks); i++)
        session_cancel(u->asks[i].session);
    while (list_take_first(&u->running) || list_take_first(&u->waiting))
        ;
}
