// SPDX-License-Identifier: Apache-2.0
// What did not fit into the full states of other members.
//
// A member like us says when it has more records than it could send. It is then asked, in rounds:
// first for a summary of all it has, which is compared with ours, then for the records of those
// buckets in which we lack something. Some megabytes at a time, and the next when they are merged.
// Members are asked one after the other: what the first has told need not be told by the second.
#include "base/core/alloc.h"
#include "gossip/cluster_internal.h"

#define ROUND_SPACING DUR_MINUTES(1)  // between two rounds with one member, at least
#define ROUND_SHARE   10              // they take at most this part of the time
#define ROUND_RETRY   DUR_SECONDS(10) // after one that failed

static struct member *next_member(const struct cluster *c)
{
    for (size_t i = 0; i < c->swim->members.count; i++) {
        struct member *m = c->swim->members.items[i];
        if (m->has_rest && member_is_live(m) && m->rest_not_before <= env_mono(c->env))
            return m;
    }
    return NULL;
}

static void round_clear(struct anti_entropy *r)
{
    session_cancel(r->asking);
    list_remove(&r->own.waiter.node);
    buf_done(&r->own.bytes);
    mem_free(r->ours);
    mem_free(r->theirs);
    r->asking = NULL;
    r->ours = r->theirs = NULL;
    r->from = NULL;
    r->next_bucket = 0;
}

static void round_end(struct cluster *c, bool is_good)
{
    struct anti_entropy *r = &c->anti_entropy;
    struct member *m = r->from;
    mono_ns now = env_mono(c->env);
    dur_ns pause = MAX(ROUND_SPACING, mul_saturated(now - r->began, ROUND_SHARE));
    m->has_rest = !is_good;
    m->is_rest_known |= is_good;
    m->rest_not_before = add_saturated(now, is_good ? pause : ROUND_RETRY);
    round_clear(r);
    if (!is_good)
        env_timer_after(c->env, &r->retry_timer, ROUND_RETRY);
    anti_entropy_continue(c);
}

// Without a summary the question was not understood: somebody else lives there now.
static void on_answer(void *owner, const struct err *err)
{
    struct cluster *c = owner;
    c->anti_entropy.asking = NULL;
    c->anti_entropy.waits_for = c->merges.added;
    if (err->code != ERR_NONE)
        log_debug(&c->log, "A member could not be asked for the rest of its state", LOG_ERR(err));
    if (err->code != ERR_NONE || !c->anti_entropy.theirs)
        round_end(c, err->code == ERR_NONE);
    else
        anti_entropy_continue(c);
}

static void ask(struct cluster *c, const struct full_state_extras *question)
{
    struct anti_entropy *r = &c->anti_entropy;
    defer(buf_done) struct buf state = {0};
    full_state_put_extras(&state, question);
    c->stats.rest_questions++;
    r->asking = swim_ask(c->swim, &r->from->addr, &state, on_answer, c);
}

static void ask_for_records(struct cluster *c)
{
    struct anti_entropy *r = &c->anti_entropy;
    struct buckets lacking;
    size_t answer_bytes = c->options.state_bytes_max / 2; // buckets differ
    if (summary_lacks(r->ours, r->theirs, answer_bytes, &r->next_bucket, &lacking))
        ask(c, &(struct full_state_extras){
                   .wants_buckets = str_from(lacking.bits, sizeof(lacking.bits)),
               });
    else
        round_end(c, true);
}

static struct summary *summary_of(str encoded)
{
    struct summary *s = mem_new(struct summary);
    if (summary_read(encoded, s))
        return s;
    mem_free(s);
    return NULL;
}

static void on_own_summary(void *owner)
{
    struct cluster *c = owner;
    struct full_state_extras extras;
    full_state_extras(buf_str(&c->anti_entropy.own.bytes), &extras);
    c->anti_entropy.ours = summary_of(extras.summary);
    buf_done(&c->anti_entropy.own.bytes);
    ask_for_records(c);
}

void anti_entropy_continue(struct cluster *c)
{
    struct anti_entropy *r = &c->anti_entropy;
    bool is_waiting = r->asking || list_is_linked(&r->own.waiter.node);
    if (is_waiting || c->merges.done < r->waits_for || c->is_leaving)
        return;
    if (!r->from) {
        r->from = next_member(c);
        r->began = env_mono(c->env);
    }
    if (!r->from)
        return;
    if (!r->theirs)
        ask(c, &(struct full_state_extras){.wants_summary = true});
    else if (r->ours)
        ask_for_records(c);
    else if (state_writer_add(c, &r->own))
        on_own_summary(c);
}

void anti_entropy_take_extras(struct cluster *c, str full_state)
{
    struct full_state_extras extras;
    full_state_extras(full_state, &extras);
    struct member *m =
        extras.rest_at.n > 0 ? members_find(&c->swim->members, extras.rest_at) : NULL;
    if (m && m != c->swim->self)
        m->has_rest = true;
    if (extras.summary.n > 0 && c->anti_entropy.asking && !c->anti_entropy.theirs)
        c->anti_entropy.theirs = summary_of(extras.summary);
}

void anti_entropy_forget(struct cluster *c, struct member *m)
{
    m->has_rest = m->is_rest_known = false;
    m->rest_not_before = 0;
    if (c->anti_entropy.from == m)
        round_clear(&c->anti_entropy);
}

bool anti_entropy_is_awaited(const struct cluster *c)
{
    for (size_t i = 0; i < c->swim->members.count; i++) {
        const struct member *m = c->swim->members.items[i];
        if (m->has_rest && !m->is_rest_known && member_is_live(m))
            return true;
    }
    return false;
}

static void on_retry(void *owner)
{
    anti_entropy_continue(owner);
}

void anti_entropy_init(struct cluster *c)
{
    struct anti_entropy *r = &c->anti_entropy;
    r->own.wants = WANTS_SUMMARY;
    r->own.waiter = (struct waiter){.on_done = on_own_summary, .owner = c};
    timer_init(&r->retry_timer, on_retry, c);
}

void anti_entropy_done(struct cluster *c)
{
    env_timer_cancel(c->env, &c->anti_entropy.retry_timer);
    round_clear(&c->anti_entropy);
}
