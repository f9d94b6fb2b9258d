// SPDX-License-Identifier: Apache-2.0
// alerting.h: one alerting rule: its alerts and their states.
//
//                 series returned            ts − active_at ≥ for
//     (none) ───────────────────► pending ───────────────────────► firing ──┐ absent, but
//        ▲                          │  ▲                             │  ▲───┘ keep_firing_for
//        │ absent: deleted          │  │ returned within 15 min      │ absent
//        └──────────────────────────┘  └──────────── inactive ◄──────┘
//                                                        │ 15 min after it resolved
//                                                        └────────► deleted
//
// What a partial answer lacks is not absent yet: for shared->partial_response_hold the alert stays
// as it is, neither ending nor beginning to fire.
//
// A pending alert from the state file or another member is paused: the evaluation that returns it
// moves active_at forward by the evaluations that nobody made, so they do not count towards `for`.
//
// An alert is sent as observed if an evaluation has just produced its state, and as remembered if
// the rule's query fails or hangs, or if the alert is only missing from a partial answer.
//
// An evaluation has two halves: alerting_prepare works out labels and annotations of what the query
// returned (templates; may have to wait for their queries), alerting_apply_slice moves the states.
// upstream: app/vmalert/rule/alerting.go.
#pragma once
#include "base/env/slice.h"
#include "rules/rule/stale.h"

#define ALERT_RETENTION DUR_MINUTES(15) // resolved alerts are kept and sent that long

enum rule_alert_state { ALERT_INACTIVE, ALERT_PENDING, ALERT_FIRING };

str rule_alert_state_str(enum rule_alert_state s);

struct rule_alert {
    uint64_t id;
    uint32_t refs; // the rule's, and one for each message about it that is on its way
    enum rule_alert_state state;
    bool is_restored;
    bool is_unconfirmed; // it is from the state file, and no evaluation has returned it since
    bool is_seen;        // in the evaluation under way
    bool is_remembered;  // as it was last sent
    uint32_t episode;    // how often it has begun to fire
    struct labels *labels;
    struct label *annotations; // one heap block with its texts, sorted by name
    size_t annotation_count;
    double value;
    // All TIME_UNSET until they have happened.
    time_ns active_at, start, end, resolved_at, last_sent, keep_firing_since;
    time_ns missing_since; // from answers that were all partial
    // When another process last observed it as pending; TIME_UNSET: this one has since.
    time_ns paused_at;
    // Its rule is gone, and it is resolved without an evaluation: only where a notifier lists it
    // with an endsAt before this time, which no other sender has then refreshed. 0: not withdrawn.
    time_ns withdrawn_below;
    struct alert_copies *copies; // several rules have adopted it, and this one has not seen it yet
    uint64_t missed_by;          // the notifiers that did not get what was last sent
    uint64_t owed_to; // the notifiers to which its start or resolution has not been delivered
};

struct alerting_rule {
    struct rule rule;
    struct rule_texts labels, annotations;
    bool reads_series;   // false: a heartbeat such as vector(1), which is never remembered
    struct map alerts;   // by id, in order of creation
    uint64_t unknown_to; // notifiers that have come since alerts were last collected
    size_t send_from;    // the place in `alerts` at which a round begins
    // The time before what this life wrote itself, as of which remote read is asked about pending
    // alerts. TIME_UNSET: it is not asked, or has answered.
    time_ns restore_at;
    struct forgotten_ids *forgotten; // NULL: it has dropped no alert that fired
    time_ns complete_at; // the first evaluation with a complete answer; alerts since then are new
};

struct alerting_rule *alerting_new(const struct rules_shared *shared, struct rule_files *files,
                                   const struct group_conf *group, const struct rule_conf *conf);
void alerting_free(struct alerting_rule *r); // NULL is fine
void alerting_update(struct alerting_rule *r, struct rule_files *files,
                     const struct group_conf *group, const struct rule_conf *conf);

struct rule_alert *alerting_find(const struct alerting_rule *r, uint64_t id); // or NULL
// Is it one of the last ALERTING_FORGOTTEN_MAX alerts that fired and were dropped? Links in
// notifications outlive their alerts.
#define ALERTING_FORGOTTEN_MAX 63
bool alerting_has_had(const struct alerting_rule *r, uint64_t id);
// An inactive alert with these labels, which it sorts. NULL: there is one already.
struct rule_alert *alerting_add(struct alerting_rule *r, struct label *labels, size_t count);
size_t alerting_count(const struct alerting_rule *r, enum rule_alert_state state);

