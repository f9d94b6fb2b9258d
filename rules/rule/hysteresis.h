// SPDX-License-Identifier: Apache-2.0
// hysteresis.h: the series between a rule's threshold and its recovery threshold (threshold.h).
//
// While the rule has alerts, it is queried with the recovery threshold. A series between the two
// then counts only if its alert fires, and the others are removed before anything else sees them.
//
// A new rule cannot know which of those fired in the process before it. It keeps the series of its
// first result as *candidates*. They are no alerts, and nothing shows or stores them. One that a
// notifier or remote read confirms fires from the next evaluation on.
//
// Cost: the labels of each series are expanded twice. A candidate takes as much memory as an alert
// without annotations, and is left out if there is none.
#pragma once
#include "rules/rule/alerting.h"
#include "rules/syntax/threshold.h"

struct hysteresis {
    struct threshold threshold;
    struct arena mem;
    struct map candidates; // struct rule_alert, by ID; `start` is set once it is confirmed
    time_ns first_at;      // the first complete result of the looser query, or TIME_UNSET
};

// Returns NULL unless the rule has a valid recovery threshold, and logs why it ignores one.
struct hysteresis *hysteresis_new(const struct rule *r);
void hysteresis_free(struct hysteresis *h); // NULL is fine

// Each of these accepts a rule without a recovery threshold.
bool hysteresis_needs_looser_query(const struct alerting_rule *r);
bool hysteresis_has_candidates(const struct alerting_rule *r);
struct rule_alert *hysteresis_find_candidate(const struct alerting_rule *r, uint64_t id); // or NULL
// Returns whether a pending alert stands for one that has fired: before its group was renamed, or
// according to remote read (alerting_state_presume). The looser query decides whether it still
// does.
bool hysteresis_has_fired(const struct alerting_rule *r, const struct rule_alert *pending);

struct hysteresis_filter { // the progress through one result; zeroed at first
    size_t step;           // each series takes two: the first pass keeps those beyond the threshold
    struct map kept_ids;
    bool *is_kept;                  // by series
    struct query_settings settings; // set by the caller
    // The outcome for alert_moves, by remaining series. Allocated in the arena of `queries`.
    bool *is_between;
    bool is_untrusted; // set by the caller: the result may lack series, so no candidate ends
    bool is_pending;   // label templates need queries: run them, and start over
    struct quota quota;
};

// Removes the series that do not count from an exact result of the looser query, and rounds the
// others. Returns false if the slice ends first. After true, the result is unchanged if
// f->is_pending is set.
bool hysteresis_filter_slice(struct alerting_rule *r, struct query_result *result, time_ns ts,
                             struct rule_queries *queries, struct slice *slice,
                             struct hysteresis_filter *f);
void hysteresis_filter_done(struct hysteresis_filter *f); // zeroes it
