// SPDX-License-Identifier: Apache-2.0
// troubles.h: what does not work now, and what that means for notifications.
//
// Nothing is watched for this: the parts that fail know it, and are asked when a metric or a page
// is.
#pragma once
#include "alertmanager/wiring/am.h"

enum trouble_kind {
    TROUBLE_RECEIVER,      // an integration does not take notifications
    TROUBLE_STATE,         // one of the states, or the history, can't be written to the disk
    TROUBLE_LOSS,          // stored data was damaged, unreadable, left out or dropped
    TROUBLE_PEER,          // nobody answers where a peer should be
    TROUBLE_CONFIGURATION, // the last one read was bad
    TROUBLE_MEMORY,        // new alerts of a name are rejected
    TROUBLE_INTERNAL,      // an invariant has failed
    TROUBLE_SAFE_MODE,     // the process has started after repeated crashes
    TROUBLE_KIND_COUNT
};

str trouble_kind_str(enum trouble_kind kind); // "receiver", "state", …
str safe_mode_meaning(enum safe_mode mode);   // its effect, and how to leave it

struct trouble {
    enum trouble_kind kind;
    str name;      // "team-x/webhook[0]", "silences", "10.0.0.7:9094", the configuration's path, an
                   // alert name
    time_ns since; // TIME_UNSET: not known
    str error;     // the last one, without secrets; may be empty
    str meaning;   // for notifications, in words for people
};

#define TROUBLES_MAX 1000 // that are described; all are counted

struct troubles {
    struct trouble *items; // in the order of kinds, the oldest of each first
    size_t count;
    size_t by_kind[TROUBLE_KIND_COUNT];
};

// The troubles of this moment. Texts live in mem, or until the loop's next turn.
struct troubles troubles_now(struct am *am, struct arena *mem);
