// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/waits.h"

#define SAVE_TIME DUR_SECONDS(2) // a peer that is killed may not have stored a change this recent

// Waits follow the wall clock.
static dur_ns clock_jumps(const struct waiter *w, struct period span)
{
    const struct truth *t = w->in->truth;
    dur_ns sum = 0;
    history_each_fault (f, t->history) {
        if (f->kind == FAULT_CLOCK_JUMPS && mask_has(f->peers, w->peer) &&
            period_has(span, f->period.from))
            sum += 2 * t->plan->clock_error;
        if (fault_is_wrong_clock(f) && mask_has(f->peers, w->peer) &&
            period_has(span, f->period.from))
            sum += t->plan->clock_error;
    }
    return sum > 0 && allows(t, ALLOW_WAIT_FOLLOWS_CLOCK) ? sum : 0;
}

static dur_ns serve(dur_ns length, const struct periods *counted, mono_ns until, dur_ns served,
                    struct periods *over)
{
    for (size_t i = 0; i < counted->count; i++) {
        struct period p = counted->items[i];
        mono_ns end = p.from + MAX(length - served, 0);
        if (end < p.until)
            periods_add(over, (struct period){end, until});
        served += p.until - p.from;
    }
    return served;
}

dur_ns waits_serve_most(const struct waiter *w, struct period span, dur_ns served,
                        struct periods *over)
{
    struct periods counted = {0};
    struct periods muted = periods_within(&w->in->alerts[w->alert]->muted.surely, span);
    periods_add(&counted, span);
    if (periods_intersect(&muted, &w->blind).count > 0 &&
        allows(w->in->truth, ALLOW_MUTED_TIME_COUNTS))
        periods_remove_all(&muted, &w->blind);
    for (size_t i = 0; i < w->lost.count; i++) { // the peer then counts from the episode's start
        if (period_overlaps(w->lost.items[i], span))
            periods_remove(&muted, (struct period){0, w->lost.items[i].until});
    }
    for (size_t i = 0; i < muted.count; i++) {
        struct period p = period_widen(muted.items[i], -TRANSIT_TIME);
        if (p.until - p.from > w->check_interval + w->in->truth->spread.delay)
            periods_remove(&counted, p);
    }
    return serve(w->length, &counted, span.until, served + clock_jumps(w, span) + TRANSIT_TIME,
                 over);
}

// A wait that runs also counts downtime, but only a peer that runs can begin or resume one.
dur_ns waits_serve_least(const struct waiter *w, struct period span, dur_ns served,
                         struct periods *over)
{
    struct periods unmuted = periods_within(&w->in->alerts[w->alert]->notifiable.surely, span);
    struct periods counted = {0};
    for (size_t i = 0; i < unmuted.count; i++) {
        struct period p = unmuted.items[i];
        p.from += w->check_interval;
        for (size_t b = 0; b < w->blind.count; b++) {
            struct period blind = w->blind.items[b];
            if (period_overlaps(blind, (struct period){p.from - w->check_interval, p.from + 1}))
                p.from = blind.until + w->check_interval;
            if (blind.until + w->check_interval > p.until) // a muting may be dated back
                p.until = MIN(p.until, MAX(blind.from, p.from));
        }
        p.until -= w->check_interval;
        if (p.until < p.from && i > 0)
            served -= w->check_interval;
        periods_add(&counted, p);
    }
    // An escalation may be held for the alerts that arrived just after this one.
    bool may_gather = !w->in->is_fallback && allows(w->in->truth, ALLOW_GATHERED_ESCALATION);
    dur_ns held = may_gather ? CLAMP(w->length / 30, DUR_SECONDS(1), DUR_SECONDS(30)) : 0;
    return serve(w->length + held, &counted, span.until, served - clock_jumps(w, span), over);
}

static bool changes_key_or_receiver(const struct inbox *in, size_t version)
{
    const struct plan_version *v = &in->truth->plan->versions[version];
    return !str_eq(in->group_keys[version - 1], in->group_keys[version]) ||
           v[-1].setup.routes[in->route_index].receiver !=
               v->setup.routes[in->route_index].receiver;
}

static void add_disturbances(struct waiter *w)
{
    const struct truth *t = w->in->truth;
    const struct periods *routed = &w->in->alerts[w->alert]->routed.surely;
    w->blind = t->uninformed[w->peer];
    history_each_fault (f, t->history) {
        struct period felt = {f->period.from - SAVE_TIME, f->period.until + CATCH_UP_TIME};
        if (mask_has(f->peers, w->peer) && fault_is_interruption(f))
            periods_add(&w->blind, felt);
        if (mask_has(f->peers, w->peer) && f->disk != SAME_DISK &&
            allows(t, ALLOW_WAIT_LOST_WITH_DISK))
            periods_add(&w->lost, felt);
        if (mask_has(f->peers, w->peer) &&
            f->disk == OLD_DISK) // it has missed all since the backup
            periods_add(&w->blind, (struct period){t->plan->busy.from, felt.until});
    }
    for (size_t v = 1; v < t->plan->version_count; v++) {
        if ((changes_key_or_receiver(w->in, v) || !periods_cover(routed, t->rollouts[v])) &&
            allows(t, ALLOW_WAIT_LOST_IN_EDIT))
            periods_add(&w->lost, t->rollouts[v]);
    }
}

static void add_alert(struct inbox *in, size_t alert, struct arena *mem)
{
    const struct truth *t = in->truth;
    struct inbox_alert *a = in->alerts[alert];
    dur_ns length = in->is_fallback ? in->route->fallback_after : in->route->group_wait;
    for (size_t e = 0; e < t->alerts[alert].episode_count; e++)
        a->waited[e] = arena_array(mem, struct bounds, t->plan->peer_count);
    for (size_t peer = 0; peer < t->plan->peer_count; peer++) {
        struct waiter w = {.in = in,
                           .alert = alert,
                           .peer = peer,
                           .length = length,
                           .check_interval = waits_check_interval(length)};
        add_disturbances(&w);
        (in->is_fallback ? waits_add_fallback : waits_add_escalation)(&w);
    }
}

void waits_build(struct inbox *inboxes, struct arena *mem)
{
    for (struct inbox *in = inboxes; in; in = in->next) {
        for (size_t a = 0; a < in->truth->plan->alert_count && inbox_has_wait(in); a++) {
            if (inbox_may_have(in, a))
                add_alert(in, a, mem);
        }
    }
}
