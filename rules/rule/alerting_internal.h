// SPDX-License-Identifier: Apache-2.0
// alerting_internal.h: what the files of an alerting rule share.
#pragma once
#include "rules/rule/alerting.h"

// Shared by the copies of one alert.
struct alert_copies {
    uint32_t refs;
    uint32_t holders; // rules that have not found the alert absent
};

void alert_confirm_copy(struct rule_alert *a); // called when the copy's rule has returned it
// Called when the copy's rule did not return it. Returns true if another rule still may, in which
// case this copy must not be resolved.
bool alert_give_up_copy(struct rule_alert *a);

// Returns the active_at that a paused alert gets if it is observed again at `now`.
time_ns alert_resumed_active_at(const struct rule_alert *a, time_ns now, dur_ns interval);

void alerting_delete(struct alerting_rule *r, struct rule_alert *a);

// Deletes the alert if it was resolved more than ALERT_RETENTION ago, and returns whether it did.
bool alerting_forget_if_old(struct alerting_rule *r, struct rule_alert *a, time_ns ts);

bool alerting_awaits_restore(const struct alerting_rule *r, const struct rule_alert *a);

// Adds a sample with an alert's labels and the metric `name`. If `state` is not NULL, it sets the
// label alertstate.
void alert_put_sample(const struct labels *labels, const char *name, const char *state,
                      double value, time_ns ts, struct series_list *out);
