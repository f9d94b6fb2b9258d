// SPDX-License-Identifier: Apache-2.0
#include "notify/ledger/episode.h"

#include "base/core/invariant.h"

#define SAME_POST_WITHIN DUR_SECONDS(1)

bool episode_owes_firing(const struct ledger_episode *e)
{
    return e->state == EPISODE_OWED || e->state == EPISODE_OWED_RESOLVED;
}

void episode_clear_stale_flags(struct ledger_episode *e)
{
    bool is_owed = episode_owes_firing(e);
    e->may_be_open &= is_owed || e->state == EPISODE_CLOSED;
    e->has_fallen_back &= is_owed;
    e->is_early &= is_owed && !e->has_fallen_back;
    e->was_lacking &= e->state == EPISODE_SENT;
}

bool episode_is_debt(const struct ledger_episode *e)
{
    return episode_owes_firing(e) && e->origin != ORIGIN_RELISTED;
}

mono_ns episode_owed_since(const struct ledger_episode *e)
{
    return episode_owes_firing(e) || e->state == EPISODE_SENT ? e->owed_since : 0;
}

bool episode_is_open(const struct ledger_episode *e)
{
    return episode_owes_firing(e) || e->state == EPISODE_SENT || e->state == EPISODE_OPEN ||
           e->state == EPISODE_RESOLVING;
}

bool episode_is_shown(const struct ledger_episode *e)
{
    return episode_is_open(e) || e->state == EPISODE_SUPPRESSED;
}

bool episode_owes_expiry(const struct ledger_episode *e)
{
    return e->expired_unmuted && episode_is_shown(e);
}

bool episode_is_sent(const struct ledger_episode *e, const struct notify_alert *a)
{
    bool is_later_episode = (a->follows_acknowledged || e->was_held) &&
                            e->starts_at != TIME_UNSET && a->starts_at.t > e->starts_at;
    return e->state == EPISODE_SENT && !is_later_episode;
}

// A peer may get the alert only after another has notified it. That earlier notification counts for
// as long as the destination shows the alert as firing.
bool episode_has_paid(const struct ledger_episode *other, const struct ledger_episode *debt)
{
    bool was_sent = other->state == EPISODE_SENT || other->state == EPISODE_RESOLVING ||
                    (other->state == EPISODE_CLOSED && !other->is_unlisted && other->at > debt->at);
    return was_sent && other->starts_at == debt->starts_at;
}

static enum episode_origin origin_after(const struct ledger_episode *previous, time_ns starts_at)
{
    if (previous->state == EPISODE_NONE)
        return ORIGIN_FIRST;
    if (starts_at > previous->starts_at)
        return ORIGIN_NEW_START;
    bool is_relisted = previous->state == EPISODE_OPEN && previous->origin == ORIGIN_RELISTED;
    return is_relisted ? ORIGIN_RELISTED : ORIGIN_SAME_START;
}

// ---- what a flush sees -------------------------------------------------------------------------

// Returns whether the firing alert `a` is an outdated copy: the resolution of the same episode was
// recorded in `e` after `a` was posted. That happens when a peer notifies the resolution first.
static bool is_outdated_firing(const struct ledger_episode *e, const struct notify_alert *a)
{
    bool is_same_episode = e->starts_at == TIME_UNSET ? a->evidence != EVIDENCE_OBSERVED
                                                      : e->starts_at >= a->starts_at.t;
    return is_same_episode && e->at > a->updated_at;
}

// Returns whether the resolved alert `a` is an outdated copy: `e` is a later episode, which was
// notified as firing after `a` resolved. Two cases are special:
// - If a sender posted the resolution, it ends every episode that began or was notified before its
//   endsAt. The time of the notification counts too, because a startsAt may lie in the future.
// - If `a` only expired here and a peer has since notified "firing" with the same startsAt, that
//   peer gets posts that this peer does not. The expiry is then not notified a second time.
static bool is_outdated_resolution(const struct ledger_episode *e, const struct notify_alert *a)
{
    bool is_posted = a->evidence == EVIDENCE_OBSERVED && a->ends_at.t < a->updated_at;
    bool is_later_episode =
        e->starts_at > a->starts_at.t || (a->has_expired && e->origin == ORIGIN_SAME_START);
    return is_later_episode && e->at > a->changed_at &&
           !(is_posted && a->ends_at.t > MIN(e->starts_at, e->at));
}

