// SPDX-License-Identifier: Apache-2.0
// Applies a sender's post to the stored alert. P1, P2, F1 to F4 and R1 to R8 refer to the table of
// rules in alert_update.h.
#include "alertmanager/alerts/alert_update.h"

// The most by which the posts of two redundant senders (an HA pair) for one evaluation are expected
// to differ in time.
#define OVERTAKEN_BY_MAX DUR_SECONDS(5)
// A pause of the process is assumed to have begun at most this long before
// alert_update.expired_until.
#define PAUSE_BEGAN_WITHIN DUR_SECONDS(4)

// Sets the phase and advances the version; no other rule changes the phase. The version, a
// timestamp, grows by `step` or jumps to `sender_time`, whichever gives more. The jump stops at the
// post's arrival time, so a post with a time far in the future cannot use up the versions.
static void enter(struct alert_update *u, enum alert_phase phase, int64_t step, time_ns sender_time)
{
    struct alert_merge_state *h = &u->merge_state;
    h->version = MAX(add_saturated(h->version, step), MIN(sender_time, u->now - u->waited));
    h->phase = phase;
}

static time_ns arrival(const struct alert_update *u)
{
    return u->next->updated_at - u->waited;
}

static bool is_of_resolved_episode(const struct alert_merge_state *h, const struct alert *a)
{
    return a->starts_at.t < h->resolved_at;
}

// A peer whose clock is far ahead reads a report as a resolution. Such a resolution ends in the
// future here, and has shortened no alert.
static bool may_be_misread_report(const struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    return h->resolved_at > MAX(u->now + CLOCK_TOLERANCE, h->promised_until);
}

// Merges the stored alert into u->next. Upstream's merge keeps the earlier of the two startsAt.
// This one keeps the later startsAt in two cases: a resolution lies between the two, or the earlier
// one is from a remembered post (which the sender has resent without evaluating its rule).
static void merge_with_known(struct alert_update *u)
{
    const struct alert *known = u->known;
    struct alert *next = u->next;
    if (!known)
        return;
    const struct alert *later = next->starts_at.t > known->starts_at.t ? next : known;
    struct zoned_time start = later->starts_at;
    bool keeps_later = is_of_resolved_episode(&u->merge_state, known) !=
                           is_of_resolved_episode(&u->merge_state, next) ||
                       (next->is_remembered && later == known);
    if (alert_continues(known, next))
        alert_merge(known, next, u->now);
    if (keeps_later && start.t <= MIN(u->now, next->ends_at.t) &&
        (later == next || alert_update_is_firing(u, known)))
        next->starts_at = start;
}

void alert_update_recall_resolution(struct alert_update *u)
{
    struct alert *a = u->next;
    a->updated_at = u->now;
    a->ends_at.t = MIN(u->merge_state.resolved_at, u->now);
    a->is_timeout = a->has_expired = false;
    alert_set_changed_at(a, u->merge_state.resolution_seen_at);
}

// ---- firing reports ----------------------------------------------------------------------------

// Returns whether a post that seems to fire may be the resolution that a peer has just forwarded.
// If the local clock is behind, that post was merged with the last report, and so has its endsAt.
static bool is_merged_resolution(const struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    return h->clock_lag >= CLOCK_TOLERANCE && h->is_relayed && !u->next->is_timeout &&
           u->next->updated_at < add_saturated(h->resolution_seen_at, LATE_POST_MAX);
}

// Returns whether a post that seems to fire is a resolution of the resolved episode, whose endsAt
// is in the future only because the local clock is behind.
static bool is_covered_by_resolution(const struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    time_ns end = u->next->ends_at.t;
    bool is_misread = end <= add_saturated(u->now, h->clock_lag) || is_merged_resolution(u);
    return (end == h->resolved_at && !may_be_misread_report(u)) ||
           (is_of_resolved_episode(h, u->next) && is_misread);
}

// Redundant senders evaluate for the same times, so the report of one may start exactly where the
// resolution of the other ends.
static bool is_of_finished_episode(const struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    if (alert_update_is_firing(u, u->known))
        return is_of_resolved_episode(h, u->next) && !is_of_resolved_episode(h, u->known);
    return u->next->starts_at.t <= h->resolved_at ||
           (u->known && u->next->starts_at.t < u->known->ends_at.t);
}

// Ignores a remembered firing report (resent without an evaluation) for an alert that has already
// ended. While the sender keeps resending it, the resolved alert is kept in the store, and is
// recreated if it was dropped. The resolution is then on the disk, and still known after a restart.
static enum post_effect ignore_remembered(struct alert_update *u)
{
    u->merge_state.remembered_until = MIN(u->next->ends_at.t, u->now + TOMBSTONE_KEPT_MIN);
    if (u->known)
        return POST_IGNORED;
    alert_update_recall_resolution(u);
    return POST_RESENT;
}

