// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/disagreement.h"

// An observed "firing" that a peer may get after a resolution that it contradicts makes the episode
// fire again, and delays its next resolution by up to twice the spacing of such reports.
static void find_contest(const struct spread *s, size_t alert, size_t episode,
                         struct disagreement *d)
{
    const struct plan *p = s->plan;
    const struct plan_episode *e = &p->alerts[alert].episodes[episode];
    bool is_contested = false;
    mono_ns begun_by = 0, until = 0, next_due = 0;
    mono_ns reported = FOREVER; // as firing, before this post
    history_each_post (post, s->history) {
        const struct report *r = &post->alerts[alert];
        if (r->status == REMEMBERED_FIRING && r->episode == episode) // it moves only the endsAt
            until = MAX(until, MIN(next_due, r->ends_at));
        if (r->status != SEEN_FIRING)
            continue;
        dur_ns gap = MAX(post->at - reported, p->resend_interval);
        reported = post->at;
        if (r->episode != episode)
            continue;
        mono_ns read_at = spread_last_read_at(s, post);
        if (read_at > e->firing.until - TRANSIT_TIME &&
            begun_by < e->firing.until + s->delay + TRANSIT_TIME)
            begun_by = read_at + s->delay;
        is_contested |=
            begun_by > 0 || (r->has_former_start && post->at < e->firing.from + TRANSIT_TIME);
        next_due = read_at + 2 * (gap + read_at - post->at);
        if (r->has_former_start && plan_has(p, WITH_REUSED_START))
            next_due =
                FOREVER; // the spacing that a peer observes includes the gap between episodes
        if (read_at > post->at && plan_has(p, WITH_SINGLE_RESOLUTION))
            next_due = FOREVER; // a paused peer may read it after the only resolution
        until = MAX(until, MIN(next_due, r->ends_at));
    }
    if (is_contested && !e->expires) {
        d->contested_by = begun_by;
        d->held_until = until + s->delay;
    }
}

// A replica that missed a gap keeps the former startsAt. If it is the only one to see the episode,
// the other's resolution of the former episode fits this one too, once that evaluates again.
static mono_ns surely_until(const struct spread *s, size_t alert, size_t episode)
{
    mono_ns until = s->plan->alerts[alert].episodes[episode].firing.until;
    bool has_former_start = false;
    history_each_post (post, s->history) {
        const struct report *r = &post->alerts[alert];
        if (report_is_firing(r) && r->episode == episode)
            has_former_start = r->has_former_start;
        if (r->status == SEEN_RESOLVED && has_former_start)
            return MIN(until, post->at);
    }
    return until;
}

// From the first observed "firing" after the resolution until the next one would be due.
static struct period surely_contested(const struct spread *s, size_t alert, size_t episode)
{
    struct period contested = {FOREVER, 0};
    mono_ns resolved = s->plan->alerts[alert].episodes[episode].firing.until;
    history_each_post (post, s->history) {
        const struct report *r = &post->alerts[alert];
        if (r->status == SEEN_FIRING && r->episode == episode && post->at > resolved + TRANSIT_TIME)
            contested = (struct period){MIN(contested.from, post->at + s->delay),
                                        post->at + s->plan->resend_interval - TRANSIT_TIME};
    }
    return contested;
}

// A replica that was blind posts an alert with the number of the episode that it saw last.
static void find_former_numbers(const struct spread *s, size_t alert, size_t episode,
                                struct disagreement *d)
{
    d->resolved_as_former_at = FOREVER;
    history_each_post (post, s->history) {
        const struct report *r = &post->alerts[alert];
        if (r->status == REMEMBERED_FIRING && r->episode == episode)
            d->remembered_until = r->ends_at;
        if (r->status == SEEN_RESOLVED && post->at >= d->surely_until &&
            (r->has_former_start || r->episode < episode))
            d->resolved_as_former_at = MIN(d->resolved_as_former_at, post->at);
    }
}

struct disagreement disagreement_find(const struct spread *s, size_t alert, size_t episode)
{
    struct disagreement d = {.surely_until = surely_until(s, alert, episode),
                             .contested = surely_contested(s, alert, episode)};
    find_contest(s, alert, episode, &d);
    find_former_numbers(s, alert, episode, &d);
    return d;
}
