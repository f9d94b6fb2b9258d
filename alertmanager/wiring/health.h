// SPDX-License-Identifier: Apache-2.0
// health.h: the current health problems, and their effect on notifications.
//
// Nothing is monitored in the background. Each part keeps its own failure state, which is read when
// a metric or a page needs it.
#pragma once
#include "alertmanager/wiring/am.h"

enum health_problem_kind {
    PROBLEM_RECEIVER,      // an integration fails to deliver notifications
    PROBLEM_STATE,         // one of the states, or the history, can't be written to the disk
    PROBLEM_LOSS,          // stored data was damaged, unreadable, left out or dropped
    PROBLEM_PEER,          // a peer is unreachable
    PROBLEM_CONFIGURATION, // the last reload failed, or the overlay has a mistake
    PROBLEM_FILE,          // a secret or certificate is unusable
    PROBLEM_MEMORY,        // new alerts of a name are rejected
    PROBLEM_INTERNAL,      // an invariant has failed
    PROBLEM_SAFE_MODE,     // the process has started after repeated crashes
    PROBLEM_SENDER,        // its clock is behind
    PROBLEM_WEB_CONFIG,    // --web.config.file has a mistake
    PROBLEM_SHARING,       // alerts are kept from peers, because any host could be a peer
    PROBLEM_ACCESS,        // --web.access-file has a mistake, or a sender is rejected
    PROBLEM_KIND_COUNT
};

str health_problem_kind_str(enum health_problem_kind kind); // "receiver", "state", …
str safe_mode_meaning(enum safe_mode mode); // explains its effect, and how to leave it

struct health_problem {
    enum health_problem_kind kind;
    str name;      // e.g. "team-x/webhook[0]", "silences", "10.0.0.7:9094", a path or an alert name
    time_ns since; // TIME_UNSET: not known
    str error;     // the latest error, without secrets; may be empty
    str meaning;   // the effect on notifications, as text for users
    bool is_untried; // a receiver that may work again; it is shown, but is in no count or metric
};

#define HEALTH_PROBLEMS_MAX 1000 // further problems are only counted

struct health_problems {
    struct health_problem *items; // sorted by kind, the oldest of each kind first
    size_t count;
    size_t by_kind[PROBLEM_KIND_COUNT];
    size_t hanging_count; // integrations with a hanging request; they are not in by_kind
};

// Returns the current health problems. Their strings are in `mem`, or valid until the next event
// loop iteration.
struct health_problems health_problems_now(struct am *am, struct arena *mem);