// For alerts that another process has evaluated until the rule's good_at.
void alerting_pause_pending(struct alerting_rule *r);

// What an alert costs, about.
uint64_t alert_bytes(const struct label *labels, size_t label_count, uint64_t annotation_bytes);

// FNV-1a 64 over name, value, 0xff for sorted labels without __name__.
uint64_t alert_id(const struct label *sorted, size_t count);

// ---- evaluation --------------------------------------------------------------------------------

// What the labels of a returned series become.
struct alert_labels {
    uint64_t id;
    struct label *labels; // of the alert, sorted
    size_t label_count;
    struct label *origin; // the series' labels plus what rules add, sorted: what templates see
    size_t origin_count;
};

// Labels of an alert for one series (§6 of the spec). Template errors become the label's value and
// are added to *err (err->code is then set); processing goes on. False: pending queries.
bool alerting_labels(struct alerting_rule *r, const struct series *s, struct rule_queries *queries,
                     struct arena *mem, struct alert_labels *ret, struct err *err);

// rule_check_limit, before any annotation is rendered. Upstream reports duplicate label sets first,
// and so does this for a result of up to LIMIT_CHECKED_SERIES_MAX series.
#define LIMIT_CHECKED_SERIES_MAX 64
bool alerting_check_limit(struct alerting_rule *r, const struct query_result *result, int64_t limit,
                          struct err *err);

// One returned series, ready to be an alert. In the evaluation's arena.
struct alert_input {
    uint64_t id;
    struct rule_alert *active; // which it is already; NULL: none, and then it has
    struct label *labels;      // these, sorted
    size_t label_count;
    str *annotations; // the values of the rule's; NULL: those that the active alert has
};

// Of a result, one after another.
struct alert_inputs {
    struct alert_input *items; // NULL: not begun
    size_t count;              // so far
    size_t expected;           // place of the alert that the next series will probably be
    bool is_pending;           // queries of templates are: ask them and begin anew
};

// Prepares the series of a result until the slice is over (NULL: all of them). False: not all are
// there, queries are pending, or the quota, which pays for what is put into mem, is exceeded.
bool alerting_prepare(struct alerting_rule *r, const struct query_result *result, time_ns ts,
                      struct rule_queries *queries, struct arena *mem, struct quota *quota,
                      struct slice *slice, struct alert_inputs *inputs, struct err *err);

// Moves the states and adds the series that end to `stale` (may be NULL). All or nothing: on an
// error (duplicate label sets, no memory for the new alerts) no alert has changed. inputs: of all
// series of the result. Whoever looks between two slices finds some alerts as they were before.
enum alert_step { ALERT_STEP_FORGET, ALERT_STEP_CHECK, ALERT_STEP_TAKE, ALERT_STEP_MOVE };

struct alert_moves {
    enum alert_step step;
    size_t next;     // input or place in the rule's alerts
    struct map seen; // inputs without an active alert, by ID

    size_t lingering_count;  // alerts that stay without a series
    size_t changed_count;    // inputs with a new alert or new annotations
    uint64_t changed_bytes;  // of their alerts, afterwards
    uint64_t growth_bytes;   // what that is more than before
    struct quota quota;      // of the rule's alerts
    uint64_t reserved_bytes; // in its budget: the growth that is still to come
};

void alert_moves_done(struct alert_moves *m); // also in the middle

// False: the slice is over, to be called again. err->code says whether it went well.
bool alerting_apply_slice(struct alerting_rule *r, const struct query_result *result,
                          const struct alert_input *inputs, time_ns ts, struct slice *slice,
                          struct alert_moves *moves, struct stale_list *stale, struct err *err);

// For a rule that is short of memory: deletes the resolved alerts that every notifier has got,
// before ALERT_RETENTION is over. Returns how many.
size_t alerting_forget_resolved(struct alerting_rule *r);

// Afterwards: the series of the alert at *place in the rule's, which moves on. False: none is left.
bool alerting_put_series(const struct alerting_rule *r, size_t *place, time_ns ts,
                         struct series_list *out);

// ---- sending -----------------------------------------------------------------------------------

// Sets of notifiers are 64 bits, one for each notifier. Of more than 64 some share a bit: they are
// now and then sent what they have, which does no harm.
#define ALERT_TO_ALL UINT64_MAX

struct alert_due {
    struct rule_alert *alert;
    uint64_t to;
};

