// SPDX-License-Identifier: Apache-2.0
// episode.h: what one destination has received, and is still owed, about one alert.
//
// An episode is one firing period of a label set. A resolution that a flush has seen separates two
// episodes. A different startsAt does not, because replicas of a sender disagree about startsAt.
// The exception is an acknowledged episode: a later startsAt that the acknowledgement does not
// cover begins a new one, so that the person on call is paged before any escalation.
//
//          fires          delivered           resolves                delivered
//   NONE ─────────► OWED ───────────► SENT ──────────────► RESOLVING ───────────► CLOSED
//    │               │ resolves        │ left out           ▲  ▲  ▲
//    │ resolves      ▼                 ▼          resolves  │  │  │ posted again, unmuted
//    ▼         OWED_RESOLVED          OPEN ─────────────────┘  │ SUPPRESSED
//   UNSENT           └──────────── delivered as firing ────────┘
//
// The first row that fits decides, and test_episode.c has cases for those with a condition. "Owed"
// is OWED or OWED_RESOLVED, and "shown" is SENT, OPEN, RESOLVING or SUPPRESSED.
//
//      state        a flush sees the alert                            result
// E0   owed early   muted                                             nothing is owed; next row
// E1   owed         silenced, withdrawn, too old, or over once sent   nothing is owed; next row
// E2   resolved     firing, by a copy older than the resolution       unchanged
// E3   SENT         firing again, after an acknowledged or held one   OWED
// E4   SENT         firing                                            SENT
//                   so after a hold, with a peer still unreachable    SENT, and a repeat is due
// E5   not owed     firing, but muted or unconfirmed                  OPEN if a resolution was due
// E6   any          firing                                            OWED
// E7   owed         resolved; with due_at, "firing" is owed first     OWED_RESOLVED
// E8   any          resolved, but unconfirmed or an earlier episode   unchanged
// E9   NONE         resolved                                          UNSENT
// E10  shown        resolved, and send_resolved is off                CLOSED
// E11  shown        resolved while muted, or too long ago             SUPPRESSED
//                   stored, and expired in safe mode beside peers     OPEN
// E12  shown        resolved; only a silence may cancel RESOLVING     RESOLVING
//
//      state        a request lists the alert                         result
// E13  any          as newly firing, and is accepted                  SENT; RESOLVING if it is over
// E14  SENT         as still firing, and is accepted                  SENT, with its startsAt
//      CLOSED       likewise, after a peer's "resolved"               RESOLVING
// E15  any          as resolved, and is accepted                      CLOSED, unless it fired since
// E16  SENT         not, as it is muted or overdue, and is accepted   OPEN
// E17  any          as newly firing, and gets no response             the destination may show it
//
//      state        a log entry has                                   result
// E18  any          the alert without an episode                      the current one; next row
// E19  any          a state that is not older                         that state
// E20  any          an older state; a mention of what is owed         unchanged
// E21  owed         (this peer writes the entry)                      see episode_as_logged
//
//      state        a peer shares a debt                              result
// E22  not owed     that the state would not replace by E19           that debt
//
//      state        other inputs                                      result
// E23  SENT         this peer's notification has lacked the alert     SENT for a while, then OPEN
// E24  shown        a peer's "resolved" has crossed this "firing"     dated after that "resolved"
//                   likewise, and is about this episode or a later    the same, and RESOLVING
// E25  shown        a peer's max_alerts has cut its resolution        RESOLVING
// E26  any          a log entry lacks it, or an old file has a mark   OPEN
// E27  any          an edit changes its group key or a URL's token    moved, and then E29
// E28  not shown    an edit gives it another destination's episode    that one; OPEN for SENT
//      shown        likewise, and a request has listed that one       the destination may show it
// E29  any          an edit has passed it to another record           UNSENT
// E30  SENT         it resolves, and its destination is removed       SUPPRESSED
// E31  UNSENT       it is a wait of release 0.2.1, and is imported    CLOSED
//
// Only episode.c changes an episode, with one function per input; episode_query.c reads one. No
// function uses a clock, I/O or allocation.
#pragma once
#include "notify/notify.h"

enum episode_state {             // the numbers are stored and gossiped
    EPISODE_NONE,                // the ledger has no entry for the alert
    EPISODE_OWED,                // "firing" is owed
    EPISODE_OWED_RESOLVED,       // "firing" is owed, and "resolved" after it
    EPISODE_SENT,                // the destination shows the alert as firing
    EPISODE_OPEN,                // the destination may show it; the latest notification left it out
    EPISODE_RESOLVING,           // "resolved" is owed
    EPISODE_RESOLVED_UNREPORTED, // resolved while muted; the destination may still show it as
                                 // firing
    EPISODE_CLOSED,              // resolved, and the destination needs nothing more
    EPISODE_UNSENT,              // resolved, and the destination never received it
};

