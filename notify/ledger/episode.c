// SPDX-License-Identifier: Apache-2.0
// The transitions of an episode; no other file changes one. E0 to E31 are the rows of episode.h.
#include "base/core/invariant.h"
#include "notify/ledger/episode_internal.h"

#define SAME_EPISODE_WITHIN DUR_SECONDS(1)

// ---- the legal combinations --------------------------------------------------------------------

// The one caveat that each state can have.
static const enum episode_caveat CAVEATS[EPISODE_UNSENT + 1] = {
    [EPISODE_OWED] = CAVEAT_MAY_BE_OPEN,
    [EPISODE_OWED_RESOLVED] = CAVEAT_MAY_BE_OPEN,
    [EPISODE_SENT] = CAVEAT_LACKING,
    [EPISODE_CLOSED] = CAVEAT_CUT,
};

bool episode_is_legal(const struct ledger_episode *e)
{
    return (e->caveat == CAVEAT_NONE || e->caveat == CAVEATS[e->state]) &&
           (e->stage == STAGE_DUE || episode_owes_firing(e));
}

// Sets the caveat if it holds and the state can have it, and otherwise none.
static void set_caveat(struct ledger_episode *e, enum episode_caveat caveat, bool holds)
{
    e->caveat = holds && caveat == CAVEATS[e->state] ? caveat : CAVEAT_NONE;
}

static void set_state(struct ledger_episode *e, enum episode_state state)
{
    e->state = state;
    set_caveat(e, e->caveat, true);
    if (!episode_owes_firing(e))
        e->stage = STAGE_DUE;
}

static void end_stage(struct ledger_episode *e, enum episode_stage stage)
{
    if (e->stage == stage)
        e->stage = STAGE_DUE;
}

// ---- what a flush sees -------------------------------------------------------------------------

static enum episode_origin origin_after(const struct ledger_episode *previous, time_ns starts_at)
{
    if (previous->state == EPISODE_NONE)
        return ORIGIN_FIRST;
    if (starts_at > previous->starts_at)
        return ORIGIN_NEW_START;
    bool is_relisted = previous->state == EPISODE_OPEN && previous->origin == ORIGIN_RELISTED;
    return is_relisted ? ORIGIN_RELISTED : ORIGIN_SAME_START;
}

static void owe_firing(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    bool may_be_open = episode_may_be_open(e);
    if (!episode_owes_firing(e)) {
        if (a->mute != MUTE_NONE || a->evidence == EVIDENCE_UNCONFIRMED || a->only_for) // E5
            return;
        may_be_open = episode_is_shown(e);
        e->is_unlisted |= !may_be_open;
        e->owed_since = 0;
    }
    e->origin = origin_after(e, a->starts_at.t);
    // A peer closed the episode, but here the alert never stopped firing.
    if (e->state == EPISODE_CLOSED && e->starts_at == a->starts_at.t && a->changed_at < e->at)
        e->origin = ORIGIN_RELISTED;
    set_state(e, EPISODE_OWED); // E6
    set_caveat(e, CAVEAT_MAY_BE_OPEN, may_be_open);
    end_stage(e, STAGE_FALLEN_BACK);
    e->is_shared = false;
    e->starts_at = a->starts_at.t;
    // If the new episode has the startsAt of the previous one, only e->at distinguishes them. A
    // peer may have received the same post a little earlier, so e->at is set back a little. The
    // notification of that peer then still counts for this episode.
    dur_ns margin = e->origin == ORIGIN_SAME_START ? SAME_EPISODE_WITHIN : 0;
    time_ns began_at = e->origin == ORIGIN_RELISTED ? e->at : sub_saturated(a->changed_at, margin);
    e->at = MIN(MAX(began_at, e->at + 1), now);
}

void episode_cancel_firing(struct ledger_episode *e)
{
    if (invariant(episode_owes_firing(e)))
        set_state(e, episode_logged_state(e));
}

