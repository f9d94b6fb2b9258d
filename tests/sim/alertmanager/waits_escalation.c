// SPDX-License-Identifier: Apache-2.0
// An escalation waits while the alert fires unmuted. The wait begins again when an acknowledgement
// runs out, and with each episode unless the alert returns in time.
#include "tests/sim/alertmanager/waits.h"

#define NOTICE_TIME DUR_SECONDS(1) // a peer may overlook an episode or a gap that is shorter

struct progress { // of a wait, at the start or the end of an episode
    dur_ns least, most;
    bool is_flapping, may_be_flapping;
};

static const struct truth_alert *truth_of(const struct waiter *w)
{
    return &w->in->truth->alerts[w->alert];
}

// When the peer may begin the wait again within an episode.
static struct periods restarts(const struct waiter *w, const struct truth_episode *e)
{
    const struct truth_alert *a = truth_of(w);
    struct periods all = w->lost;
    periods_add_all(&all, &a->may_run_out);
    periods_add_all(&all, &a->may_expire[w->peer]);
    if (e->last_start > e->surely.until && e->contested.from < e->contested.until)
        periods_add(&all, (struct period){e->surely.until, e->contested.from});
    return all;
}

static void serve_least(const struct waiter *w, const struct truth_episode *e, struct progress *p,
                        struct periods *over)
{
    struct periods spans = {0}, doubts = restarts(w, e);
    periods_add(&spans, e->surely);
    periods_add(&spans, e->contested);
    periods_remove_all(&spans, &doubts);
    for (size_t i = 0; i < spans.count; i++) {
        dur_ns before = spans.items[i].from == e->surely.from ? p->least : 0;
        p->least = waits_serve_least(w, spans.items[i], before, over);
    }
    if (!periods_overlap(&doubts, e->possibly) && e->last_start <= e->surely.until)
        return;
    p->is_flapping = false;
    p->may_be_flapping = true;
    if (periods_overlap(&doubts, (struct period){e->surely.until - 1, e->possibly.until}) ||
        e->last_start > e->surely.until)
        p->least = 0;
}

static void serve_most(const struct waiter *w, const struct truth_episode *e, struct progress *p,
                       struct periods *over)
{
    struct period span = e->possibly;
    const struct periods *runs_out = &e->runs_out[w->peer];
    for (size_t i = 0; i < runs_out->count; i++) {
        struct period moment = runs_out->items[i];
        if (periods_overlap(&w->lost, (struct period){moment.from, span.until}))
            continue;
        waits_serve_most(w, (struct period){span.from, moment.until}, p->most, over);
        span.from = moment.from;
        p->most = 0;
    }
    p->most = waits_serve_most(w, span, p->most, over);
}

static bool ends_acknowledged(const struct waiter *w, const struct truth_episode *e)
{
    return periods_find(&e->acknowledged[w->peer], e->surely.until - 1) &&
           e->is_acknowledged_to_end && e->last_start <= e->surely.until &&
           w->in->truth->plan->clock_error == 0;
}

// Returns what the episode after `e` keeps of the progress `p`.
static struct progress keep(const struct waiter *w, const struct truth_episode *e,
                            struct progress p)
{
    const struct truth *t = w->in->truth;
    struct period gap = {e->surely.until, e[1].surely.from};
    dur_ns doubt = 2 * t->plan->clock_error + TRANSIT_TIME;
    dur_ns shortest = e[1].possibly.from - e->possibly.until - doubt;
    dur_ns longest = gap.until - gap.from + doubt;
    bool may_miss_gap = periods_overlap(&w->blind, gap) || e[1].possibly.from < e->possibly.until;
    p.may_be_flapping |= t->plan->clock_error > 0; // a clock that jumps moves the episode's start
    bool may_be_in_time = p.least < w->length && !ends_acknowledged(w, e) &&
                          shortest < w->length - (p.may_be_flapping ? 0 : p.least);
    bool is_in_time = p.most < w->length &&
                      !periods_overlap(&e->may_be_acknowledged,
                                       (struct period){gap.from - NOTICE_TIME, FOREVER}) &&
                      longest < w->length - (p.is_flapping ? 0 : p.most) &&
                      e->surely.until - e->surely.from > NOTICE_TIME && !may_miss_gap &&
                      !periods_overlap(&w->lost, gap) && e->possibly.until <= gap.until;
    struct progress kept = {is_in_time ? p.least : 0, 0, is_in_time, false};
    if (may_miss_gap || may_be_in_time) {
        bool may_count_gap = may_miss_gap || shortest < MAX(w->check_interval, NOTICE_TIME);
        kept.most = p.most + (may_count_gap ? longest : 0);
        kept.may_be_flapping = true;
    }
    return kept;
}

void waits_add_escalation(const struct waiter *w)
{
    const struct truth_alert *a = truth_of(w);
    struct progress p = {0};
    for (size_t i = 0; i < a->episode_count; i++) {
        struct bounds *waited = &w->in->alerts[w->alert]->waited[i][w->peer];
        if (i > 0)
            p = keep(w, &a->episodes[i - 1], p);
        serve_most(w, &a->episodes[i], &p, &waited->possibly);
        serve_least(w, &a->episodes[i], &p, &waited->surely);
    }
}