// How an episode differs from the previous one. The numbers are stored.
enum episode_origin {
    ORIGIN_FIRST,     // the ledger knows no earlier episode
    ORIGIN_NEW_START, // it has a later startsAt
    // The episode has the same startsAt and only `at` differs, as when an alert expires and is
    // resent.
    ORIGIN_SAME_START,
    // The episode is not new: it was sent, and then left out of a notification or closed.
    ORIGIN_RELISTED,
};

// How the destination may differ from what the state says. Each belongs to one kind of state.
enum episode_caveat {
    CAVEAT_NONE,
    CAVEAT_MAY_BE_OPEN, // owed: an earlier request may have delivered the alert already
    // SENT: this peer sent the last notification, and did not have the alert. It is not stored.
    CAVEAT_LACKING,
    CAVEAT_CUT, // CLOSED: the resolution was left out, since no known request had listed the alert
};

enum episode_stage { // of an owed "firing"; any other state has STAGE_DUE
    STAGE_DUE,
    STAGE_EARLY,       // an old alert waits for its first flush; see episode_owe_early
    STAGE_FALLEN_BACK, // the fallback has got the episode
};

struct ledger_episode {
    uint64_t hash;      // labels_xxh64; the first member, for sort_by_hash
    time_ns starts_at;  // by the sender's clock; TIME_UNSET: from a log entry without episodes
    time_ns at;         // when the alert changed, or a notification last listed it
    mono_ns owed_since; // see episode_owed_since
    // Unix time of the last flush or notification that had the alert. Once the episode is closed,
    // only accepted notifications count.
    uint32_t seen_s;
    enum episode_state state : 8;
    enum episode_origin origin : 8;
    enum episode_caveat caveat : 4;
    enum episode_stage stage : 4;
    // No request has listed the episode as firing. A shortened one may have counted it, which is
    // as good once it is closed. A closed, unlisted episode settles no peer's debt.
    bool is_unlisted : 1;
    // These are neither stored nor logged.
    bool is_shared : 1; // the peers have this debt
    bool was_held : 1;  // a flush saw it held and unmuted; its return or end is not notified yet
    // Likewise, but no log entry resets this. If the alert expires at 10:00, a peer lists it at
    // 10:01 and a silence begins at 10:02, the end of the hold is still notified.
    bool expired_unmuted : 1;
};

static inline uint32_t ledger_seconds(time_ns t)
{
    return (uint32_t)CLAMP(t / DUR_SECONDS(1), 0, (int64_t)UINT32_MAX);
}

struct episode_policy {
    bool send_resolved, send_resolved_when_muted;
    bool is_escalation_or_fallback; // the group is an escalation's or a fallback's
    // A resent resolution is listed again, as upstream does. A receiver that names an incident by
    // the listed alerts would otherwise open a new one, and never close the first. Alerts that
    // resolved before this time belong to an earlier incident. TIME_MAX: none is listed.
    time_ns lists_resent_since;
    time_ns backlog_sent_at; // resolutions with this `at` are listed again (plan_backlog_sent_at)
    dur_ns firing_owed_max, resolved_owed_max; // both count from the resolution
    // A resolved alert that was delivered as firing after this time is still listed as firing.
    time_ns late_firing_since;
    time_ns sent_at; // of the last accepted notification
};

// ---- reading -----------------------------------------------------------------------------------

static inline bool episode_owes_firing(const struct ledger_episode *e)
{
    return e->state == EPISODE_OWED || e->state == EPISODE_OWED_RESOLVED;
}

static inline bool episode_may_be_open(const struct ledger_episode *e)
{
    return e->caveat == CAVEAT_MAY_BE_OPEN;
}

// Returns whether the destination has never got the alert, and is owed nothing.
static inline bool episode_is_unsent(const struct ledger_episode *e)
{
    return e->state == EPISODE_NONE || e->state == EPISODE_UNSENT;
}

// Returns whether the destination has got "firing", and no "resolved" yet.
static inline bool episode_is_delivered(const struct ledger_episode *e)
{
    return e->state == EPISODE_SENT || e->state == EPISODE_RESOLVING;
}

// Returns whether the destination may show the alert, and no flush has seen it resolved.
static inline bool episode_awaits_resolution(const struct ledger_episode *e)
{
    return e->state == EPISODE_SENT || e->state == EPISODE_OPEN;
}

// Returns whether the last flush that had the alert has seen it resolved.
static inline bool episode_has_resolved(const struct ledger_episode *e)
{
    return e->state != EPISODE_NONE && e->state != EPISODE_OWED && !episode_awaits_resolution(e);
}

// Returns whether the destination may still need a notification about the alert.
static inline bool episode_is_open(const struct ledger_episode *e)
{
    return episode_owes_firing(e) || episode_awaits_resolution(e) || e->state == EPISODE_RESOLVING;
}

// Returns whether the destination may show the alert as firing, now or later.
static inline bool episode_is_shown(const struct ledger_episode *e)
{
    return episode_is_open(e) || e->state == EPISODE_RESOLVED_UNREPORTED;
}