static void observe_firing(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    switch (e->state) {
    case EPISODE_OWED: // E6
        return;
    case EPISODE_SENT:
        if (e->starts_at == TIME_UNSET) // E4
            e->starts_at = a->starts_at.t;
        else if (!episode_is_sent(e, a)) // E3
            owe_firing(e, a, now);
        return;
    case EPISODE_NONE:
    case EPISODE_OPEN:
    case EPISODE_OWED_RESOLVED:
    case EPISODE_UNSENT:
        owe_firing(e, a, now);
        return;
    case EPISODE_RESOLVING:
    case EPISODE_RESOLVED_UNREPORTED:
    case EPISODE_CLOSED:
        if (episode_outdates_firing(e, a)) // E2
            return;
        if (e->state != EPISODE_CLOSED && a->mute != MUTE_NONE) { // E5
            e->origin = origin_after(e, a->starts_at.t);
            set_state(e, EPISODE_OPEN);
        }
        owe_firing(e, a, now);
        return;
    }
}

void episode_owe_early(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    bool was_owed = episode_owes_firing(e);
    observe_firing(e, a, now);
    if (episode_owes_firing(e) != was_owed)
        e->stage = STAGE_EARLY;
    episode_see(e, now);
}

static enum episode_state state_after_resolution(const struct ledger_episode *e,
                                                 const struct notify_alert *a,
                                                 const struct episode_policy *policy, time_ns now)
{
    if (!policy->send_resolved) // E10
        return EPISODE_CLOSED;
    if (sub_saturated(now, a->changed_at) > policy->resolved_owed_max) // E11
        return EPISODE_RESOLVED_UNREPORTED;
    if (a->evidence == EVIDENCE_LOCAL) // E11
        return EPISODE_OPEN;
    if (a->mute == MUTE_NONE || policy->send_resolved_when_muted) // E12
        return EPISODE_RESOLVING;
    // These may wait for other alerts (plan.c), and would otherwise have left before the silence.
    bool may_have_waited = a->only_for || policy->is_escalation_or_fallback;
    bool is_postponed =
        e->state == EPISODE_RESOLVING && (a->mute != MUTE_SILENCED || may_have_waited);
    return is_postponed ? EPISODE_RESOLVING : EPISODE_RESOLVED_UNREPORTED; // E12, E11
}

void episode_resolve_owed(struct ledger_episode *e)
{
    set_state(e, EPISODE_OWED_RESOLVED);
    e->is_shared = false; // a peer that has joined since got only the firing alert
}

static void observe_resolved(struct ledger_episode *e, const struct notify_alert *a,
                             const struct episode_policy *policy, time_ns now)
{
    switch (e->state) {
    case EPISODE_OWED: // E7
        episode_resolve_owed(e);
        return;
    case EPISODE_OWED_RESOLVED:
    case EPISODE_CLOSED:
        return;
    case EPISODE_NONE:
    case EPISODE_UNSENT:
        if (a->evidence == EVIDENCE_UNCONFIRMED) // E8
            return;
        set_state(e, EPISODE_UNSENT); // E9
        e->starts_at = a->starts_at.t;
        break;
    case EPISODE_SENT:
    case EPISODE_OPEN:
    case EPISODE_RESOLVING:
    case EPISODE_RESOLVED_UNREPORTED:
        if (a->evidence == EVIDENCE_UNCONFIRMED ||
            (e->state == EPISODE_SENT && episode_outdates_resolution(e, a))) // E8
            return;
        if (a->mute == MUTE_NONE && policy->send_resolved &&
            episode_follows_late_firing(e, a, policy))
            return; // E12
        set_state(e, state_after_resolution(e, a, policy, now));
        e->is_unlisted &= e->state != EPISODE_CLOSED;
        break;
    }
    e->at = MIN(MAX(e->at, a->changed_at), now);
}

// E7: makes "firing" owed for a resolved alert that no flush has seen unmuted, if a->due_at
// requires it. A notification since then suffices, unless it only had the alert as resolved.
static void owe_late_firing(struct ledger_episode *e, const struct notify_alert *a, time_ns now)
{
    if (episode_is_unsent(e))
        *e = (struct ledger_episode){.hash = e->hash, .starts_at = TIME_UNSET};
    else if (episode_is_open(e) || (e->at >= a->due_at && !e->is_unlisted))
        return;
    struct notify_alert firing = *a;
    firing.changed_at = a->due_at;
    owe_firing(e, &firing, now);
}

// Keeps was_held and expired_unmuted, for E3 and E4. Suppose that an alert expires at 10:00 while a
// peer is unreachable, and is posted again at 10:05. Upstream sends "resolved" and then "firing".
// Tocsin has sent no "resolved", but repeats the "firing", unless the peers can show that the alert
// fired throughout. Neither program sends anything for an alert that was muted at 10:00.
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

