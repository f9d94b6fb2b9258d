// SPDX-License-Identifier: Apache-2.0
// wait.h: the time that one alert must wait before an escalation or a fallback notifies it.
//
//           ┌── muted ──► PAUSED ─┐
//           │◄─ unmuted ──────────┘
//   NONE ─► RUNNING ── the whole wait is served ──► OVER ── resolves ──► NONE
//           │◄─ returns in time ──┐
//           └─ resolves ─► RESOLVED ── does not return ──► NONE
//
// An alert returns in time if its wait would not have ended yet. It is flapping from then on, and
// has a whole wait for each further return. An alert that is resolved for longer than it fires
// would otherwise never escalate.
//
// A group's waits are stored in one ledger record, which has no destination and is never logged, so
// each peer counts by itself. The notification log still deduplicates what follows a wait.
#pragma once
#include "notify/ledger/ledger.h"

enum wait_state { WAIT_NONE, WAIT_RUNNING, WAIT_PAUSED, WAIT_RESOLVED, WAIT_OVER }; // stored

struct wait {
    enum wait_state state;
    // When it began, or the alert returned or resolved, or it was over. A pause leaves this as it
    // is, so that it shows whether an acknowledgement came during the wait.
    time_ns since;
    dur_ns served; // so far; while it runs, the time from `since` is added, so it may be negative
    bool is_flapping; // the alert has resolved and returned during this wait
};

// What is known about an alert now.
struct wait_facts {
    dur_ns length;         // the whole wait
    dur_ns check_interval; // how long ago a muting may have begun that is seen only now
    time_ns changed_at;    // when the alert began to fire, or resolved
    time_ns restart_at;    // a wait from before this time begins again; 0: none
    bool is_resolved, is_muted;
    bool is_held; // a wait that is served is not over yet, because others are about to end
};

struct wait wait_advance(struct wait w, const struct wait_facts *facts, time_ns now);
// Returns whether the wait is over, and no later fact has begun a new one.
bool wait_is_over(const struct wait *w, const struct wait_facts *facts);
time_ns wait_ends_at(const struct wait *running, dur_ns length); // it may be in the past
dur_ns wait_left(const struct wait *w, dur_ns length, time_ns now);

// ---- in the ledger -----------------------------------------------------------------------------

struct ledger_record *waits_find(const struct ledger *l, const struct notify_group *g); // or NULL
struct ledger_record *waits_add(struct ledger *l, const struct notify_group *g);

struct wait waits_get(const struct ledger_record *waits, uint64_t hash); // `waits` may be NULL
// The ledger keeps the wait at least until `needed_until`, and saves it if it has changed.
void waits_set(struct ledger_edit *edit, uint64_t hash, struct wait w, time_ns needed_until);