// The invariant: the caveat and the stage belong to the state.
bool episode_is_legal(const struct ledger_episode *e);
// Like episode_owes_firing, but false for an episode that was delivered and is only listed again.
bool episode_is_owed_page(const struct ledger_episode *e);
// Returns the flush at which a page became due that is not accepted yet, or 0. A page is a "firing"
// or a reminder. The time is only kept if the receiver has a fallback.
mono_ns episode_owed_since(const struct ledger_episode *e);
// Returns whether the end of a hold is notified even if the alert has been muted since it began.
bool episode_owes_expiry(const struct ledger_episode *e);
// Returns whether the destination shows this episode of the alert as firing, and no earlier one.
bool episode_is_sent(const struct ledger_episode *e, const struct notify_alert *a);
// Returns whether `other`, from a record under another group key, shows that the destination has
// accepted the "firing" that `debt` owes.
bool episode_has_delivered(const struct ledger_episode *other,
                           const struct ledger_episode *owed_page);
// Returns whether such an episode makes the "firing" of `owed` needless. Unlike
// episode_has_delivered, it accepts another sender's startsAt while the alert fires.
bool episode_cancels(const struct ledger_episode *other, const struct ledger_episode *owed);

// Returns how the next notification lists an alert that has just been observed. A muted alert is
// never listed as firing.
enum notify_role episode_role(const struct ledger_episode *e, const struct notify_alert *a,
                              const struct episode_policy *policy);

// Returns the state that a log entry records for the episode, or EPISODE_NONE if it omits the
// episode.
enum episode_state episode_logged_state(const struct ledger_episode *e);

// ---- inputs ------------------------------------------------------------------------------------

// Updates the episode when a flush or an attempt sees the alert. Returns false if an owed
// notification was too old and is given up.
bool episode_observe(struct ledger_episode *e, const struct notify_alert *a,
                     const struct episode_policy *policy, time_ns now);

// Makes "firing" owed for a firing alert before its group's first flush. episode_awaits_flush
// returns true from then until a flush sees the alert.
void episode_owe_early(struct ledger_episode *e, const struct notify_alert *a, time_ns now);
bool episode_awaits_flush(const struct ledger_episode *e);

void episode_cancel_firing(struct ledger_episode *e);   // requires episode_owes_firing
void episode_resolve_owed(struct ledger_episode *e);    // likewise
void episode_forget_hold(struct ledger_episode *e);     // a peer had the alert firing throughout
void episode_see(struct ledger_episode *e, time_ns at); // sets seen_s

// Updates the episode after the destination has accepted a notification. The notification was
// planned at `planned_at`, and had the alert in a->role. Later flushes and peers may have changed
// the episode during the request.
void episode_delivered(struct ledger_episode *e, const struct notify_alert *a, time_ns planned_at);

// Updates the episode after a request that had the alert in a->role got no response. The request
// may have arrived.
void episode_note_no_response(struct ledger_episode *e, const struct notify_alert *a,
                              time_ns planned_at);

// The same for a loaded episode, if a request was under way when the process ended.
void episode_note_crash(struct ledger_episode *e);

// Call it for each episode of the record after a delivered notification. A sent one that it has
// lacked stays sent if a peer has listed it since `kept_since`; otherwise two peers with different
// alerts would keep notifying in turn. `is_whole` is false if the notification was shortened.
void episode_check_listed(struct ledger_episode *e, time_ns planned_at, time_ns kept_since,
                          bool is_whole);

// Returns the episode with its episode_logged_state. If "resolved" was accepted while "firing" is
// owed, the result is a mention instead, so that no peer sends that again.
struct ledger_episode episode_as_logged(struct ledger_episode e);

// Merges the state `logged` from a notification log entry.
void episode_merge(struct ledger_episode *e, struct ledger_episode logged);
// These replace episode_merge where a peer's "resolved" may not have closed the episode.
void episode_date_after(struct ledger_episode *e, const struct ledger_episode *closed);
void episode_cross(struct ledger_episode *e, const struct ledger_episode *closed);
void episode_owe_cut_resolution(struct ledger_episode *e, const struct ledger_episode *closed);
void episode_mark_open(struct ledger_episode *e); // the destination may or may not show the alert

// Takes over a peer's debt, unless `e` shows that it is paid. Returns whether it is new here.
// `sent_at` is the time of the last notification to that destination.
bool episode_adopt(struct ledger_episode *e, struct ledger_episode owed_page, time_ns sent_at);
void episode_mark_shared(struct ledger_episode *e);
// Sets episode_owed_since, and returns whether that has changed it.
bool episode_date_page(struct ledger_episode *e, mono_ns owed_since);
void episode_fall_back(struct ledger_episode *e); // the fallback has got what is owed

// The rows E27 to E31.
void episode_move(struct ledger_episode *e, struct ledger_episode *from);
void episode_inherit(struct ledger_episode *e, const struct ledger_episode *from);
void episode_retire(struct ledger_episode *e);
void episode_suppress(struct ledger_episode *e);
void episode_close(struct ledger_episode *e);