void episode_forget_hold(struct ledger_episode *e)
{
    e->was_held = e->expired_unmuted = false;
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
    bool is_cancelled = e->stage == STAGE_EARLY ? a->mute != MUTE_NONE : a->mute == MUTE_SILENCED;
    bool was_closed = e->state == EPISODE_CLOSED;
    end_stage(e, STAGE_EARLY);
    if (episode_owes_firing(e) && (is_too_old || was_sent || is_cancelled || a->is_withdrawn))
        episode_cancel_firing(e); // E0, E1
    if (a->is_resolved) {
        if (a->due_at && resolved_for <= policy->firing_owed_max)
            owe_late_firing(e, a, now);
        observe_resolved(e, a, policy, now);
    } else {
        observe_firing(e, a, now);
    }
    observe_hold(e, a);
    if (!was_closed || e->state != EPISODE_CLOSED)
        episode_see(e, now);
    return !is_too_old || a->mute != MUTE_NONE;
}

void episode_see(struct ledger_episode *e, time_ns at)
{
    e->seen_s = ledger_seconds(at);
}

// ---- this peer's requests ----------------------------------------------------------------------

static void enter(struct ledger_episode *e, enum episode_state state, const struct notify_alert *a,
                  time_ns planned_at)
{
    set_state(e, state);
    e->owed_since = 0;
    e->starts_at = a->starts_at.t;
    e->at = MAX(e->at, planned_at);
}

static void note_listing(struct ledger_episode *e, const struct notify_alert *a)
{
    if (role_concerns_incident(a->role) && !a->is_cut)
        e->is_unlisted = false;
}

// E13
static void firing_delivered(struct ledger_episode *e, const struct notify_alert *a,
                             time_ns planned_at)
{
    bool is_later_episode = e->at > planned_at;
    switch (e->state) {
    case EPISODE_OWED:
    case EPISODE_OWED_RESOLVED:
        if (is_later_episode)
            e->caveat = CAVEAT_MAY_BE_OPEN;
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
    case EPISODE_RESOLVED_UNREPORTED:
        e->at = MAX(e->at, planned_at);
        return;
    }
}

// E15: a peer has sent "firing" during the request, which may have arrived after it.
static bool reopen_if_crossed(struct ledger_episode *e, time_ns planned_at)
{
    if (e->state != EPISODE_SENT || e->at <= planned_at)
        return false;
    set_state(e, EPISODE_OPEN);
    e->origin = ORIGIN_RELISTED;
    return true;
}

// E15
static void resolved_delivered(struct ledger_episode *e, const struct notify_alert *a,
                               time_ns planned_at)
{
    if (e->state == EPISODE_OWED_RESOLVED)
        e->at = MAX(e->at, planned_at);
    if (episode_owes_firing(e)) {
        e->caveat = CAVEAT_NONE;
    } else if (!reopen_if_crossed(e, planned_at)) {
        bool is_unseen_start = e->starts_at != TIME_UNSET && a->starts_at.t > e->starts_at;
        e->is_unlisted = episode_is_shown(e) ? is_unseen_start : a->role == ROLE_RESOLVED;
        enter(e, EPISODE_CLOSED, a, planned_at);
        set_caveat(e, CAVEAT_CUT, a->is_cut && (a->is_unlisted || a->role == ROLE_RESOLVED));
    }
}