static enum post_effect start_firing(struct alert_update *u)
{
    merge_with_known(u);
    enter(u, PHASE_FIRING, 1, u->next->starts_at.t);
    u->merge_state.clock_shift = 0;
    u->merge_state.remembered_until = TIME_UNSET;
    return POST_CHANGED;
}

// Returns whether the change from `known` to `next` needs a new version. It does if the peers,
// given both alerts with the same version, might keep `known`.
static bool needs_version(const struct alert *known, const struct alert *next, time_ns posted_end)
{
    time_ns end = alert_promised_end(known);
    return next->starts_at.t != known->starts_at.t || next->ends_at.t < end ||
           next->is_timeout != known->is_timeout ||
           (posted_end == end && next->annotations != known->annotations);
}

static enum post_effect extend_firing(struct alert_update *u)
{
    struct alert_merge_state *h = &u->merge_state;
    struct zoned_time posted_end = u->next->ends_at;
    bool is_later_report = posted_end.t > alert_posted_end(u->known, h);
    merge_with_known(u);
    bool is_changed = h->clock_shift == 0 && needs_version(u->known, u->next, posted_end.t);
    // The merge has compared the post with the stored ends_at, which includes clock_shift, and may
    // have kept that. By the sender's own times the post ends later, so its endsAt is used.
    if (is_later_report)
        u->next->ends_at = posted_end;
    if (u->next->ends_at.t == posted_end.t)
        h->clock_shift = 0;
    if (is_changed)
        enter(u, PHASE_FIRING, 1, u->next->starts_at.t);
    return is_changed || u->known->is_restored ? POST_CHANGED : POST_RESENT;
}

static enum post_effect on_firing(struct alert_update *u)
{
    if (is_covered_by_resolution(u)) // F1
        return POST_IGNORED;
    if (u->marks.returned_at) // it is observed, unless the alert has resolved before the return
        u->next->is_remembered = u->merge_state.phase == PHASE_RESOLVED &&
                                 u->merge_state.resolved_at <= u->marks.returned_at;
    if (u->next->is_remembered && is_of_finished_episode(u)) // F2
        return ignore_remembered(u);
    return alert_update_is_firing(u, u->known) ? extend_firing(u) : start_firing(u); // F3, F4
}

// ---- resolutions -------------------------------------------------------------------------------

// A resolution counts once, so its resends do not move resolution_seen_at. A report that a peer has
// got in between then still overrules it (M4).
static void store_resolution(struct alert_update *u)
{
    struct alert_merge_state *h = &u->merge_state;
    time_ns ends_at = u->next->ends_at.t;
    if (ends_at > h->resolved_at || alert_update_is_firing(u, u->known))
        h->resolution_seen_at = MAX(h->resolution_seen_at, arrival(u));
    else // an alert that was dropped since would otherwise seem to have resolved just now
        alert_set_changed_at(u->next, h->resolution_seen_at);
    // A peer has already given this resolution the startsAt that its sender has left out.
    if (h->is_relayed && u->known && u->known->ends_at.t == ends_at &&
        u->next->starts_at.t == ends_at)
        u->next->starts_at = u->known->starts_at;
    h->is_relayed = false;
    h->clock_shift = 0;
    merge_with_known(u);
    h->resolved_at = MAX(h->resolved_at, ends_at);
}

// The end of the last resolution that is believed, while the alert fires. With that of a misread
// report, R4 would take the real resolution for an earlier one.
static time_ns last_resolved_at(const struct alert_update *u)
{
    time_ns at = u->merge_state.resolved_at;
    return may_be_misread_report(u) ? MIN(at, u->known->starts_at.t) : at;
}

static enum post_effect resolve(struct alert_update *u)
{
    u->merge_state.resolved_at = last_resolved_at(u);
    u->merge_state.promised_until = alert_posted_end(u->known, &u->merge_state);
    enter(u, PHASE_RESOLVED, 1, u->next->ends_at.t);
    store_resolution(u);
    return POST_CHANGED;
}

// Handles a resolution that does not shorten a firing alert. Such a post may really be a firing
// report that was delayed, or that has expired only because the local clock is ahead. The version
// is therefore not incremented, so that a peer's firing copy of the alert still wins.
static enum post_effect confirm_resolved(struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    time_ns end = u->next->ends_at.t;
    bool is_further =
        h->phase == PHASE_RESOLVED && is_of_resolved_episode(h, u->next) && end > h->resolved_at;
    bool is_earlier = u->known && end < u->known->starts_at.t;
    bool is_expired_report = h->phase == PHASE_FIRING && u->known && !u->known->is_restored &&
                             end == alert_posted_end(u->known, h);
    if (is_earlier || is_expired_report ||
        (is_further && (u->next->is_remembered || end >= h->promised_until))) // R7
        return POST_IGNORED;
    bool is_changed = is_further || alert_update_is_firing(u, u->known);
    enter(u, PHASE_RESOLVED, 0, u->next->starts_at.t); // R8
    store_resolution(u);
    return is_changed ? POST_CHANGED : POST_RESENT;
}