static void owe_firing(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    bool is_news = a->mute == MUTE_NONE && a->evidence != EVIDENCE_UNCONFIRMED && !a->only_for;
    if (!is_news && !episode_owes_firing(e))
        return;
    if (!episode_owes_firing(e)) {
        e->may_be_open = episode_is_shown(e);
        e->is_unlisted |= !e->may_be_open;
        e->owed_since = 0;
    }
    e->origin = origin_after(e, a->starts_at.t);
    // A peer closed the episode, but here the alert never stopped firing.
    if (e->state == EPISODE_CLOSED && e->starts_at == a->starts_at.t && a->changed_at < e->at)
        e->origin = ORIGIN_RELISTED;
    e->state = EPISODE_OWED;
    e->is_shared = e->has_fallen_back = false;
    e->starts_at = a->starts_at.t;
    // If the new episode has the startsAt of the previous one, only e->at distinguishes them. A
    // peer may have received the same post a little earlier, so e->at is set back a little. The
    // notification of that peer then still counts for this episode.
    dur_ns doubt = e->origin == ORIGIN_SAME_START ? SAME_POST_WITHIN : 0;
    time_ns began_at = e->origin == ORIGIN_RELISTED ? e->at : sub_saturated(a->changed_at, doubt);
    e->at = MIN(MAX(began_at, e->at + 1), now);
}

void episode_cancel_firing(struct ledger_episode *e)
{
    if (invariant(episode_owes_firing(e)))
        e->state = e->may_be_open ? EPISODE_OPEN : EPISODE_NONE;
}

static void observe_firing(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    switch (e->state) {
    case EPISODE_OWED:
        return;
    case EPISODE_SENT:
        if (e->starts_at == TIME_UNSET)
            e->starts_at = a->starts_at.t;
        else if (!episode_is_sent(e, a))
            owe_firing(e, a, now);
        return;
    case EPISODE_NONE:
    case EPISODE_OPEN:
    case EPISODE_OWED_RESOLVED:
    case EPISODE_UNSENT:
        owe_firing(e, a, now);
        return;
    case EPISODE_RESOLVING:
    case EPISODE_SUPPRESSED:
    case EPISODE_CLOSED:
        if (is_outdated_firing(e, a))
            return;
        if (e->state != EPISODE_CLOSED && a->mute != MUTE_NONE) {
            e->origin = origin_after(e, a->starts_at.t);
            e->state = EPISODE_OPEN;
        }
        owe_firing(e, a, now);
        return;
    }
}

void episode_owe_early(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    e->is_early |= !episode_owes_firing(e);
    observe_firing(e, a, now);
}

bool episode_awaits_flush(const struct ledger_episode *e)
{
    return e->state == EPISODE_OWED && e->is_early;
}

static enum episode_state state_after_resolution(const struct ledger_episode *e,
                                                 const struct notify_alert *a,
                                                 const struct episode_policy *policy, time_ns now)
{
    if (!policy->send_resolved)
        return EPISODE_CLOSED;
    if (sub_saturated(now, a->changed_at) > policy->resolved_owed_max)
        return EPISODE_SUPPRESSED;
    if (a->evidence == EVIDENCE_LOCAL)
        return EPISODE_OPEN;
    if (a->mute == MUTE_NONE || policy->send_resolved_when_muted)
        return EPISODE_RESOLVING;
    bool is_postponed = e->state == EPISODE_RESOLVING && a->mute != MUTE_SILENCED;
    return is_postponed ? EPISODE_RESOLVING : EPISODE_SUPPRESSED;
}

