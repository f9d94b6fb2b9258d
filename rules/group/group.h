// SPDX-License-Identifier: Apache-2.0
// group.h: a group of rules: when it is evaluated, in which order, what becomes of the results.
//
// A group has a fixed phase of wall time that depends on its ID only, so that groups spread over
// the interval and keep their place over restarts. Evaluation times keep that phase even if ticks
// drift; points missed in a long pause are skipped, never caught up.
// upstream: app/vmalert/rule/group.go.
#pragma once
#include "rules/group/evaluation.h"

struct group;

#define GROUP_STATE_WAIT_MAX DUR_SECONDS(5) // and half an interval

// What the program around the groups does for them. Borrowed.
struct group_hooks {
    void *owner;
    struct datasource datasource;
    const struct datasource *remote_read; // for restoring state; NULL: no
    dur_ns remote_read_lookback;
    // Other vmalerts may have had the group. The first evaluation then waits for remote read, and
    // the first after a pause of the process for their alerts; up to GROUP_STATE_WAIT_MAX.
    bool is_member;
    // Takes the alerts out of a rule that a reload changes or removes. NULL: they are lost.
    void (*on_detach)(void *owner, struct alerting_rule *r);
    // Series into the remote write queue; NULL: there is none. Errors do not stop anything.
    // pushed_before: series of the same evaluation.
    bool (*push)(void *owner, const struct series *series, size_t count, size_t pushed_before,
                 struct err *err);
    // Hands alerts over to the notifiers; NULL: there are none. No evaluation waits for a notifier:
    // whoever does not get an alert is noted in alert.missed_by, for the rule's next evaluation.
    void (*send)(void *owner, const struct group *g, const struct alerting_rule *rule,
                 const struct alert_due *due, size_t count);
    // A summary of durations per group is the program's: called after each iteration.
    void (*on_iteration)(void *owner, const struct group *g, dur_ns duration);
};

struct group_stats {
    uint64_t iterations, resets;
    uint64_t missed;            // points in time at which the one before was still under way
    uint64_t partial_responses; // to its rules
    time_ns last_evaluation;    // wall clock at the start of the last iteration; TIME_UNSET: none
};

struct group_resend { // group_send.h
    struct timer timer;
    size_t next_rule;
    struct alerting_rule *rule; // under way, or NULL
    struct alert_round round;
};

struct group {
    const struct rules_shared *shared;
    const struct group_hooks *hooks;
    struct rule_files *files;
    const struct group_conf *conf;
    str file; // conf->file without secrets; "<group ID>/<base name>" with -rule.stripFilePath
    struct any_rule *rules; // in the order of the file
    size_t rule_count;
    struct group_stats stats;
    bool is_resting;           // another vmalert evaluates it: here it has no rules and no schedule
    struct buf waiting_states; // for the end of the iteration (group_state.h)

    // Schedule.
    uint64_t phase; // within the interval, of 2^64; its ID, unless it is set before the start
    struct timer tick;
    mono_ns next_tick;
    time_ns eval_ts;
    dur_ns start_lag; // how long before its start the first evaluation was due
    bool is_started;  // the start delay is over
    bool has_pending_tick;
    bool is_tick_put_off;       // after a pause
    bool is_late;               // no iteration has begun for two intervals
    bool has_outage;            // rules are not evaluated; the log says so
    bool has_partial_responses; // the same

    struct iteration *iteration; // under way, or NULL
    struct restore *restore;     // the same
    size_t next_restore;         // the rule it has got to
    enum restore_dialect restore_dialect;
    struct group_resend resend;
};

void group_free(struct group *g); // ends what is under way, silently

struct group *group_new_resting(const struct rules_shared *shared, const struct group_hooks *hooks,
                                struct rule_files *files, const struct group_conf *conf,
                                bool strip_path);
// For a g->file that another file would share. Before the group is woken.
void group_add_file_suffix(struct group *g, str suffix);
void group_wake(struct group *g); // creates the rules of a resting group
void group_rest(struct group *g); // forgets its alerts, silently

// Arms the first evaluation. Pending alerts that it finds get their age from remote read.
void group_start(struct group *g);
// The same in the phase of another vmalert, whose next evaluation is then; if that is past, at
// once.
void group_resume(struct group *g, time_ns eval_ts);

// Takes a changed group of the same ID in place, between evaluations: an evaluation under way is
// cancelled. Rules with the same ID, labels and notifier_headers keep their alerts; those of the
// others become orphans.
void group_update(struct group *g, struct rule_files *files, const struct group_conf *conf);

// Frees a group that a reload has removed; its alerts become orphans.
void group_remove(struct group *g);

// From sending a firing alert of the group to its endsAt.
dur_ns group_alert_lifetime(const struct group *g);

// When the rule was last evaluated, if that is two intervals ago because its group still waits for
// answers. TIME_UNSET: it is not late.
time_ns group_rule_late_since(const struct group *g, const struct any_rule *rule);

// Rules are not evaluated, and why; some are again. Logs the first of a row of either.
void group_begin_outage(struct group *g, str why);
void group_end_outage(struct group *g);

// ---- time, as pure functions -------------------------------------------------------------------

// How long after `now` the first evaluation is (§1.1 of the spec). offset: NULL for none.
dur_ns group_start_delay(uint64_t id, dur_ns interval, const dur_ns *offset, dur_ns max_start_delay,
                         time_ns now);
// The query's timestamp for an evaluation at eval_ts.
time_ns group_query_ts(const struct group_conf *conf, dur_ns default_delay, time_ns eval_ts);

enum group_tick { GROUP_TICK_ON_TIME, GROUP_TICK_MISSED, GROUP_TICK_RESET };
// The next evaluation time after a tick at `now`.
enum group_tick group_next_eval(time_ns now, dur_ns interval, time_ns *eval_ts);

// group "G" (file="F"; interval=1m0s; eval_offset=<nil>; concurrency=1)
void buf_put_group(struct buf *b, const struct group *g);
