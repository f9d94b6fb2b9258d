// SPDX-License-Identifier: Apache-2.0
// alerting_internal.h: what the files of an alerting rule share.
#pragma once
#include "rules/rule/alerting.h"

// Shared by the copies of one alert. After a reload, each rule that could have produced the alert
// has a copy.
struct alert_copies {
    uint32_t refs;
    uint32_t holders; // the number of rules with a copy that have not yet found the alert absent
};

// Called when an evaluation of the copy's rule has returned the alert. Unlinks it from the other
// copies.
void alert_confirm_copy(struct rule_alert *a);
// Called when an evaluation of the copy's rule did not return the alert. Returns true if another
// rule with a copy still may, in which case this copy must not be resolved.
bool alert_give_up_copy(struct rule_alert *a);

// Returns the active_at that a pending alert from another process (see paused_at) gets if an
// evaluation returns it at `now`.
time_ns alert_resumed_active_at(const struct rule_alert *a, time_ns now, dur_ns interval);

// These update the alert's marks for a series that an evaluation has returned (alerting_marks.c).
void alert_mark_events(const struct alerting_rule *r, struct rule_alert *a, time_ns late_ts);
void alert_mark_firing(const struct rule *r, struct rule_alert *a, const struct alert_moves *m,
                       time_ns ts);

// Adds an inactive alert to `into`.
struct rule_alert *alert_new(const struct alerting_rule *r, struct map *into,
                             const struct alert_input *in);
bool alert_is_resolved_everywhere(const struct rule_alert *a); // each notifier has got that
// Returns one heap block: the array, followed by its strings.
struct label *alert_copy_annotations(const struct label *items, size_t count);

// Deletes the alert if it was resolved more than ALERT_RETENTION ago, and returns whether it did.
bool alerting_forget_if_old(struct alerting_rule *r, struct rule_alert *a, time_ns ts);

bool alerting_awaits_restore(const struct alerting_rule *r, const struct rule_alert *a);

// Adds a sample with an alert's labels and the metric `name`. If `state` is not NULL, it sets the
// label alertstate.
void alert_put_sample(const struct labels *labels, const char *name, const char *state,
                      double value, time_ns ts, struct series_list *out);