void episode_resolve_owed(struct ledger_episode *e)
{
    e->state = EPISODE_OWED_RESOLVED;
    e->is_shared = false; // a peer that has joined since got only the firing alert
}

// Returns whether "firing" has just been delivered for an alert that was over, also if another
// episode has come and gone since. A resend moves changed_at within its millisecond.
static bool follows_late_firing(const struct ledger_episode *e, const struct notify_alert *a,
                                const struct episode_policy *policy)
{
    return e->state == EPISODE_RESOLVING && e->at > policy->late_firing_since &&
           e->at <= policy->sent_at &&
           (e->at > a->changed_at + DUR_MS(1) || a->changed_at > policy->sent_at);
}

static void observe_resolved(struct ledger_episode *e, const struct notify_alert *a,
                             const struct episode_policy *policy, time_ns now)
{
    switch (e->state) {
    case EPISODE_OWED:
        episode_resolve_owed(e);
        return;
    case EPISODE_OWED_RESOLVED:
    case EPISODE_CLOSED:
        return;
    case EPISODE_NONE:
    case EPISODE_UNSENT:
        if (a->evidence == EVIDENCE_UNCONFIRMED)
            return;
        e->state = EPISODE_UNSENT;
        e->starts_at = a->starts_at.t;
        break;
    case EPISODE_SENT:
    case EPISODE_OPEN:
    case EPISODE_RESOLVING:
    case EPISODE_SUPPRESSED:
        if (a->evidence == EVIDENCE_UNCONFIRMED ||
            (e->state == EPISODE_SENT && is_outdated_resolution(e, a)) ||
            (a->mute == MUTE_NONE && policy->send_resolved && follows_late_firing(e, a, policy)))
            return;
        e->state = state_after_resolution(e, a, policy, now);
        e->is_unlisted &= e->state != EPISODE_CLOSED;
        e->may_be_open = false;
        break;
    }
    e->at = MIN(MAX(e->at, a->changed_at), now);
}

// Makes "firing" owed for a resolved alert that no flush has seen unmuted, if a->due_at requires
// it.
static void owe_late_firing(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    bool is_unsent = e->state == EPISODE_NONE || e->state == EPISODE_UNSENT;
    if (!is_unsent && (episode_is_open(e) || e->at >= a->due_at))
        return;
    struct notify_alert firing = *a;
    firing.changed_at = a->due_at;
    if (is_unsent)
        *e = (struct ledger_episode){.hash = e->hash, .starts_at = TIME_UNSET};
    owe_firing(e, &firing, now);
}

// Upstream resolves an alert that is held here, and notifies it again when it returns. That is
// only left out if the peers can show that it fired throughout. It does neither if it is muted.
static void observe_hold(struct ledger_episode *e, const struct notify_alert *a)
{
    bool seems_over =
        a->is_held || (a->is_resolved && !a->has_expired); // the latter is from the disk
    bool is_in_doubt = (a->has_unreachable_peer && !a->is_replica) || !episode_is_sent(e, a);
    if (a->evidence == EVIDENCE_UNCONFIRMED || a->has_expired)
        e->was_held = e->was_held ? episode_is_shown(e) && !episode_owes_firing(e)
                                  : e->state == EPISODE_SENT && seems_over && a->mute == MUTE_NONE;
    else
        e->was_held &= e->state == EPISODE_SENT && is_in_doubt;
    bool is_resolvable = a->has_expired ? episode_is_open(e) : a->evidence == EVIDENCE_UNCONFIRMED;
    e->expired_unmuted =
        (e->expired_unmuted || e->was_held) && is_resolvable && !episode_owes_firing(e);
    if (e->was_held && a->is_held)
        e->starts_at = MAX(e->starts_at, a->starts_at.t);
}

