// SPDX-License-Identifier: Apache-2.0
// episode.h: what one destination has received, and is still owed, about one alert.
//
// An episode is one firing period of a label set. A resolution that a flush has seen separates two
// episodes. A different startsAt does not, because replicas of a sender disagree about startsAt.
// The exception is an episode that a person has acknowledged: a later startsAt then begins a new
// episode, since that person may assume that the outage is over.
//
//          fires          delivered           resolves                delivered
//   NONE ─────────► OWED ───────────► SENT ──────────────► RESOLVING ───────────► CLOSED
//    │               │ resolves        │ left out           ▲  ▲  ▲
//    │ resolves      ▼                 ▼          resolves  │  │  │ posted again, unmuted
//    ▼         OWED_RESOLVED          OPEN ─────────────────┘  │ SUPPRESSED
//   UNSENT           └──────────── delivered as firing ────────┘
//
// The first row that fits decides, and test_episode.c has cases for each. "Owed" is OWED or
// OWED_RESOLVED, and "shown" is SENT, OPEN, RESOLVING or SUPPRESSED.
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
// E12  shown        resolved; only a silence cancels RESOLVING        RESOLVING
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
// Every function here is pure: one per input, without clock, I/O or allocation.
#pragma once
#include "notify/notify.h"

enum episode_state {       // the numbers are stored and gossiped
    EPISODE_NONE,          // the ledger has no entry for the alert
    EPISODE_OWED,          // "firing" is owed
    EPISODE_OWED_RESOLVED, // "firing" is owed, and "resolved" after it
    EPISODE_SENT,          // the destination shows the alert as firing
    EPISODE_OPEN,          // the destination may show it; the latest notification left it out
    EPISODE_RESOLVING,     // "resolved" is owed
    EPISODE_SUPPRESSED,    // resolved while muted; the destination may still show it as firing
    EPISODE_CLOSED,        // resolved, and the destination needs nothing more
    EPISODE_UNSENT,        // resolved, and the destination never received it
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
    // While "firing" is owed: an earlier request may have delivered the alert already. In
    // EPISODE_CLOSED: the resolution was left out, since no known request had listed the alert.
    bool may_be_open : 1;
    bool is_early : 1; // see episode_owe_early
    // No request has listed the alert as firing; a shortened one may have counted it. In
    // EPISODE_CLOSED: it was only mentioned as resolved, which settles no peer's debt.
    bool is_unlisted : 1;
    bool has_fallen_back : 1; // the fallback has got the episode that is owed
    // These are neither stored nor logged.
    bool is_shared : 1;   // the peers have this debt
    bool was_lacking : 1; // this peer sent the last notification, and did not have the alert
    bool was_held : 1;    // a flush saw it held and unmuted; its return or end is not notified yet
    bool expired_unmuted : 1; // likewise, and it has not returned; no log entry resets this
};

struct episode_policy {
    bool send_resolved, send_resolved_when_muted;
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

void episode_clear_stale_flags(struct ledger_episode *e); // those that its state does not have

bool episode_owes_firing(const struct ledger_episode *e);
// Like episode_owes_firing, but false for an episode that was delivered and is only listed again.
bool episode_is_debt(const struct ledger_episode *e);
// Returns the flush at which a page became due that is not accepted yet, or 0. A page is a "firing"
// or a reminder. The time is only kept if the receiver has a fallback.
mono_ns episode_owed_since(const struct ledger_episode *e);
// Returns whether the destination may still need a notification about the alert.
bool episode_is_open(const struct ledger_episode *e);
// Returns whether the destination may show the alert as firing, now or later: episode_is_open is
// true, or the state is EPISODE_SUPPRESSED.
bool episode_is_shown(const struct ledger_episode *e);
// Returns whether the end of a hold is notified even if the alert has been muted since it began.
bool episode_owes_expiry(const struct ledger_episode *e);
// Returns whether the destination shows this episode of the alert as firing, and no earlier one.
bool episode_is_sent(const struct ledger_episode *e, const struct notify_alert *a);
// Returns whether `other`, from a record under another group key, shows that the destination has
// accepted the "firing" that `debt` owes.
bool episode_has_paid(const struct ledger_episode *other, const struct ledger_episode *debt);
// Returns whether such an episode makes the "firing" of `owed` needless. Unlike episode_has_paid,
// it accepts another sender's startsAt while the alert fires.
bool episode_cancels(const struct ledger_episode *other, const struct ledger_episode *owed);

// Updates the episode when a flush or an attempt sees the alert. Returns false if an owed
// notification was too old and is given up.
bool episode_observe(struct ledger_episode *e, const struct notify_alert *a,
                     const struct episode_policy *policy, time_ns now);

// Makes "firing" owed for a firing alert before its group's first flush. episode_awaits_flush
// returns true from then until a flush sees the alert.
void episode_owe_early(struct ledger_episode *e, const struct notify_alert *a, time_ns now);
bool episode_awaits_flush(const struct ledger_episode *e);

void episode_cancel_firing(struct ledger_episode *e); // requires episode_owes_firing
void episode_resolve_owed(struct ledger_episode *e);  // likewise

// Returns how the next notification lists an alert that has just been observed. A muted alert is
// never listed as firing.
enum notify_role episode_role(const struct ledger_episode *e, const struct notify_alert *a,
                              const struct episode_policy *policy);

// Updates the episode after the destination has accepted a notification. The notification was
// planned at `planned_at`, and had the alert in a->role. Later flushes and peers may have changed
// the episode during the request.
void episode_delivered(struct ledger_episode *e, const struct notify_alert *a, time_ns planned_at);

// Updates the episode after a request that had the alert in a->role got no response. The request
// may have arrived.
void episode_note_no_response(struct ledger_episode *e, const struct notify_alert *a,
                              time_ns planned_at);

// Returns the state that a log entry records for the episode, or EPISODE_NONE if it omits the
// episode.
enum episode_state episode_logged_state(const struct ledger_episode *e);

// Returns the episode with that state. If "resolved" was accepted while "firing" is owed, the
// result is a mention instead, so that no peer sends that again.
struct ledger_episode episode_as_logged(struct ledger_episode e);

// Merges the state `logged` from a notification log entry.
void episode_merge(struct ledger_episode *e, struct ledger_episode logged);

// Takes over a peer's debt, unless `e` shows that it is paid. Returns whether it is new here.
// `sent_at` is the time of the last notification to that destination.
bool episode_adopt(struct ledger_episode *e, struct ledger_episode debt, time_ns sent_at);
