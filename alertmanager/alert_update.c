// SPDX-License-Identifier: Apache-2.0
// What a sender's post makes of the known state.
#include "alertmanager/alert_update.h"

#define SAME_POST_WITHIN DUR_MS(500)    // one post reaches several peers, and each tells the others
#define OVERTAKEN_BY_MAX DUR_SECONDS(5) // between the posts of one evaluation, by two replicas

static void advance(struct alert_history *h, time_ns at_least)
{
    h->version = MAX(at_least, add_saturated(h->version, 1));
}

static void keep_known(struct alert_update *u)
{
    alert_unref(u->next);
    u->next = alert_copy(u->known);
}

static bool is_of_resolved_episode(const struct alert_history *h, const struct alert *a)
{
    return a->starts_at.t < h->resolved_at;
}

static bool is_contested(const struct alert_update *u)
{
    const struct alert_history *h = &u->history;
    return (h->phase == PHASE_CONTESTED || h->phase == PHASE_ENDING) &&
           sub_saturated(u->now, h->resolution_seen_at) <= CONTEST_SPACING_MAX;
}

static void merge_with_known(struct alert_update *u)
{
    if (u->known && alert_continues(u->known, u->next))
        alert_merge(u->known, u->next, u->now);
}

void alert_update_recall_resolution(struct alert_update *u)
{
    struct alert *a = u->next;
    a->updated_at = u->now;
    a->ends_at.t = MIN(u->history.resolved_at, u->now);
    a->is_timeout = a->has_expired = false;
    alert_set_changed_at(a, u->history.resolution_seen_at);
}

// ---- firing reports ----------------------------------------------------------------------------

// A sender posts to each peer on a connection of its own. One peer's resolution may therefore be
// here before the firing reports that preceded it.
static bool is_late_post(const struct alert_update *u)
{
    const struct alert_history *h = &u->history;
    return u->now < h->late_posts_until &&
           u->next->ends_at.t <= add_saturated(h->promised_until, SAME_POST_WITHIN);
}

// A sender that disagrees has gone on evaluating: it renews its endsAt before that has passed. Any
// other firing report is a new outage from a sender that reuses startsAt.
static bool is_from_disagreeing_sender(const struct alert_update *u)
{
    const struct alert_history *h = &u->history;
    bool has_fixed_end = u->next->ends_at.t == h->promised_until && h->spacing > OVERTAKEN_BY_MAX;
    return h->spacing <= CONTEST_SPACING_MAX && !has_fixed_end && u->now <= h->promised_until;
}

// The resolution stays in the store, and so on the disk, while the sender keeps resending.
static enum post_effect refuse_remembered(struct alert_update *u)
{
    u->history.remembered_until = MIN(u->next->ends_at.t, u->now + TOMBSTONE_KEPT_MIN);
    if (u->known)
        return POST_IGNORED;
    alert_update_recall_resolution(u);
    return POST_RESENT;
}

static enum post_effect start_episode(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    bool follows_resolution = u->known && is_of_resolved_episode(h, u->known);
    if (!follows_resolution)
        merge_with_known(u);
    if (h->phase != PHASE_FIRING || h->version != u->next->starts_at.t)
        advance(h, u->next->starts_at.t);
    h->phase = PHASE_FIRING;
    h->clock_shift = 0;
    h->remembered_until = TIME_UNSET;
    return POST_CHANGED;
}

static enum post_effect reopen_episode(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    bool is_resolution = // which looks like a firing report, because our clock is behind
        u->next->ends_at.t <= h->resolved_at && h->resolved_at < h->promised_until;
    if (u->next->is_remembered)
        return refuse_remembered(u);
    if (is_resolution || is_late_post(u))
        return POST_IGNORED;
    merge_with_known(u);
    advance(h, u->next->starts_at.t);
    h->spacing = sub_saturated(u->next->updated_at, h->firing_seen_at);
    h->is_spacing_measured = false;
    h->firing_seen_at = u->next->updated_at;
    h->phase = is_from_disagreeing_sender(u) ? PHASE_CONTESTED : PHASE_FIRING;
    h->clock_shift = 0;
    h->remembered_until = TIME_UNSET;
    return POST_CHANGED;
}

// The spacing follows a longer gap at once and a shorter one slowly: two senders may report just
// after each other. True: the history has changed.
static bool continue_contest(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    dur_ns gap = sub_saturated(u->next->updated_at, h->firing_seen_at);
    if (!is_contested(u)) {
        h->phase = PHASE_FIRING;
        return true;
    }
    if (u->next->is_remembered || (gap < SAME_POST_WITHIN && h->phase == PHASE_CONTESTED))
        return false;
    if (gap >= SAME_POST_WITHIN) {
        gap = MIN(gap, CONTEST_SPACING_MAX);
        h->spacing = h->is_spacing_measured ? MAX(gap, h->spacing - h->spacing / 4) : gap;
        h->is_spacing_measured = true;
        h->firing_seen_at = u->next->updated_at;
    }
    h->phase = PHASE_CONTESTED;
    return true;
}

