// SPDX-License-Identifier: Apache-2.0
// A fallback waits while a destination of the first receiver is owed "firing". The requests to that
// destination show when this begins and ends.
#include "tests/sim/alertmanager/due.h"
#include "tests/sim/alertmanager/excuse.h"
#include "tests/sim/alertmanager/waits.h"

#define FLUSH_TO_REQUEST DUR_SECONDS(1)

// Whether nothing but its position keeps a peer from making an attempt when it flushes.
static bool is_punctual(const struct truth *t)
{
    history_each_fault (f, t->history) {
        if (f->kind != FAULT_REJECTING || f->response == GOT_429)
            return false;
    }
    return t->plan->version_count == 1 && !plan_is_slow(t->plan);
}

// ---- possibly ----------------------------------------------------------------------------------

// When the peer surely knows that accepted[index] has left the destination owed nothing.
static struct period settled_by(const struct waiter *w, const struct inbox *first, size_t index)
{
    const struct truth *t = first->truth;
    const struct truth_alert *a = &t->alerts[w->alert];
    const struct notification *n = first->accepted[index];
    const struct mention *m = &n->alerts[w->alert];
    const struct period *routed = periods_find(&first->alerts[w->alert]->routed.surely, n->at);
    mono_ns rejoined = excuse_partitioned_until(first, n);
    if (m->status == NOT_LISTED || !routed || (!rejoined && excuse_is_log_in_doubt(first, n)))
        return (struct period){0};
    struct period p = {n->answered_at + t->spread.delay + TRANSIT_TIME, routed->until};
    if (n->peer != w->peer)
        p.from = MAX(p.from, rejoined);
    if (m->episode + 1 < a->episode_count)
        p.until = MIN(p.until, a->episodes[m->episode + 1].possibly.from);
    for (size_t v = 1; v < t->plan->version_count; v++) { // a new name is owed what still fires
        if (inbox_is_renamed_by(first, v) &&
            period_overlaps(t->rollouts[v],
                            (struct period){n->at, a->episodes[m->episode].possibly.until}))
            p.until = MIN(p.until, t->rollouts[v].from);
    }
    if (truth_may_fire_again(t, w->alert, m->episode, (struct period){n->at, p.until}) ||
        (m->status == AS_RESOLVED && n->at < a->episodes[m->episode].surely.until))
        return (struct period){0};
    for (size_t i = index + 1; i < first->accepted_count && m->status == AS_FIRING; i++) {
        if (first->accepted[i]->alerts[w->alert].status != AS_FIRING) // it may be new again
            p.until = MIN(p.until, first->accepted[i]->at);
    }
    return p;
}

// While attempts fail, a new alert is owed before the next one lists it.
static mono_ns first_attempt(const struct waiter *w, const struct inbox *first, struct period p)
{
    dur_ns delay = FLUSH_TO_REQUEST + first->truth->plan->response_time_max;
    mono_ns at = FOREVER;
    for (size_t i = 0; i < first->request_count; i++) {
        const struct notification *n = first->requests[i];
        if (n->response != GOT_200 && n->at >= p.from - BACKOFF_MAX)
            at = MIN(at, n->at);
        if (n->at >= p.from && n->alerts[w->alert].status == AS_FIRING)
            return MAX(p.from, MIN(at, n->at) - delay);
    }
    return MAX(p.from, at - delay);
}

static void add_possibly(const struct waiter *w, const struct inbox *first)
{
    const struct truth_alert *a = &first->truth->alerts[w->alert];
    struct periods owed = {0}, over = {0};
    periods_add(&owed, (struct period){a->episodes[0].possibly.from, FOREVER});
    for (size_t i = 0; i < first->accepted_count; i++)
        periods_remove(&owed, settled_by(w, first, i));
    for (size_t i = 0; i < owed.count; i++) {
        struct period span = owed.items[i];
        if (is_punctual(first->truth))
            span.from = first_attempt(w, first, span);
        waits_serve_most(w, span, 0, &over);
    }
    for (size_t e = 0; e < a->episode_count; e++)
        periods_add_all(&w->in->alerts[w->alert]->waited[e][w->peer].possibly, &over);
}

// ---- surely ------------------------------------------------------------------------------------

// A backlog has the number of the latest episode, also if no flush has seen that one.
static size_t episode_owed(const struct waiter *w, const struct inbox *first,
                           const struct notification *n)
{
    size_t episode = n->alerts[w->alert].episode;
    if (period_has(first->truth->alerts[w->alert].episodes[episode].surely, n->at))
        return episode;
    size_t oldest = 0;
    for (size_t i = 0; i < first->accepted_count && first->accepted[i]->at < n->at; i++) {
        const struct mention *m = &first->accepted[i]->alerts[w->alert];
        if (m->status == AS_FIRING)
            oldest = m->episode + 1;
    }
    return MIN(episode, oldest);
}

// When nothing cancels the notification, or makes the peer forget its wait.
static struct periods uncancelled(const struct waiter *w, const struct inbox *first)
{
    const struct truth_alert *a = &first->truth->alerts[w->alert];
    struct periods set = first->alerts[w->alert]->routed.surely;
    periods_remove_all(&set, &a->silenced.possibly);
    periods_remove_all(&set, &w->lost);
    return first->route->is_escalation ? truth_unacknowledged(a, 0, set) : set;
}

static void add_surely(const struct waiter *w, const struct inbox *first)
{
    const struct plan *p = first->truth->plan;
    struct periods owed = uncancelled(w, first);
    struct waiter longest = *w;
    longest.length += plan_peer_wait(p);
    if (p->peer_count > 1 && !is_punctual(first->truth)) // a former name, and failed probes
        longest.length += p->peer_timeout + p->peer_timeout / 2;
    for (size_t i = 0; i < first->request_count; i++) {
        const struct notification *n = first->requests[i];
        const struct period *within = periods_find(&owed, inbox_composed_within(first, n).from);
        if (n->peer != w->peer || n->alerts[w->alert].status != AS_FIRING || !within)
            continue;
        size_t episode = episode_owed(w, first, n);
        mono_ns arrived = inbox_firing_arrived(first, w->alert, episode);
        waits_serve_least(&longest, (struct period){n->at, MIN(arrived, within->until)}, 0,
                          &w->in->alerts[w->alert]->waited[episode][w->peer].surely);
    }
}

void waits_add_fallback(const struct waiter *w)
{
    for (const struct inbox *first = w->in->all; first; first = first->next) {
        if (first->is_fallback || first->route_index != w->in->route_index ||
            !str_eq(first->group_labels, w->in->group_labels) || !inbox_may_have(first, w->alert))
            continue;
        add_possibly(w, first);
        add_surely(w, first);
    }
}
