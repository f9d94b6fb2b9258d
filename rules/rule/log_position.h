// SPDX-License-Identifier: Apache-2.0
// log_position.h: which intervals of the logs an alerting rule has not read.
//
// A LogsQL rule without a time filter reads each interval once, so an event in an interval that it
// misses would never alert. Rules with `for` need no position, since one interval cannot fire them.
// An interval whose response was untrusted is read again while the datasource recovers, and once
// when its responses are trusted again.
//
// A rule evaluates the current interval first, and then the missed ones, newest first, until its
// next evaluation is due. It does not repeat a query that was wrong or exceeded `limit`. The
// position outlasts a restart, an edit and a hand-over if the rule and its group keep their names.
// After the failure of a shard member, the new owner goes back by one interval plus twice
// -cluster.peerTimeout.
//
// A late result can fire alerts, but resolves none, and its series with the value 0 are ignored.
// Its alerts fire for at least one interval, and for up to 10 minutes while no notifier accepts
// them. Another replica may already have alerted on the same event. Tocsin's Alertmanager ignores
// the late alert if all its intervals lie within the last episode. Otherwise the event may alert
// twice.
#pragma once
#include "rules/rule/rule.h"

#define LOG_INTERVALS_MAX 64
#define LOG_AGE_MAX       DUR_HOURS(1) // or two intervals, if that is longer

struct alerting_rule;

struct log_position {
    bool is_needed;
    time_ns latest;     // the end of the latest interval that was due; 0: none yet
    uint64_t unread;    // bit i is for the interval that ends i intervals before `latest`
    uint64_t untrusted; // likewise
};

// Makes the interval that ends at `ts` due, and those that were skipped before it. A rule without
// any position begins at `fallback`, unless that is 0.
void log_position_advance(struct alerting_rule *r, time_ns ts, time_ns fallback);
// Call it unless the query has failed for a reason that may pass.
void log_position_mark_read(struct alerting_rule *r, time_ns ts, const struct query_result *result,
                            bool is_untrusted);
// Returns the end of the next unread interval before `ts`, or 0. It is 0 too while the latest one
// is unread.
time_ns log_position_missed_before(const struct alerting_rule *r, time_ns ts);

// ---- over reloads, restarts and hand-overs ------------------------------------------------------

// Appends 24 bytes, or nothing if the rule has no position.
void log_position_put(const struct alerting_rule *r, struct buf *out);
// Keeps those bytes for the rules with that name and group name that have not been evaluated yet.
void log_position_take(const struct rules_shared *shared, str encoded);
