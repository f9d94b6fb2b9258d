// SPDX-License-Identifier: Apache-2.0
// receiver_failures.h: tracks failing integrations: since when they fail, why, and which groups are
// affected.
//
// A receiver failure begins with a failed attempt. It ends when an attempt of any peer has
// succeeded since the last failure and no group is waiting any more. A receiver that rejects one
// group's notifications is therefore failing, however many others it accepts.
//
// If the waiting notifications are withdrawn, as by a silence, nothing shows whether the receiver
// works again. It is then "untried": the failure is still shown, but pages no one. After a
// notification was given up, the receiver is probably dead, and never counts as untried.
//
// The log gets the first failed attempt, a failed flush once an hour, and the failure's end.
//
// Integrations are identified by name, so a failure continues across a reload.
//
// Thread: core. Memory: only during a failure, for the keys of the waiting groups.
#pragma once
#include "base/core/containers/map.h"
#include "base/core/errors/complaint.h"
#include "notify/notify.h"

struct receiver_failure {
    char *receiver, *integration; // "team-x", "webhook[0]"
    time_ns since;                // when the first attempt that failed began
    time_ns shown_since;          // the same, but it includes the attempts before a restart
    char *error;                  // the latest error
    bool is_taking;               // the latest attempt of any group succeeded
    bool has_given_up;            // a notification was given up during this failure
    struct buf given_up_names;    // "DiskFull, HostDown"; ends in "…" if there are too many
    mono_ns untried_from;         // MONO_NEVER while a group waits
    struct map waiting;           // keys (char *) of groups whose failed notification is still owed
    uint64_t attempts;            // attempts that have failed
    struct complaint flushes;     // failed flushes
};

struct receiver_failures {
    struct env *env;
    uint64_t seed;
    struct map items; // struct receiver_failure, oldest first
};

void receiver_failures_init(struct receiver_failures *o, struct env *env);
void receiver_failures_done(struct receiver_failures *o);

// The pipeline reports each attempt with these.
void receiver_failures_attempt_failed(struct receiver_failures *o, const struct integration *in,
                                      str group_key, time_ns started_at, const struct err *why);
// Reports since when a group has been failing, which may be before this process has started.
void receiver_failures_group_failing_since(struct receiver_failures *o,
                                           const struct integration *in, time_ns since);
void receiver_failures_delivered(struct receiver_failures *o, const struct integration *in,
                                 str group_key);
// Reports a peer's notification from the log. One from before the failure is ignored.
void receiver_failures_delivered_by_peer(struct receiver_failures *o,
                                         const struct notify_log_key *key, time_ns at);
void receiver_failures_test_delivered(struct receiver_failures *o, const struct integration *in);
void receiver_failures_given_up(struct receiver_failures *o, const struct integration *in,
                                str alertname);
// Reports that the group's failed notification is no longer needed: a peer has sent it, or its
// alerts resolved or are muted.
void receiver_failures_no_longer_owed(struct receiver_failures *o, const struct integration *in,
                                      str group_key);

// Call it after a reload. Forgets the waiting groups, since the groups of the new configuration
// report their own failures. Drops the failures for which `is_there` returns false.
void receiver_failures_reloaded(struct receiver_failures *o,
                                bool (*is_there)(void *owner, const struct receiver_failure *),
                                void *owner);

const struct receiver_failure *receiver_failures_find(const struct receiver_failures *o,
                                                      const struct integration *in); // or NULL

bool receiver_failure_is_untried(const struct receiver_failures *o,
                                 const struct receiver_failure *x);

// Logs a failed flush. If it only repeats what was logged about the receiver's failures within the
// last hour, the level is debug.
void receiver_failures_log_flush(struct receiver_failures *o, const struct log *log,
                                 const struct notify_group *group, size_t alert_count,
                                 const struct err *err);

bool receiver_failure_is_of(const struct receiver_failure *x, const struct integration *in);