bool episode_observe(struct ledger_episode *e, const struct notify_alert *a,
                     const struct episode_policy *policy, time_ns now)
{
    dur_ns resolved_for = a->is_resolved ? sub_saturated(now, a->changed_at) : 0;
    bool is_too_old = episode_owes_firing(e) ? resolved_for > policy->firing_owed_max
                                             : e->state == EPISODE_RESOLVING &&
                                                   resolved_for > policy->resolved_owed_max;
    e->at = MIN(e->at, now); // the wall clock may have been set back
    bool was_sent = a->is_resolved && e->origin == ORIGIN_RELISTED;
    bool is_cancelled = e->is_early ? a->mute != MUTE_NONE : a->mute == MUTE_SILENCED;
    e->is_early = false;
    if (episode_owes_firing(e) && (is_too_old || was_sent || is_cancelled || a->is_withdrawn))
        episode_cancel_firing(e);
    if (a->is_resolved && a->due_at && resolved_for <= policy->firing_owed_max)
        owe_late_firing(e, a, now);
    if (a->is_resolved)
        observe_resolved(e, a, policy, now);
    else
        observe_firing(e, a, now);
    observe_hold(e, a);
    return !is_too_old || a->mute != MUTE_NONE;
}

// A restored alert causes no notification until it is resent, but keeps its incident open.
static bool awaits_resend(const struct ledger_episode *e, const struct notify_alert *a)
{
    return e->state == EPISODE_OPEN && a->evidence == EVIDENCE_UNCONFIRMED && !a->only_for;
}

enum notify_role episode_role(const struct ledger_episode *e, const struct notify_alert *a,
                              const struct episode_policy *policy)
{
    bool is_resolved = a->is_resolved && a->evidence != EVIDENCE_UNCONFIRMED;
    bool is_resolution_due = is_resolved && e->state == EPISODE_RESOLVING;
    bool must_close =
        is_resolution_due || (is_resolved && episode_owes_firing(e) && e->may_be_open);
    if (a->mute != MUTE_NONE)
        return must_close && policy->send_resolved_when_muted ? ROLE_NEW_RESOLVED : ROLE_MUTED;
    if (episode_owes_firing(e))
        return a->is_resolved ? ROLE_LATE_FIRING : ROLE_NEW_FIRING;
    if ((e->state == EPISODE_SENT || awaits_resend(e, a)) && !a->is_resolved)
        return a->is_overdue ? ROLE_OMITTED : ROLE_FIRING;
    if (!is_resolved)
        return ROLE_OMITTED;
    if (!policy->send_resolved)
        return ROLE_UNWANTED;
    if (is_resolution_due)
        return follows_late_firing(e, a, policy) ? ROLE_FIRING : ROLE_NEW_RESOLVED;
    bool is_unseen_episode =
        e->state == EPISODE_CLOSED && a->starts_at.t > e->starts_at && a->changed_at > e->at;
    if (e->state == EPISODE_UNSENT || is_unseen_episode)
        return ROLE_RESOLVED;
    if (e->state != EPISODE_CLOSED || a->only_for)
        return ROLE_OMITTED;
    bool is_resent = a->updated_at > e->at && !a->has_expired && a->evidence == EVIDENCE_OBSERVED &&
                     a->ends_at.t > policy->lists_resent_since;
    return is_resent || e->at == policy->backlog_sent_at ? ROLE_RESENT : ROLE_OMITTED;
}

// ---- this peer's requests -----------------------------------------------------------------------

static void enter(struct ledger_episode *e, enum episode_state state, const struct notify_alert *a,
                  time_ns planned_at)
{
    e->state = state;
    e->owed_since = 0;
    e->starts_at = a->starts_at.t;
    e->at = MAX(e->at, planned_at);
}

