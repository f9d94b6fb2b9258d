// SPDX-License-Identifier: Apache-2.0
// decisions.h: what was decided about each group and integration, and why: for somebody who was
// told, or was not, and asks.
//
// The last DECISIONS_KEPT are kept, beyond configurations but not beyond the process. Equal ones in
// a row (nothing new, muted, failed) are one, with a count; one that only waits for something gives
// way to what comes of it. A flush that ends because somebody has told its news meanwhile has that
// for its outcome.
//
// Thread: core. Memory: about 450 bytes for a group and integration, at most 2 KB and its key; so
// usually 9 MB for DECISION_SUBJECTS_MAX of them, and 40 MB at the worst. A small budget keeps
// fewer. Beyond that number, the one with the oldest decision is dropped.
#pragma once
#include "base/core/map.h"
#include "notify/notify.h"

#define DECISIONS_KEPT           8
#define DECISION_SUBJECTS_MAX    20000
#define DECISION_ERROR_BYTES_MAX 256 // of a text; the rest is cut off

enum decision_kind {
    DECISION_NOTIFIED,
    DECISION_NOTIFIED_BY_PEER,
    DECISION_NOTHING_NEW,
    DECISION_END_UNWANTED, // only ends, and send_resolved is off
    DECISION_MUTED,        // all of it
    DECISION_FAILED,       // an attempt; there will be others
    // What is waited for:
    DECISION_WAITS_FOR_CLUSTER, // that it settles
    DECISION_WAITS_FOR_TURN,
    DECISION_WAITS_FOR_MEMBER,   // that claims to be telling it
    DECISION_WAITS_FOR_RESPONSE, // to an earlier message
    DECISION_KIND_COUNT
};

str decision_kind_str(enum decision_kind kind); // "told", "told by another member", …

struct decision {
    enum decision_kind kind;
    enum notify_reason reason; // TOLD, FAILED
    uint32_t firing, resolved; // alerts: TOLD, FAILED; of a peer only the firing ones are known
    uint32_t attempts;         // TOLD: how many it took
    uint32_t turn;             // WAITS_FOR_TURN: members that go first
    uint32_t times;            // in a row
    uint32_t acknowledged;     // alerts
    // Alerts that were left out of it.
    uint32_t muted[NOTIFY_SUPPRESSION_COUNT];
    time_ns since; // when the flush that it is about began; of several the first one
    time_ns at;    // of several the last one
    time_ns
        notified_at; // NOTHING_NEW: when, as the log says; TIME_UNSET: there was nothing to tell
    char *error;     // FAILED: without secrets; NULL: none
};

struct decided { // about one group, for one integration
    struct list node;
    uint64_t hash;
    struct notify_log_key key;   // without group_key_alt; its texts are in `texts`
    struct labels *group_labels; // a reference; NULL: none
    uint32_t count;
    struct decision *items; // oldest first
    char texts[];
};

struct decisions {
    struct env *env;
    uint64_t seed;
    struct map subjects; // struct decided
    struct list by_news; // the same, the latest last
};

void decisions_init(struct decisions *all, struct env *env, uint64_t seed); // of its map's hashes
void decisions_done(struct decisions *all);

// Told by the pipeline and, of peers, by the notification log. `all` may be NULL: nobody wants to
// know. `at` and `times` are set here, `since` where it is 0; the error is copied.
void decisions_record(struct decisions *all, const struct notify_log_key *key,
                      const struct labels *group_labels, const struct decision *what,
                      const struct err *why);
