// SPDX-License-Identifier: Apache-2.0
// alerting_internal.h: what the files of an alerting rule share.
#pragma once
#include "rules/rule/alerting.h"

// Shared by the copies of one alert.
struct alert_copies {
    uint32_t refs;
    uint32_t holders; // rules that have not found the alert absent
};

void alert_confirm_copy(struct rule_alert *a); // its rule has seen it
// Its rule does not have it. True: another one may, so this copy must not be resolved.
bool alert_give_up_copy(struct rule_alert *a);

// The alert's active_at, if it is observed at `now` after a pause.
time_ns alert_resumed_active_at(const struct rule_alert *a, time_ns now, dur_ns interval);

void alerting_delete(struct alerting_rule *r, struct rule_alert *a);

// Deletes one that was resolved ALERT_RETENTION ago. True: it did.
bool alerting_forget_if_old(struct alerting_rule *r, struct rule_alert *a, time_ns ts);

bool alerting_awaits_restore(const struct alerting_rule *r, const struct rule_alert *a);

// A series with an alert's labels and a metric name. state: replaces the label alertstate; or NULL.
void alert_put_sample(const struct labels *labels, const char *name, const char *state,
                      double value, time_ns ts, struct series_list *out);