// Would peers prefer the known alert to `next`, if both had one version?
static bool needs_version(const struct alert *known, const struct alert *next, time_ns posted_end)
{
    time_ns end = alert_promised_end(known);
    return next->starts_at.t != known->starts_at.t || next->ends_at.t < end ||
           (posted_end == end && next->annotations != known->annotations);
}

static enum post_effect extend_episode(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    struct zoned_time posted_end = u->next->ends_at;
    bool is_later_report = posted_end.t > alert_posted_end(u->known, h);
    merge_with_known(u);
    bool is_changed = h->phase != PHASE_FIRING && continue_contest(u);
    is_changed |= h->clock_shift == 0 && needs_version(u->known, u->next, posted_end.t);
    if (h->clock_shift != 0 && is_later_report)
        u->next->ends_at = posted_end;
    if (u->next->ends_at.t == posted_end.t)
        h->clock_shift = 0;
    if (is_changed)
        advance(h, u->next->starts_at.t);
    return is_changed || u->known->is_restored ? POST_CHANGED : POST_RESENT;
}

static enum post_effect on_firing(struct alert_update *u)
{
    const struct alert_history *h = &u->history;
    const struct alert *known = u->known;
    struct alert *next = u->next;
    bool is_old_episode = is_of_resolved_episode(h, next);
    if (!alert_update_is_firing(u, known)) {
        if (is_old_episode && alert_history_has_resolution(h))
            return reopen_episode(u);
        bool has_expired =
            known && h->phase != PHASE_RESOLVED && next->starts_at.t < known->ends_at.t;
        return next->is_remembered && has_expired ? refuse_remembered(u) : start_episode(u);
    }
    bool is_known_old = is_of_resolved_episode(h, known);
    if (is_known_old && !is_old_episode)
        return start_episode(u);
    if (is_old_episode && !is_known_old && is_late_post(u))
        return POST_IGNORED;
    if (is_old_episode && next->is_remembered && (!is_known_old || h->phase == PHASE_ENDING))
        return POST_IGNORED;
    bool has_missed_gap = is_old_episode && !is_known_old;
    if (has_missed_gap || (next->is_remembered && next->starts_at.t < known->starts_at.t))
        next->starts_at.t = MIN(known->starts_at.t, next->ends_at.t);
    return extend_episode(u);
}

// ---- resolutions -------------------------------------------------------------------------------

static void record_resolution(struct alert_history *h, time_ns ends_at, time_ns seen_at)
{
    h->resolved_at = MAX(h->resolved_at, ends_at);
    h->resolution_seen_at = MAX(h->resolution_seen_at, seen_at);
    h->late_posts_until = TIME_UNSET;
}

static enum post_effect resolve_episode(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    record_resolution(h, u->next->ends_at.t, u->next->updated_at);
    if (h->phase == PHASE_FIRING)
        h->firing_seen_at = u->known->updated_at;
    h->promised_until = MAX(h->promised_until, alert_posted_end(u->known, h));
    advance(h, u->next->ends_at.t);
    h->phase = PHASE_RESOLVED;
    h->clock_shift = 0;
    merge_with_known(u);
    return POST_CHANGED;
}

// No firing report is known that the post cuts short, so it may be one that has arrived late, or
// that looks expired by our clock. It keeps the version, and loses against a firing replica.
static enum post_effect confirm_resolved(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    bool is_second = h->phase == PHASE_RESOLVED && h->promised_until != TIME_UNSET &&
                     is_of_resolved_episode(h, u->next) && u->next->ends_at.t > h->resolved_at;
    if (is_second && (u->next->is_remembered || u->next->ends_at.t >= h->promised_until))
        return POST_IGNORED;
    if (is_second && sub_saturated(u->next->ends_at.t, h->resolved_at) >= SAME_POST_WITHIN)
        h->firing_seen_at = TIME_UNSET; // two evaluations without dissent: no contest follows
    bool is_changed = is_second || alert_update_is_firing(u, u->known);
    record_resolution(h, u->next->ends_at.t, u->next->updated_at);
    merge_with_known(u);
    h->version = MAX(h->version, u->next->starts_at.t);
    h->phase = PHASE_RESOLVED;
    h->clock_shift = 0;
    return is_changed ? POST_CHANGED : POST_RESENT;
}