enum alert_round_kind {
    ALERT_ROUND_COMPLETE, // after an evaluation
    ALERT_ROUND_PARTIAL,  // after one with a partial answer
    ALERT_ROUND_REPEAT,   // without an evaluation: deletes what that would have
};

// A walk over a rule's alerts, in a circle, to send what is due.
struct alert_round {
    time_ns now;
    dur_ns resolve_duration, resend_delay;
    size_t first, next;  // places in the rule's alerts
    bool has_wrapped;    // from the last place to place 0
    bool has_postponed;  // a notifier's queue had no room for an alert
    uint64_t unknown_to; // the rule's, when it began
    enum alert_round_kind kind;
    bool is_over;
};

struct alert_round alerting_round(struct alerting_rule *r, time_ns now, dur_ns resolve_duration,
                                  dur_ns resend_delay);

// Looks at the next `count` alerts for those to send now, in their present state; marks them as
// sent. An alert is due for all as upstream has it (a new state, or resend_delay has passed), and
// when it is observed after it was sent as remembered; before that for those who missed it.
// ret[count]. Returns how many.
size_t alerting_collect(struct alerting_rule *r, struct alert_round *round, size_t count,
                        struct alert_due *ret);

// Notifiers resolve an alert when its endsAt passes. While a rule that reads series cannot be
// evaluated, its alerts are therefore resent unchanged, for shared->failure_hold. May they be now?
bool alerting_may_repeat(const struct alerting_rule *r);

// Until when the episode of a remembered alert is known to have lasted. evaluated_at: the good_at
// of its rule.
time_ns alert_observed_until(const struct rule_alert *a, time_ns evaluated_at);

// Whoever carries alerts beyond the call that brought them holds a reference.
struct rule_alert *rule_alert_ref(struct rule_alert *a);
void rule_alert_unref(struct rule_alert *a);

// 4 × max(interval, resend_delay), at most max_duration if that is above 0.
dur_ns alert_resolve_duration(dur_ns interval, dur_ns resend_delay, dur_ns max_duration);

// Series of one alert at ts: ALERTS and ALERTS_FOR_STATE.
void alert_put_series(const struct rule_alert *a, time_ns ts, struct series_list *out);

// ---- adoption (detached_alerts.h)
// ----------------------------------------------------------------------

// Would the rule adopt the alert? Not if a complete evaluation has shown that it does not have it.
bool alerting_may_adopt(const struct alerting_rule *r, uint64_t alert_id);

// Moves an alert from its rule to the rules that may produce it now. If there are several, each
// gets a copy, and only the last one that finds it absent resolves it. A rule that has the alert
// already takes the greater age.
void alerting_adopt(struct alerting_rule *const *adopters, size_t count, struct alerting_rule *from,
                    struct rule_alert *a);

// A state that is read has an alert once for each rule that held a copy. Called for one rule after
// another, this makes them copies again. seen: empty at first. tenant: any number for each.
void alerting_link_copies(struct alerting_rule *r, uint64_t tenant, struct map *seen);

// Deletes the alerts of which other rules have a copy.
void alerting_drop_copies(struct alerting_rule *r);

// ---- restore and replay ------------------------------------------------------------------------

enum restore_dialect { RESTORE_METRICSQL, RESTORE_PROMQL };

// The last ALERTS_FOR_STATE of each alert within `lookback`, unless a stale marker follows it. In
// MetricsQL: default_rollup(ALERTS_FOR_STATE{…}[3600s])
void alerting_restore_query(const struct alerting_rule *r, enum restore_dialect dialect,
                            dur_ns lookback, struct buf *out);
// For a rule that was never evaluated: what was pending at that time is to be restored.
void alerting_restore_from(struct alerting_rule *r, time_ns at);
// Takes active_at of pending alerts from the answer. Returns how many were restored.
size_t alerting_restore(struct alerting_rule *r, const struct query_result *result);
bool alerting_wants_restore(struct alerting_rule *r); // some may have been there before

// Replay: the rule over [start, end]; each sample of each series is one evaluation. Alerts still
// active at `end` are held for the next chunk. ret_alerts (may be NULL): state per sample.
struct replay_point {
    struct labels
        *labels; // borrowed from the rule's held alerts or the store; unref'd by the caller
    enum rule_alert_state state;
    time_ns active_at;
};
bool alerting_replay(struct alerting_rule *r, const struct query_result *result, time_ns start,
                     time_ns end, int64_t limit, struct rule_queries *queries, struct arena *mem,
                     struct series_list *out, struct replay_point *ret_points, struct err *err);
