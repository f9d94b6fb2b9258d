// SPDX-License-Identifier: Apache-2.0
// decisions.h: recent decisions about each group and integration, which explain to a user why a
// notification was or was not sent.
//
// The last DECISIONS_KEPT are kept across reloads, but not across restarts. Consecutive decisions
// of one kind (nothing new, muted, failed) are merged and counted. A decision to wait is replaced
// by the decision that follows it. If a flush finds nothing new because its notification was sent
// while it waited, only that notification is recorded.
//
// Thread: core. Memory: about 450 bytes for each pair of group and integration (a "subject"), at
// most 2 KB and its key. DECISION_SUBJECTS_MAX subjects usually take 9 MB, and 40 MB at the worst.
// A small memory budget keeps fewer. When the table is full, the subject that has been unchanged
// for longest is dropped.
#pragma once
#include "base/core/containers/map.h"
#include "notify/notify.h"

#define DECISIONS_KEPT           8
#define DECISION_SUBJECTS_MAX    20000
#define DECISION_ERROR_BYTES_MAX 256 // a longer error text is truncated

enum decision_kind {
    DECISION_NOTIFIED,
    DECISION_NOTIFIED_BY_PEER,
    DECISION_NOTHING_NEW,
    DECISION_END_UNWANTED, // there are only resolutions, and send_resolved is off
    DECISION_MUTED,        // all alerts are muted
    DECISION_FAILED,       // an attempt has failed
    // The remaining kinds are waits.
    DECISION_WAITS_FOR_CLUSTER, // the cluster has not settled
    DECISION_WAITS_FOR_TURN,
    DECISION_WAITS_FOR_MEMBER,   // a peer has a claim (claims.h)
    DECISION_WAITS_FOR_RESPONSE, // an earlier notification has no response yet
    DECISION_WAITS_FOR_LIMIT,    // the destination has a rate limit
    DECISION_WAITS_TO_ESCALATE,  // the wait is not over
    DECISION_WAITS_TO_FALL_BACK,
    DECISION_KIND_COUNT
};

str decision_kind_str(enum decision_kind kind); // the value that the API shows

struct decision {
    enum decision_kind kind;
    enum notify_reason reason; // for NOTIFIED and FAILED
    uint32_t firing, resolved; // alert counts; of a peer's notification only `firing` is known
    uint32_t attempts;         // NOTIFIED: the number of attempts
    uint32_t listed;           // NOTIFIED: the alerts that the accepted request had room for
    uint32_t turn;             // WAITS_FOR_TURN: this peer's position
    uint32_t times;            // the number of consecutive decisions merged into this one
    uint32_t acknowledged;     // acknowledged alerts
    // The number of alerts that were left out, by reason.
    uint32_t muted[NOTIFY_SUPPRESSION_COUNT];
    time_ns since;         // when the flush began; of merged decisions, the first flush
    time_ns at;            // when it was decided; of merged decisions, the latest time
    time_ns notified_at;   // NOTHING_NEW: the time of the last notification, or TIME_UNSET
    time_ns due_at;        // the two last kinds: when the first of the `firing` alerts has waited
    time_ns failing_since; // FAILED: ledger_record.failing_since, which outlasts a restart
    char *error;           // FAILED: the error, without secrets; otherwise NULL
};

struct decided { // the decisions about one group and integration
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
    struct map subjects;   // struct decided
    struct list by_change; // struct decided, the most recently changed last
};

// The seed is for hashing.
void decisions_init(struct decisions *all, struct env *env, uint64_t seed);
void decisions_done(struct decisions *all);

// Records a decision of the pipeline, or a peer's notification from the log.
// This sets `at` and `times`, and `since` if it is 0. The error is copied.
void decisions_record(struct decisions *all, const struct notify_log_key *key,
                      const struct labels *group_labels, const struct decision *what,
                      const struct err *why);
// Removes the latest decision if it is of this kind: a wait that has ended without a flush.
void decisions_withdraw(struct decisions *all, const struct notify_log_key *key,
                        enum decision_kind kind);