// The first gap may lie between the reports of two senders, and so be too short. A new resolution
// is probably the contesting sender's own, and trusts it. A resent one may be anybody's, and takes
// the longest estimate: replicas resend at the same interval, by default four times in a lifetime.
static dur_ns contest_spacing(const struct alert_update *u)
{
    const struct alert_history *h = &u->history;
    dur_ns spacing = MAX(h->spacing, SAME_POST_WITHIN);
    if (h->is_spacing_measured || u->next->ends_at.t > h->resolved_at)
        return spacing;
    dur_ns resend_gap = sub_saturated(u->next->updated_at, h->resolution_seen_at);
    dur_ns lifetime = sub_saturated(u->known->ends_at.t, h->firing_seen_at);
    return MAX(spacing, MAX(resend_gap, lifetime / 4));
}

static enum post_effect resolve_contested(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    time_ns until = add_saturated(h->firing_seen_at, mul_saturated(contest_spacing(u), 2));
    bool is_new = u->next->ends_at.t > h->resolved_at;
    bool is_same_post =
        sub_saturated(u->next->updated_at, h->resolution_seen_at) < SAME_POST_WITHIN;
    bool is_due = until <= u->now;
    bool counts = h->phase == PHASE_CONTESTED &&
                  (h->is_spacing_measured || is_new || (is_due && !is_same_post));
    if (counts && is_due)
        return resolve_episode(u);
    record_resolution(h, u->next->ends_at.t, u->next->updated_at);
    if (!counts)
        return POST_IGNORED;
    h->promised_until = MAX(h->promised_until, alert_posted_end(u->known, h));
    advance(h, TIME_UNSET);
    h->phase = PHASE_ENDING;
    h->clock_shift = 0;
    keep_known(u);
    u->next->ends_at.t = MIN(u->next->ends_at.t, until);
    return POST_CHANGED;
}

// A peer's sender reports an episode that began after this resolution. The resolution contests that
// episode, and cannot end it.
static enum post_effect start_contest(struct alert_update *u)
{
    struct alert_history *h = &u->history;
    h->resolution_seen_at = u->next->updated_at;
    if (h->phase != PHASE_FIRING)
        return POST_IGNORED;
    advance(h, TIME_UNSET);
    h->phase = PHASE_CONTESTED;
    h->firing_seen_at = u->known->updated_at;
    h->spacing = CONTEST_SPACING_MAX;
    h->is_spacing_measured = false;
    keep_known(u);
    return POST_CHANGED;
}

// A restart forgets the resolutions, so the last firing report shows whether one is outdated. A
// sender's own last report arrives after its endsAt too, by the sender's evaluation delay.
static bool was_firing_after(const struct alert *known, time_ns end)
{
    if (known->is_restored)
        return end < known->updated_at;
    return !known->is_remembered &&
           end < sub_saturated(known->updated_at, ALERT_EVALUATION_DELAY_MAX);
}

// A post without startsAt takes its endsAt for it. Such a resolution ends whatever fires, and such
// a firing report gives no clue to its episode.
static enum post_effect on_resolution(struct alert_update *u)
{
    const struct alert_history *h = &u->history;
    const struct alert *known = u->known, *next = u->next;
    time_ns end = next->ends_at.t;
    bool is_earlier_episode = known && next->starts_at.t < end && end <= known->starts_at.t &&
                              known->starts_at.t <= u->now;
    bool is_repeat = end <= h->resolved_at;
    if (is_earlier_episode && (is_repeat || next->is_remembered))
        return POST_IGNORED;
    if (!alert_update_is_firing(u, known))
        return confirm_resolved(u);
    // A resolution brings endsAt forward. To a clock that is ahead, a firing report looks like one
    // if a peer's copy of a slightly later report has overtaken it.
    if (end >= alert_posted_end(known, h) - (h->clock_shift > 0 ? OVERTAKEN_BY_MAX : 0))
        return known->is_restored ? confirm_resolved(u) : POST_IGNORED;
    if (next->is_remembered && (is_repeat || was_firing_after(known, end)))
        return POST_IGNORED;
    if (is_earlier_episode && known->is_replica)
        return start_contest(u);
    return is_contested(u) ? resolve_contested(u) : resolve_episode(u);
}

enum post_effect alert_update_by_post(struct alert_update *u)
{
    const struct alert *known = u->known;
    bool is_resolution = alert_is_resolved(u->next, u->now);
    bool is_overtaken = // by a request that began later
        known && u->next->updated_at < known->updated_at && alert_continues(known, u->next);
    if (is_overtaken && is_resolution != alert_is_resolved(known, u->now))
        return POST_IGNORED;
    return is_resolution ? on_resolution(u) : on_firing(u);
}