// Returns whether a post that looks like a resolution may really be a firing report, whose endsAt
// passed while the process was paused and the post was unread.
//
// If the arrival time is known, that is so when endsAt is after the arrival. Otherwise endsAt must
// have passed during the pause. For a firing alert, the time at which a report with this endsAt
// would have been sent must also lie within the pause.
static bool may_have_waited(const struct alert_update *u)
{
    time_ns end = u->next->ends_at.t;
    if (u->waited > 0)
        return end > arrival(u);
    if (!alert_update_is_firing(u, u->known))
        return end > u->expired_until;
    dur_ns lifetime = alert_lifetime(u->known);
    return end > u->expired_until &&
           sub_saturated(end, lifetime) > u->expired_until - PAUSE_BEGAN_WITHIN;
}

// Returns whether the sender may only be slower to reach this peer than another: the resolution has
// just come from that peer, and only then a report from the sender.
static bool may_lag_here(const struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    return h->is_relayed && !u->known->is_replica && u->next->ends_at.t == h->resolved_at &&
           arrival(u) < add_saturated(h->resolution_seen_at, LATE_POST_MAX);
}

// Returns whether the resolution belongs to an earlier period of firing, and is only being resent
// by one of several redundant senders (an HA pair). That is so if it has been applied before, and
// the alert has since started again or got a later endsAt. It need only end before the start if it
// is remembered, or if this peer has not got the report from a sender itself. Such senders always
// give startsAt and endsAt, so the result is false if a time was left out.
static bool is_resent_by_replica(const struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    const struct alert *known = u->known;
    time_ns end = u->next->ends_at.t;
    bool is_before_start = end <= known->starts_at.t && known->starts_at.t <= u->now;
    bool ends_later =
        alert_posted_end(known, h) > add_saturated(h->promised_until, SAME_POST_WITHIN);
    bool is_in_doubt = u->next->is_remembered || known->is_restored || known->is_replica;
    bool is_resent = end <= last_resolved_at(u)
                         ? is_before_start || (ends_later && !may_lag_here(u))
                         : is_before_start && is_in_doubt;
    return u->next->starts_at.t < end && !known->is_timeout && is_resent;
}

// Returns whether a sender has reported the alert as firing after `end`, the endsAt of a
// resolution. A margin is needed because senders post with a delay: even the last firing report of
// the resolving sender may arrive after `end`.
static bool was_reported_after(const struct alert *known, time_ns end)
{
    if (known->is_restored)
        return end < known->updated_at;
    return end < sub_saturated(known->updated_at, ALERT_EVALUATION_DELAY_MAX);
}

static enum post_effect on_resolution(struct alert_update *u)
{
    const struct alert_merge_state *h = &u->merge_state;
    const struct alert *known = u->known;
    time_ns end = u->next->ends_at.t;
    if (u->may_be_delayed || may_have_waited(u)) // R1
        return POST_IGNORED;
    if (!alert_update_is_firing(u, known))
        return confirm_resolved(u);
    // A resolution must end before the firing alert does. If the local clock is ahead (clock_shift
    // > 0), firing reports look like resolutions too. Of two reports from redundant senders, the
    // one with the slightly earlier endsAt could then resolve the alert; the margin prevents that.
    if (end >= alert_posted_end(known, h) - (h->clock_shift > 0 ? OVERTAKEN_BY_MAX : 0)) // R2, R3
        return known->is_restored ? confirm_resolved(u) : POST_IGNORED;
    if (is_resent_by_replica(u)) // R4
        return POST_IGNORED;
    if (u->next->is_remembered && was_reported_after(known, end)) // R5
        return POST_IGNORED;
    return resolve(u); // R6
}

// Returns whether the post arrived before the post that the stored alert is from, which may have
// gone to a peer. If the two are from different periods of firing, a margin applies, because peers
// get the same post at slightly different times.
static bool is_overtaken(const struct alert_update *u)
{
    dur_ns margin = alert_continues(u->known, u->next) ? 0 : SAME_POST_WITHIN;
    return arrival(u) + margin < alert_arrived_at(u->known, &u->merge_state);
}

// Returns whether another replica has read the post's log events in time.
static bool are_events_known(const struct alert_update *u)
{
    time_ns start = u->known ? u->known->starts_at.t : u->merge_state.starts_at;
    return start <= u->marks.events_from && u->marks.events_until < u->merge_state.resolved_at;
}

enum post_effect alert_update_by_post(struct alert_update *u)
{
    if (u->marks.events_from && are_events_known(u)) // P2
        return POST_IGNORED;
    bool is_resolution = alert_is_resolved(u->next, u->now);
    if (u->known && is_resolution != alert_is_resolution(u->known) && is_overtaken(u)) // P1
        return POST_IGNORED;
    time_ns latest =
        u->known ? MAX(arrival(u), alert_arrived_at(u->known, &u->merge_state)) : arrival(u);
    enum post_effect effect = is_resolution ? on_resolution(u) : on_firing(u);
    if (effect != POST_IGNORED)
        u->merge_state.waited = u->next->updated_at - latest;
    return effect;
}