static void firing_delivered(struct ledger_episode *e, const struct notify_alert *a,
                             time_ns planned_at)
{
    bool is_later_episode = e->at > planned_at;
    switch (e->state) {
    case EPISODE_OWED:
    case EPISODE_OWED_RESOLVED:
        if (is_later_episode)
            e->may_be_open = true;
        else
            enter(e, e->state == EPISODE_OWED ? EPISODE_SENT : EPISODE_RESOLVING, a, planned_at);
        return;
    case EPISODE_NONE: // the alert was silenced during the request
    case EPISODE_OPEN:
        enter(e, a->role == ROLE_LATE_FIRING ? EPISODE_OPEN : EPISODE_SENT, a, planned_at);
        return;
    case EPISODE_UNSENT: // the next flush decides whether "resolved" is owed
        enter(e, EPISODE_OPEN, a, planned_at);
        return;
    case EPISODE_CLOSED: // a peer has sent "resolved", which may have arrived before this "firing"
        enter(e, EPISODE_RESOLVING, a, planned_at);
        return;
    case EPISODE_SENT:
    case EPISODE_RESOLVING:
    case EPISODE_SUPPRESSED:
        e->at = MAX(e->at, planned_at);
        return;
    }
}

static void resolved_delivered(struct ledger_episode *e, const struct notify_alert *a,
                               time_ns planned_at)
{
    if (e->state != EPISODE_SENT || e->at <= planned_at) {
        bool is_unseen_start = e->starts_at != TIME_UNSET && a->starts_at.t > e->starts_at;
        e->may_be_open = a->is_cut && (a->is_unlisted || a->role == ROLE_RESOLVED);
        e->is_unlisted = episode_is_shown(e) ? is_unseen_start : a->role == ROLE_RESOLVED;
        enter(e, EPISODE_CLOSED, a, planned_at);
        return;
    }
    // A peer has sent "firing" meanwhile, and our request may have arrived after it.
    e->state = EPISODE_OPEN;
    e->origin = ORIGIN_RELISTED;
}

void episode_delivered(struct ledger_episode *e, const struct notify_alert *a, time_ns planned_at)
{
    if (a->role <= ROLE_FIRING && !a->is_cut)
        e->is_unlisted = false;
    e->was_held &= a->is_held || a->role > ROLE_FIRING;
    switch (a->role) {
    case ROLE_NEW_FIRING:
    case ROLE_LATE_FIRING:
        firing_delivered(e, a, planned_at);
        return;
    case ROLE_FIRING:
        // A peer may have logged the resolution of an earlier episode during the request.
        if (e->state == EPISODE_SENT ||
            ((a->starts_at.t > e->starts_at || awaits_resend(e, a)) && e->at <= planned_at))
            enter(e, EPISODE_SENT, a, planned_at);
        else if (e->state == EPISODE_CLOSED || // or has shared a debt for the listed one
                 (episode_owes_firing(e) && a->starts_at.t == e->starts_at && !a->is_resolved))
            firing_delivered(e, a, planned_at);
        return;
    case ROLE_NEW_RESOLVED:
    case ROLE_RESOLVED:
        if (e->state == EPISODE_OWED_RESOLVED)
            e->at = MAX(e->at, planned_at);
        if (episode_owes_firing(e))
            e->may_be_open = false;
        else
            resolved_delivered(e, a, planned_at);
        return;
    case ROLE_RESENT:
        if (e->state == EPISODE_SENT && e->at > planned_at && !a->is_cut)
            resolved_delivered(e, a, planned_at);
        return;
    case ROLE_MUTED:
    case ROLE_OMITTED:
        if (e->state == EPISODE_SENT && e->at <= planned_at &&
            (a->role == ROLE_MUTED || a->is_overdue)) {
            enter(e, EPISODE_OPEN, a, planned_at);
            e->origin = ORIGIN_RELISTED;
        }
        return;
    case ROLE_UNWANTED:
    case ROLE_DEFERRED:
        return;
    }
}

void episode_note_no_response(struct ledger_episode *e, const struct notify_alert *a,
                              time_ns planned_at)
{
    if (a->role <= ROLE_FIRING && !a->is_cut)
        e->is_unlisted = false;
    if (a->role != ROLE_NEW_FIRING && a->role != ROLE_LATE_FIRING)
        return;
    if (episode_owes_firing(e))
        e->may_be_open = true;
    else if (e->state == EPISODE_NONE || e->state == EPISODE_UNSENT)
        enter(e, EPISODE_OPEN, a, planned_at);
}

// ---- the notification log ----------------------------------------------------------------------