void episode_delivered(struct ledger_episode *e, const struct notify_alert *a, time_ns planned_at)
{
    note_listing(e, a);
    e->was_held &= a->is_held || !role_concerns_incident(a->role);
    switch (a->role) {
    case ROLE_NEW_FIRING:
    case ROLE_LATE_FIRING:
        firing_delivered(e, a, planned_at);
        return;
    case ROLE_FIRING: // E14
        // A peer may have logged the resolution of an earlier episode during the request.
        if (e->state == EPISODE_SENT ||
            ((a->starts_at.t > e->starts_at || episode_awaits_resend(e, a)) && e->at <= planned_at))
            enter(e, EPISODE_SENT, a, planned_at);
        else if (e->state == EPISODE_CLOSED || // or has shared a debt for the listed one
                 (episode_owes_firing(e) && a->starts_at.t == e->starts_at && !a->is_resolved))
            firing_delivered(e, a, planned_at);
        return;
    case ROLE_NEW_RESOLVED:
    case ROLE_RESOLVED:
        resolved_delivered(e, a, planned_at);
        return;
    case ROLE_RESENT:
        if (!a->is_cut)
            reopen_if_crossed(e, planned_at);
        return;
    case ROLE_MUTED:
    case ROLE_OMITTED: // E16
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

// E17
void episode_note_no_response(struct ledger_episode *e, const struct notify_alert *a,
                              time_ns planned_at)
{
    note_listing(e, a);
    if (!role_is_page(a->role))
        return;
    if (episode_owes_firing(e))
        e->caveat = CAVEAT_MAY_BE_OPEN;
    else if (episode_is_unsent(e))
        enter(e, EPISODE_OPEN, a, planned_at);
}

// E17
void episode_note_crash(struct ledger_episode *e)
{
    if (!episode_owes_firing(e))
        return;
    e->caveat = CAVEAT_MAY_BE_OPEN;
    e->is_unlisted = false;
}

// E23. An episode from a log entry that has only hashes is not kept, since such an entry may list
// alerts that resolved long ago.
void episode_check_listed(struct ledger_episode *e, time_ns planned_at, time_ns kept_since,
                          bool is_whole)
{
    if (e->state != EPISODE_SENT)
        return;
    if (e->at >= planned_at) {
        e->caveat = CAVEAT_NONE;
    } else if (e->at < kept_since || e->starts_at == TIME_UNSET) {
        set_state(e, EPISODE_OPEN);
        e->at = planned_at;
    } else {
        set_caveat(e, CAVEAT_LACKING, is_whole && e->seen_s < ledger_seconds(planned_at));
    }
}

// ---- the notification log ----------------------------------------------------------------------

// E21
struct ledger_episode episode_as_logged(struct ledger_episode e)
{
    bool was_closed = episode_owes_firing(&e) && !episode_may_be_open(&e) && !e.is_unlisted;
    if (!was_closed || (e.state == EPISODE_OWED && e.origin != ORIGIN_NEW_START)) {
        set_state(&e, episode_logged_state(&e));
        return e;
    }
    // "Resolved" was about an earlier episode, whose start is not kept. Any earlier time says that.
    if (e.state == EPISODE_OWED)
        e.starts_at--;
    set_state(&e, EPISODE_CLOSED);
    e.is_unlisted = true;
    return e;
}

// E18: fills in the times of `logged` if it comes from a log entry that has only hashes, such as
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
    set_caveat(e, CAVEAT_MAY_BE_OPEN, logged->state != EPISODE_CLOSED);
    e->is_unlisted &= logged->is_unlisted || logged->state == EPISODE_CLOSED;
    if (logged->state == EPISODE_OPEN && logged->origin == ORIGIN_RELISTED &&
        logged->starts_at >= e->starts_at && e->origin != ORIGIN_SAME_START)
        e->origin = ORIGIN_RELISTED;
}

void episode_merge(struct ledger_episode *e, struct ledger_episode logged)
{
    assume_current(&logged, e);
    if (!episode_replaces(&logged, e)) { // E20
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
                                  logged.at < DUR_SECONDS(e->seen_s + 1) + SAME_EPISODE_WITHIN
                            : e->state == EPISODE_UNSENT && !episode_is_later(&logged, e);
    if (is_sent && !episode_owes_firing(e) && e->state != EPISODE_SENT)
        e->origin = origin_after(e, logged.starts_at);
    if (logged.state == EPISODE_OPEN)
        e->origin = logged.origin;
    if (!episode_owes_firing(e) || logged.starts_at != TIME_UNSET)
        e->starts_at = logged.starts_at;
    e->is_unlisted = logged.is_unlisted && (e->is_unlisted || !episode_is_shown(e));
    e->owed_since = 0;
    e->was_held &= logged.state == EPISODE_OPEN || logged.state == EPISODE_RESOLVED_UNREPORTED;
    set_state(e, is_sent && has_resolved ? EPISODE_RESOLVING : logged.state); // E19
    set_caveat(e, CAVEAT_CUT, logged.caveat == CAVEAT_CUT);
    e->at = logged.at;
    e->seen_s = MAX(e->seen_s, logged.seen_s);
}

// E24
void episode_date_after(struct ledger_episode *e, const struct ledger_episode *closed)
{
    e->at = MAX(e->at, closed->at + 1);
}

// E24. The destination may show either state, so the next flush sends the true one.
void episode_cross(struct ledger_episode *e, const struct ledger_episode *closed)
{
    episode_date_after(e, closed);
    if (closed->starts_at >= e->starts_at)
        set_state(e, EPISODE_RESOLVING);
}

// E25
void episode_owe_cut_resolution(struct ledger_episode *e, const struct ledger_episode *closed)
{
    set_state(e, EPISODE_RESOLVING);
    episode_date_after(e, closed);
}

// E26
void episode_mark_open(struct ledger_episode *e)
{
    set_state(e, EPISODE_OPEN);
}

// ---- debts and fallbacks -----------------------------------------------------------------------

// E22
bool episode_adopt(struct ledger_episode *e, struct ledger_episode owed_page, time_ns sent_at)
{
    if (episode_owes_firing(e)) {
        e->is_shared |= e->starts_at <= owed_page.starts_at;
        if (owed_page.stage == STAGE_FALLEN_BACK && e->starts_at == owed_page.starts_at &&
            e->at < add_saturated(owed_page.at, SAME_EPISODE_WITHIN))
            episode_fall_back(e);
        if (owed_page.owed_since && (sent_at < owed_page.at || e->starts_at == owed_page.starts_at))
            e->owed_since = MIN(e->owed_since ?: MONO_NEVER, owed_page.owed_since);
        return false;
    }
    // A flush before the debt arrived may have seen the resolution, which shows no delivery. A debt
    // from after that resolution may be from a post that a paused peer read late; startsAt decides.
    struct ledger_episode known = *e;
    if ((e->state == EPISODE_RESOLVING || e->state == EPISODE_RESOLVED_UNREPORTED) &&
        sent_at < owed_page.at && owed_page.at <= e->at)
        episode_mark_open(&known);
    if (!episode_is_unsent(e))
        episode_merge(&owed_page, known);
    if (!episode_is_owed_page(&owed_page))
        return false;
    *e = owed_page;
    e->is_shared = true;
    return true;
}

void episode_mark_shared(struct ledger_episode *e)
{
    e->is_shared = true;
}

bool episode_date_page(struct ledger_episode *e, mono_ns owed_since)
{
    if (e->owed_since == owed_since)
        return false;
    e->owed_since = owed_since;
    e->is_shared = false;
    return true;
}

void episode_fall_back(struct ledger_episode *e)
{
    if (episode_owes_firing(e))
        e->stage = STAGE_FALLEN_BACK;
}

// ---- edits and upkeep --------------------------------------------------------------------------

// E27
void episode_move(struct ledger_episode *e, struct ledger_episode *from)
{
    if (e->state == EPISODE_NONE || (episode_owes_firing(from) && from->at > e->at))
        *e = *from;
    else if (episode_logged_state(from) == from->state)
        episode_merge(e, *from);
    episode_retire(from);
}

// E28. While a rename is rolled out, peers notify the destination under both names.
void episode_inherit(struct ledger_episode *e, const struct ledger_episode *from)
{
    bool was_listed = episode_is_delivered(from) && !from->is_unlisted;
    bool is_outdated = episode_is_unsent(e) || (e->state == EPISODE_CLOSED && e->at < from->at) ||
                       (e->caveat == CAVEAT_CUT && was_listed);
    bool is_taken = from->state == EPISODE_CLOSED ? e->state == EPISODE_NONE
                                                  : episode_is_open(from) && is_outdated;
    if (is_taken) {
        *e = *from;
        e->origin = ORIGIN_FIRST;
        if (e->state == EPISODE_SENT)
            episode_mark_open(e);
    } else if (was_listed && episode_is_shown(e)) {
        e->is_unlisted = false;
        set_caveat(e, CAVEAT_MAY_BE_OPEN, true);
    }
}

// E29
void episode_retire(struct ledger_episode *e)
{
    set_state(e, EPISODE_UNSENT);
}

// E30
void episode_suppress(struct ledger_episode *e)
{
    set_state(e, EPISODE_RESOLVED_UNREPORTED);
}

// E31
void episode_close(struct ledger_episode *e)
{
    set_state(e, EPISODE_CLOSED);
}
