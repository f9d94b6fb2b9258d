// SPDX-License-Identifier: Apache-2.0
// pipeline.h: one flush of an aggregation group, from its timer to the logged notifications.
//
//   collect ─► mute ─► for each integration: record in the ledger ─► delivery, if one is due
//
// A flush records the state of its alerts in the ledger at once, even if earlier flushes are still
// waiting. A slow or failing destination therefore delays no other destination, and misses no
// period of firing. Per group and destination, one request is under way at a time.
//
// Thread: core. Everything runs in callbacks of env; nothing blocks.
#pragma once
#include "notify/delivery/claims.h"
#include "notify/delivery/decisions.h"
#include "notify/delivery/egress.h"
#include "notify/delivery/receiver_failures.h"
#include "notify/ledger/ledger.h"

// Counters per kind of integration (upstream: alertmanager_notifications_total and friends).
struct notify_counters {
    uint64_t notifications;
    uint64_t failed[NOTIFY_FAILURE_COUNT];
    uint64_t requests, requests_failed;
    void (*on_latency)(void *owner, double seconds); // may be NULL
    void *owner;
};

// An attempt that has ended; borrowed for the call.
struct attempt_report {
    struct notify_group *group;
    const struct integration *integration;
    const struct notify_alerts *alerts; // with their roles
    enum notify_reason reason;
    str key;                  // notify_message.key
    uint64_t notification_id; // identifies the notification on all peers, until it is delivered
    uint32_t number;          // among the attempts of this delivery, from 1
    time_ns began_at;
    const struct notify_result *result;
};

// How code outside notify/ follows deliveries: the history, events and traces. Each callback may be
// NULL.
struct delivery_observer {
    // Begins and returns the span of a flush.
    struct span *(*begin_span)(void *owner, const struct notify_group *);
    // Called at every flush, for each alert that is inhibited or silenced.
    void (*on_muted)(void *owner, const struct labels *alert, enum notify_suppression how);
    // Called after every attempt, successful or not.
    void (*on_attempt)(void *owner, const struct attempt_report *);
    // Called instead if a request was written, and is cancelled before its response has come.
    void (*on_cut_off)(void *owner, const struct attempt_report *);
    void *owner;
};

struct slot_pool;

struct pipeline_options {
    struct env *env;
    struct notify_muters muters;
    struct notify_cluster cluster;
    struct ledger *ledger; // shared by the whole process
    struct map *egress;    // shared by the whole process; see egress.h
    // Returns the counters for this integration; never NULL.
    struct notify_counters *(*counters)(void *owner, const struct integration *);
    void *counters_owner;
    uint64_t *suppressed;               // [NOTIFY_SUPPRESSION_COUNT]
    struct receiver_failures *failures; // gets the result of each attempt
    struct decisions *decisions;        // gets each decision
    struct claims *claims;              // shared by the whole process
    struct slot_pool *slot_pool;        // shared by the whole process; NULL: it has its own
    struct delivery_observer observer;
};

struct pipeline;
struct flush;

struct pipeline *pipeline_new(const struct pipeline_options *opt);
void pipeline_free(struct pipeline *p); // all flushes have ended or were cancelled

// err is NULL, or has a line for each integration that failed:
// "<receiver>/<integration>[0]: notify retry canceled after 3 attempts: …".
typedef void flush_done_fn(void *owner, const struct err *err);

// Starts a flush, which the group must outlive. Repeats and time intervals are judged at the time
// `tick`. The flush waits and retries until its deadline, which is the position wait plus
// pipeline_flush_time.
struct flush *pipeline_flush_start(struct pipeline *p, struct notify_group *group, time_ns tick,
                                   flush_done_fn *on_done, void *owner);
// Starts a flush that sends nothing. "Firing" becomes owed for the alerts that fire unmuted, unless
// the next flush finds them muted.
struct flush *pipeline_record_start(struct pipeline *p, struct notify_group *group, time_ns tick,
                                    flush_done_fn *on_done, void *owner);
// Returns true while the flush has not yet recorded its alerts in the ledger.
bool pipeline_flush_is_muting(const struct flush *f);
// Ends a flush at once, without on_done. A request that was written may still arrive.
void pipeline_flush_cancel(struct flush *f);
// Makes the flush start nothing new, but wait for the responses to its current requests and log
// them. Returns false if there are none; the caller then cancels the flush.
bool pipeline_flush_drain(struct flush *f);

#define FLUSH_TIME_MIN DUR_SECONDS(10)
// Returns group_interval, but at least FLUSH_TIME_MIN.
dur_ns pipeline_flush_time(const struct notify_group *group);

size_t pipeline_queued_count(const struct pipeline *p); // deliveries that wait for a slot
bool pipeline_has_queued(const struct pipeline *p, const struct integration *in); // any of those
// Returns how many of the integration's deliveries wait because its destination has a rate limit.
size_t pipeline_limited_count(const struct pipeline *p, const struct integration *in);
// Iterates over those queues, of which an integration may have several. *index begins at 0; NULL is
// the end.
const struct integration *pipeline_next_limited(const struct pipeline *p, size_t *index,
                                                size_t *ret_count);

const struct notify_muters *pipeline_muters(const struct pipeline *p);
// Returns the latest error of a failing integration, or NULL. It is valid until the next attempt.
const char *pipeline_last_error(const struct pipeline *p, const struct integration *in);
// Records as a decision that `count` alerts of an escalation or a fallback wait, the first of them
// until `due_at`. A count of 0 withdraws that decision.
void pipeline_report_waits(struct pipeline *p, const struct notify_group *group, uint32_t count,
                           time_ns due_at);

// These call the functions of notify_cluster with the same names.
bool pipeline_is_settled(const struct pipeline *p);
bool pipeline_has_peers(const struct pipeline *p);
bool pipeline_was_isolated_within(const struct pipeline *p, dur_ns period);
dur_ns pipeline_stale_send_window(const struct pipeline *p);