enum episode_state episode_logged_state(const struct ledger_episode *e)
{
    if (episode_owes_firing(e))
        return e->may_be_open ? EPISODE_OPEN : EPISODE_NONE;
    return e->state == EPISODE_UNSENT ? EPISODE_NONE : e->state;
}

struct ledger_episode episode_as_logged(struct ledger_episode e)
{
    bool was_closed = episode_owes_firing(&e) && !e.may_be_open && !e.is_unlisted;
    if (!was_closed || (e.state == EPISODE_OWED && e.origin != ORIGIN_NEW_START)) {
        e.state = episode_logged_state(&e);
        episode_clear_stale_flags(&e);
        return e;
    }
    e.starts_at -= e.state == EPISODE_OWED; // "resolved" was about an earlier episode
    e.state = EPISODE_CLOSED;
    e.is_unlisted = true;
    return e;
}

// Returns whether `logged` is about the episode `e` or a later one. Either `at` or `starts_at` may
// show that, since neither is reliable: peers' clocks differ, and replicas of a sender report
// different starts.
static bool is_same_or_later(const struct ledger_episode *logged, const struct ledger_episode *e)
{
    return logged->at >= e->at ||
           (logged->starts_at >= e->starts_at && e->origin < ORIGIN_SAME_START);
}

bool episode_cancels(const struct ledger_episode *other, const struct ledger_episode *owed)
{
    if (owed->state != EPISODE_OWED || other->state != EPISODE_SENT)
        return episode_has_paid(other, owed) && owed->origin < ORIGIN_SAME_START;
    bool follows_another = owed->origin == ORIGIN_NEW_START || owed->origin == ORIGIN_SAME_START;
    return !follows_another || is_same_or_later(other, owed);
}

static bool is_later(const struct ledger_episode *logged, const struct ledger_episode *e)
{
    return logged->at > e->at || logged->starts_at > e->starts_at;
}

static bool replaces(const struct ledger_episode *logged, const struct ledger_episode *e)
{
    bool is_sent = logged->state == EPISODE_SENT, is_open = logged->state == EPISODE_OPEN;
    bool is_over = e->state == EPISODE_RESOLVING && logged->starts_at > e->starts_at;
    if (logged->state == EPISODE_CLOSED && logged->is_unlisted && episode_is_shown(e) && !is_over)
        return !episode_owes_firing(e) && logged->at >= e->at;
    switch (e->state) {
    case EPISODE_NONE:
    case EPISODE_UNSENT:
        return true;
    case EPISODE_OWED:
    case EPISODE_OWED_RESOLVED:
        return !is_open && (is_same_or_later(logged, e) || (is_sent && e->origin == ORIGIN_FIRST));
    case EPISODE_SENT:
    case EPISODE_OPEN:
        return is_sent ? is_later(logged, e) : is_same_or_later(logged, e);
    case EPISODE_RESOLVING:
    case EPISODE_SUPPRESSED:
        if (logged->state == EPISODE_CLOSED)
            return logged->at >= e->at || logged->starts_at >= e->starts_at;
        if (logged->state == EPISODE_RESOLVING) // a peer has sent a later episode's "firing" late
            return logged->at > e->at && logged->starts_at > e->starts_at;
        return is_sent && is_later(logged, e);
    case EPISODE_CLOSED:
        if (is_open || logged->state == EPISODE_SUPPRESSED)
            return logged->starts_at > e->starts_at;
        return is_later(logged, e);
    }
    return false;
}

// Fills in the times of `logged` if it comes from a log entry that has only hashes, such as
// upstream's. It is then assumed to be about the episode `e`, unless `e` is still owed and so may
// be newer than the entry.
static void assume_current(struct ledger_episode *logged, const struct ledger_episode *e)
{
    if (logged->starts_at != TIME_UNSET || e->state == EPISODE_NONE || episode_owes_firing(e))
        return;
    if (logged->state == EPISODE_SENT)
        logged->at = MAX(logged->at, e->at + 1);
    if (logged->state != EPISODE_SENT || e->state == EPISODE_SENT)
        logged->starts_at = e->starts_at;
}

