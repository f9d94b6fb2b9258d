// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/truth.h"

#define GOSSIP_TIME DUR_SECONDS(1)

void bounds_add(struct bounds *b, struct period p, dur_ns margin)
{
    periods_add(&b->surely, period_widen(p, -margin));
    periods_add(&b->possibly, period_widen(p, margin));
}

static void find_uninformed(struct truth *t, size_t peer)
{
    history_each_fault (f, t->history) {
        if (fault_is_interruption(f) && mask_has(f->peers, peer))
            periods_add(
                &t->uninformed[peer],
                period_widen((struct period){f->period.from, f->informed_at}, TRANSIT_TIME));
    }
}

// When every peer has a change that was first posted at this moment.
static mono_ns known_everywhere(const struct truth *t, mono_ns posted)
{
    mono_ns known = posted + TRANSIT_TIME;
    for (size_t peer = 0; peer < t->plan->peer_count; peer++) {
        const struct period *gap = periods_find(&t->uninformed[peer], posted);
        if (gap)
            known = MAX(known, gap->until);
    }
    return known;
}

static mono_ns first_notified_resolved(const struct truth *t, size_t alert, size_t episode)
{
    for (const struct notification *n = t->history->first; n; n = n->next) {
        if (n->alerts[alert].status == AS_RESOLVED && n->alerts[alert].episode == episode)
            return n->answered_at + TRANSIT_TIME;
    }
    return FOREVER;
}

// A peer also gets no resolution if it was down until a later episode had expired.
static bool misses_resolution(const struct plan_alert *a, size_t episode,
                              const struct fault *restart)
{
    const struct plan_episode *e = &a->episodes[episode];
    if (e->expires || e->firing.until + TRANSIT_TIME < restart->period.from)
        return e->expires;
    const struct plan_episode *last =
        &a->episodes[plan_episodes_started(a, restart->period.until) - 1];
    return last->expires && last->firing.until <= restart->informed_at;
}

// A peer that restarts before a flush has seen an alert expire keeps it for one more lifetime, so
// that senders can confirm it. Returns the last such restart, or -FOREVER.
static mono_ns last_restored(const struct truth *t, size_t alert, size_t episode)
{
    const struct plan_episode *e = &t->plan->alerts[alert].episodes[episode];
    mono_ns restored = -FOREVER;
    history_each_fault (f, t->history) {
        if (!fault_is_restart(f) || f->period.until < e->firing.from ||
            !misses_resolution(&t->plan->alerts[alert], episode, f))
            continue;
        mono_ns expiry = MAX(e->firing.until, restored + t->plan->lifetime);
        mono_ns flushed =
            expiry + plan_flush_wait_max(t->plan) + t->plan->response_time_max + t->margin;
        if (f->period.from < MIN(flushed, first_notified_resolved(t, alert, episode)))
            restored = f->period.until + TRANSIT_TIME;
    }
    return restored;
}

static void add_episode(struct truth *t, size_t alert, size_t episode)
{
    const struct plan *p = t->plan;
    struct period firing = p->alerts[alert].episodes[episode].firing;
    mono_ns known = known_everywhere(t, firing.until), restored = last_restored(t, alert, episode);
    struct truth_episode *e = &t->alerts[alert].episodes[t->alerts[alert].episode_count++];
    e->surely = (struct period){firing.from + TRANSIT_TIME, firing.until};
    e->possibly = (struct period){firing.from, MAX(known, restored + p->lifetime)};

    // A restored alert past its endsAt inhibits for a third of its lifetime.
    struct period inhibiting = {firing.from, MAX(known, restored + p->lifetime / 3)};
    for (size_t target = 0; target < p->alert_count; target++) {
        if (!setup_inhibits(&p->versions[0].setup, &p->alerts[alert].labels,
                            &p->alerts[target].labels))
            continue;
        periods_add(&t->alerts[target].inhibited.surely, e->surely);
        periods_add(&t->alerts[target].inhibited.possibly, inhibiting);
    }
}

// A peer that is paused or shutting down loads a version when it runs again.
static struct period find_rollout(const struct truth *t, size_t version)
{
    struct period rollout = t->plan->versions[version].rollout;
    history_each_fault (f, t->history) {
        if (fault_is_interruption(f) && period_overlaps(f->period, rollout))
            rollout.until = MAX(rollout.until, f->period.until);
    }
    return period_widen(rollout, TRANSIT_TIME);
}

void truth_init(struct truth *t, const struct plan *plan, const struct history *history)
{
    *t = (struct truth){
        .plan = plan, .history = history, .margin = GOSSIP_TIME + plan->kind->clock_error_max};
    for (size_t peer = 0; peer < plan->peer_count; peer++)
        find_uninformed(t, peer);
    for (size_t v = 1; v < plan->version_count; v++)
        t->rollouts[v] = find_rollout(t, v);
    t->rollouts[plan->version_count] = (struct period){FOREVER, FOREVER};
    for (size_t a = 0; a < plan->alert_count; a++) {
        for (size_t e = 0; e < plan->alerts[a].episode_count; e++)
            add_episode(t, a, e);
        for (size_t s = 0; s < plan->silence_count; s++) {
            if (setup_matches(&plan->silences[s].matcher, &plan->alerts[a].labels))
                bounds_add(&t->alerts[a].silenced, plan->silences[s].active, t->margin);
        }
    }
}

struct bounds truth_versions_loaded(const struct truth *t, unsigned versions)
{
    struct bounds loaded = {0};
    periods_add(&loaded.surely, (struct period){0, FOREVER});
    for (size_t v = 0; v < t->plan->version_count; v++) {
        struct period anywhere = {t->rollouts[v].from, t->rollouts[v + 1].until};
        if (mask_has(versions, v))
            periods_add(&loaded.possibly, anywhere);
        else
            periods_remove(&loaded.surely, anywhere);
    }
    return loaded;
}
