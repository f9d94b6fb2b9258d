// SPDX-License-Identifier: Apache-2.0
// alerting_internal.h: what the files of an alerting rule share.
#pragma once
#include "rules/alerting.h"

// Deletes one that was resolved ALERT_RETENTION ago. True: it did.
bool alerting_forget_if_old(struct alerting_rule *r, struct rule_alert *a, time_ns ts);

// Stale markers for ALERTS in that state; for ALERTS_FOR_STATE as well. `out` may be NULL.
void alert_put_stale_state(const struct rule_alert *a, const char *state, time_ns ts,
                           struct series_list *out);
void alert_put_stale(const struct rule_alert *a, const char *state, time_ns ts,
                     struct series_list *out);