// Updates an episode whose "firing" is still owed from a logged state that does not replace it. If
// a peer has already sent this episode and then left it out of a notification, the episode gets
// ORIGIN_RELISTED. "Firing" then stays owed only while the alert fires.
static void note_while_owed(struct ledger_episode *e, const struct ledger_episode *logged)
{
    e->may_be_open = logged->state != EPISODE_CLOSED;
    e->is_unlisted &= logged->is_unlisted || !e->may_be_open;
    if (logged->state == EPISODE_OPEN && logged->origin == ORIGIN_RELISTED &&
        logged->starts_at >= e->starts_at && e->origin != ORIGIN_SAME_START)
        e->origin = ORIGIN_RELISTED;
}

void episode_merge(struct ledger_episode *e, struct ledger_episode logged)
{
    assume_current(&logged, e);
    if (!replaces(&logged, e)) {
        if (episode_owes_firing(e))
            note_while_owed(e, &logged);
        else if (episode_is_shown(e) && episode_is_shown(&logged))
            e->is_unlisted &= logged.is_unlisted;
        else if (logged.state == EPISODE_CLOSED && e->state == EPISODE_CLOSED)
            e->seen_s = MAX(e->seen_s, logged.seen_s);
        return;
    }
    bool is_sent = logged.state == EPISODE_SENT;
    // Decide whether the logged episode is one that has already resolved here, so that "resolved"
    // is owed. It is not if the peer sent "firing" after the last local flush: that peer has then
    // seen the alert fire again.
    bool has_resolved = e->state == EPISODE_OWED_RESOLVED
                            ? logged.starts_at <= e->starts_at &&
                                  logged.at < DUR_SECONDS(e->seen_s + 1) + SAME_POST_WITHIN
                            : e->state == EPISODE_UNSENT && !is_later(&logged, e);
    if (is_sent && !episode_owes_firing(e) && e->state != EPISODE_SENT)
        e->origin = origin_after(e, logged.starts_at);
    if (logged.state == EPISODE_OPEN)
        e->origin = logged.origin;
    if (!episode_owes_firing(e) || logged.starts_at != TIME_UNSET)
        e->starts_at = logged.starts_at;
    e->is_unlisted = logged.is_unlisted && (e->is_unlisted || !episode_is_shown(e));
    e->may_be_open = logged.may_be_open;
    e->was_lacking = false;
    e->owed_since = 0;
    e->was_held &= logged.state == EPISODE_OPEN || logged.state == EPISODE_SUPPRESSED;
    e->state = is_sent && has_resolved ? EPISODE_RESOLVING : logged.state;
    e->at = logged.at;
    e->seen_s = MAX(e->seen_s, logged.seen_s);
}

bool episode_adopt(struct ledger_episode *e, struct ledger_episode debt, time_ns sent_at)
{
    if (episode_owes_firing(e)) {
        e->is_shared |= e->starts_at <= debt.starts_at;
        e->has_fallen_back |= debt.has_fallen_back && e->starts_at == debt.starts_at &&
                              e->at < add_saturated(debt.at, SAME_POST_WITHIN);
        if (debt.owed_since && (sent_at < debt.at || e->starts_at == debt.starts_at))
            e->owed_since = MIN(e->owed_since ?: MONO_NEVER, debt.owed_since);
        return false;
    }
    // A flush before the debt arrived may have seen the resolution, which shows no delivery. A debt
    // from after that resolution may be from a post that a paused peer read late; startsAt decides.
    struct ledger_episode known = *e;
    if ((e->state == EPISODE_RESOLVING || e->state == EPISODE_SUPPRESSED) && sent_at < debt.at &&
        debt.at <= e->at)
        known.state = EPISODE_OPEN;
    if (episode_logged_state(e) != EPISODE_NONE)
        episode_merge(&debt, known);
    if (!episode_is_debt(&debt))
        return false;
    *e = debt;
    e->is_shared = true;
    return true;
}
