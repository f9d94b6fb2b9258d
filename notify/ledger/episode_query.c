// SPDX-License-Identifier: Apache-2.0
// Reads and compares episodes. Nothing here changes one.
#include "notify/ledger/episode_internal.h"

bool episode_is_owed_page(const struct ledger_episode *e)
{
    return episode_owes_firing(e) && e->origin != ORIGIN_RELISTED;
}

mono_ns episode_owed_since(const struct ledger_episode *e)
{
    return episode_owes_firing(e) || e->state == EPISODE_SENT ? e->owed_since : 0;
}

bool episode_owes_expiry(const struct ledger_episode *e)
{
    return e->expired_unmuted && episode_is_shown(e);
}

bool episode_is_sent(const struct ledger_episode *e, const struct notify_alert *a)
{
    bool was_acknowledged = a->former_last_starts_at && e->starts_at <= a->former_last_starts_at;
    bool is_later_episode = (was_acknowledged || e->was_held) && e->starts_at != TIME_UNSET &&
                            a->starts_at.t > e->starts_at;
    return e->state == EPISODE_SENT && !is_later_episode;
}

bool episode_awaits_flush(const struct ledger_episode *e)
{
    return e->state == EPISODE_OWED && e->stage == STAGE_EARLY;
}

enum episode_state episode_logged_state(const struct ledger_episode *e)
{
    if (episode_owes_firing(e))
        return episode_may_be_open(e) ? EPISODE_OPEN : EPISODE_NONE;
    return e->state == EPISODE_UNSENT ? EPISODE_NONE : e->state;
}

// ---- an episode and its alert ------------------------------------------------------------------

// Returns whether the firing alert `a` is an outdated copy: the resolution of the same episode was
// recorded in `e` after `a` was posted. That happens when a peer notifies the resolution first.
bool episode_outdates_firing(const struct ledger_episode *e, const struct notify_alert *a)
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
bool episode_outdates_resolution(const struct ledger_episode *e, const struct notify_alert *a)
{
    bool is_posted = a->evidence == EVIDENCE_OBSERVED && a->ends_at.t < a->updated_at;
    bool is_later_episode =
        e->starts_at > a->starts_at.t || (a->has_expired && e->origin == ORIGIN_SAME_START);
    return is_later_episode && e->at > a->changed_at &&
           !(is_posted && a->ends_at.t > MIN(e->starts_at, e->at));
}

// A resend moves changed_at within its millisecond.
bool episode_follows_late_firing(const struct ledger_episode *e, const struct notify_alert *a,
                                 const struct episode_policy *policy)
{
    return e->state == EPISODE_RESOLVING && e->at > policy->late_firing_since &&
           e->at <= policy->sent_at &&
           (e->at > a->changed_at + DUR_MS(1) || a->changed_at > policy->sent_at);
}

bool episode_awaits_resend(const struct ledger_episode *e, const struct notify_alert *a)
{
    return e->state == EPISODE_OPEN && a->evidence == EVIDENCE_UNCONFIRMED && !a->only_for;
}

// The role of a resolved alert whose episode is closed. It may have fired again between two
// flushes.
static enum notify_role role_when_closed(const struct ledger_episode *e,
                                         const struct notify_alert *a,
                                         const struct episode_policy *policy)
{
    if (a->starts_at.t > e->starts_at && a->changed_at > e->at)
        return ROLE_RESOLVED;
    if (a->only_for)
        return ROLE_OMITTED;
    bool is_resent = a->updated_at > e->at && !a->has_expired && a->evidence == EVIDENCE_OBSERVED &&
                     a->ends_at.t > policy->lists_resent_since;
    return is_resent || e->at == policy->backlog_sent_at ? ROLE_RESENT : ROLE_OMITTED;
}

enum notify_role episode_role(const struct ledger_episode *e, const struct notify_alert *a,
                              const struct episode_policy *policy)
{
    bool is_resolved = a->is_resolved && a->evidence != EVIDENCE_UNCONFIRMED;
    bool must_close = is_resolved && (e->state == EPISODE_RESOLVING || episode_may_be_open(e));
    if (a->mute != MUTE_NONE)
        return must_close && policy->send_resolved_when_muted ? ROLE_NEW_RESOLVED : ROLE_MUTED;
    if (episode_owes_firing(e))
        return a->is_resolved ? ROLE_LATE_FIRING : ROLE_NEW_FIRING;
    if ((e->state == EPISODE_SENT || episode_awaits_resend(e, a)) && !a->is_resolved)
        return a->is_overdue ? ROLE_OMITTED : ROLE_FIRING;
    if (!is_resolved)
        return ROLE_OMITTED;
    if (!policy->send_resolved)
        return ROLE_UNWANTED;
    if (e->state == EPISODE_RESOLVING)
        return episode_follows_late_firing(e, a, policy) ? ROLE_FIRING : ROLE_NEW_RESOLVED;
    if (e->state == EPISODE_CLOSED)
        return role_when_closed(e, a, policy);
    return e->state == EPISODE_UNSENT ? ROLE_RESOLVED : ROLE_OMITTED;
}

// ---- two episodes ------------------------------------------------------------------------------

// A peer may get the alert only after another has notified it. That earlier notification counts for
// as long as the destination shows the alert as firing.
bool episode_has_delivered(const struct ledger_episode *other,
                           const struct ledger_episode *owed_page)
{
    bool was_sent =
        episode_is_delivered(other) ||
        (other->state == EPISODE_CLOSED && !other->is_unlisted && other->at > owed_page->at);
    return was_sent && other->starts_at == owed_page->starts_at;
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
        return episode_has_delivered(other, owed) && owed->origin < ORIGIN_SAME_START;
    bool follows_another = owed->origin == ORIGIN_NEW_START || owed->origin == ORIGIN_SAME_START;
    return !follows_another || is_same_or_later(other, owed);
}

bool episode_is_later(const struct ledger_episode *logged, const struct ledger_episode *e)
{
    return logged->at > e->at || logged->starts_at > e->starts_at;
}

bool episode_replaces(const struct ledger_episode *logged, const struct ledger_episode *e)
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
        return is_sent ? episode_is_later(logged, e) : is_same_or_later(logged, e);
    case EPISODE_RESOLVING:
    case EPISODE_RESOLVED_UNREPORTED:
        if (logged->state == EPISODE_CLOSED)
            return logged->at >= e->at || logged->starts_at >= e->starts_at;
        if (logged->state == EPISODE_RESOLVING) // a peer has sent a later episode's "firing" late
            return logged->at > e->at && logged->starts_at > e->starts_at;
        return is_sent && episode_is_later(logged, e);
    case EPISODE_CLOSED:
        if (is_open || logged->state == EPISODE_RESOLVED_UNREPORTED)
            return logged->starts_at > e->starts_at;
        return episode_is_later(logged, e);
    }
    return false;
}
