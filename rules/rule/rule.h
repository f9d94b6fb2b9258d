// SPDX-License-Identifier: Apache-2.0
// rule.h: what alerting and recording rules have in common at run time.
#pragma once
#include "base/metrics/metrics.h"
#include "base/trace/span.h"
#include "rules/file/rule_file.h"
#include "rules/templates/template.h"

// ---- series that a rule writes -----------------------------------------------------------------

// Collects series, in an arena, for remote write.
struct series_list {
    struct arena *mem;
    struct series *items;
    size_t count, cap;
    struct series kept; // the last whose texts are in mem
};

// Adds a series of one sample. Borrows the labels, which are sorted by name.
void series_list_add(struct series_list *l, struct label *labels, size_t label_count, double value,
                     int64_t ts_ms);
// The same with the labels of a set, whose texts it borrows.
void series_list_add_set(struct series_list *l, const struct labels *set, double value,
                         int64_t ts_ms);
// For series that outlive their label sets: copies the texts of those from `first` on.
void series_list_keep_texts(struct series_list *l, size_t first);

// ---- history of evaluations --------------------------------------------------------------------

struct rule_update {
    time_ns time;    // wall clock at the start
    time_ns at;      // evaluation time
    dur_ns duration; // of the query
    char *error;     // heap; NULL: none
    int32_t samples;
    bool has_response;
    int64_t series_fetched; // -1: not reported
};

struct rule_updates {
    struct rule_update *ring; // cap entries
    size_t cap, count, newest;
};

void rule_updates_init(struct rule_updates *h, size_t cap);
void rule_updates_done(struct rule_updates *h);
void rule_updates_add(struct rule_updates *h, const struct rule_update *u); // takes the error
// i = 0: the newest. NULL: no such entry.
const struct rule_update *rule_updates_at(const struct rule_updates *h, size_t i);

// ---- the rule ----------------------------------------------------------------------------------

// Of a process: what every group and rule is created with. Borrowed.
struct rules_shared {
    struct env *env;
    struct tracer *tracer; // base/trace/tracer.h; NULL: none
    struct label_store *labels;
    struct rule_template_env templates;
    bool no_alertgroup_label;
    dur_ns resend_delay, max_resolve_duration, eval_delay;
    // How long what a partial answer lacks counts as still there; 0: it ends at once.
    dur_ns partial_response_hold;
    // How long notifiers are told of a rule's alerts as they were while it cannot be evaluated.
    dur_ns failure_hold;
    int64_t update_entries_limit;
    dur_ns max_start_delay;
    // Counters of the process; may not be NULL.
    struct rules_counters *counters;
    // An alert has become active or inactive, or its times or its rule have changed. May be NULL.
    void (*on_alerts_changed)(void *owner);
    void *alerts_owner;
};

static inline void rules_note_alerts_changed(const struct rules_shared *shared)
{
    if (shared->on_alerts_changed)
        shared->on_alerts_changed(shared->alerts_owner);
}

struct rules_counters {
    uint64_t executions, execution_errors, alerts_fired;
    uint64_t memory_errors; // among execution_errors
};

// What the datasource said beside its last answer: warnings, then infos. One heap block.
struct rule_notes {
    size_t count, warning_count;
    str items[];
};

struct rule {
    const struct rules_shared *shared;
    struct rule_files *files; // one reference: conf lives in it
    const struct rule_conf *conf;
    const struct group_conf *group;
    struct yaml_str_map labels; // external < group < rule; the texts are borrowed
    struct rule_updates updates;
    struct span_place trace; // of its newest evaluation
    uint64_t errors;         // evaluations that failed, template errors included
    time_ns good_at; // wall clock at the start of the last one that did not fail, or TIME_UNSET
    // Of the last evaluation.
    int64_t last_samples, last_series_fetched; // -1: not reported
    time_ns partial_since;    // the first of a row of partial answers; TIME_UNSET: it was complete
    str last_error;           // of the newest history entry, or empty
    bool is_too_large;        // it failed for lack of memory
    struct rule_notes *notes; // NULL: none
};

void rule_init(struct rule *r, const struct rules_shared *shared, struct rule_files *files,
               const struct group_conf *group, const struct rule_conf *conf);
void rule_done(struct rule *r);
// A reloaded file: same rule ID, maybe other labels, annotations, times. Starts an empty history.
void rule_update_conf(struct rule *r, struct rule_files *files, const struct group_conf *group,
                      const struct rule_conf *conf);
// An instant query with the group's type, tenant, parameters and headers.
struct query_request rule_group_request(const struct group_conf *g, str expr, time_ns ts);
// What the datasource is asked for an expression of the rule: its own, or a template's.
struct query_request rule_request(const struct rule *r, str expr, time_ns ts);
// Is the result within the group's limit (0: none)? Only the result counts. Alerts that are
// resolved or kept firing cannot change while the rule fails, so counting them, as upstream does
// before it drops them all, would keep it failing.
bool rule_check_limit(const struct rule *r, const struct query_result *result, int64_t limit,
                      struct err *err);
// Ends an evaluation: history, errors, last_*. error may be empty.
void rule_record_update(struct rule *r, time_ns time, time_ns at, dur_ns duration,
                        const struct query_result *result, str error);
