// SPDX-License-Identifier: Apache-2.0
// health.h: what does not work now, and what that means for notifications.
//
// Nothing is watched for this: the parts that fail know it, and are asked when a metric or a page
// is.
#pragma once
#include "alertmanager/wiring/am.h"

enum health_problem_kind {
    PROBLEM_RECEIVER,      // an integration does not take notifications
    PROBLEM_STATE,         // one of the states, or the history, can't be written to the disk
    PROBLEM_LOSS,          // stored data was damaged, unreadable, left out or dropped
    PROBLEM_PEER,          // nobody answers where a peer should be
    PROBLEM_CONFIGURATION, // the last one read was bad
    PROBLEM_MEMORY,        // new alerts of a name are rejected
    PROBLEM_INTERNAL,      // an invariant has failed
    PROBLEM_SAFE_MODE,     // the process has started after repeated crashes
    PROBLEM_KIND_COUNT
};

str health_problem_kind_str(enum health_problem_kind kind); // "receiver", "state", …
str safe_mode_meaning(enum safe_mode mode);                 // its effect, and how to leave it

struct health_problem {
    enum health_problem_kind kind;
    str name;      // "team-x/webhook[0]", "silences", "10.0.0.7:9094", the configuration's path, an
                   // alert name
    time_ns since; // TIME_UNSET: not known
    str error;     // the last one, without secrets; may be empty
    str meaning;   // for notifications, in words for people
};

#define HEALTH_PROBLEMS_MAX 1000 // that are described; all are counted

struct health_problems {
    struct health_problem *items; // in the order of kinds, the oldest of each first
    size_t count;
    size_t by_kind[PROBLEM_KIND_COUNT];
};

// Returns the current health problems. Texts live in mem, or until the loop's next turn.
struct health_problems health_problems_now(struct am *am, struct arena *mem);
