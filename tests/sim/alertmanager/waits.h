// SPDX-License-Identifier: Apache-2.0
// waits.h: when the wait of an escalation or a fallback is over.
//
// G7: the next person is paged when a page has gone unanswered for the wait, and its group still
// has an unacknowledged, unmuted alert. A level's wait begins with the page to the level below.
// G8: an unmuted "firing" that is still not accepted `after` its flush goes to the fallback.
#pragma once
#include "tests/sim/alertmanager/inbox.h"

// A peer looks for answers 60 times per wait.
static inline dur_ns waits_check_interval(dur_ns wait)
{
    return CLAMP(wait / 60, DUR_SECONDS(1), DUR_SECONDS(10));
}

// Sets `waited` of the alerts in all inboxes that have a wait.
void waits_build(struct inbox *inboxes, struct arena *mem);

// The longest wait of a lower level that alerts of other groups may have served.
dur_ns waits_served_by_others(const struct inbox *in);
struct periods waits_may_be_muted(const struct truth_alert *a); // silenced or inhibited
// When an answer may run out, so that the person on call is reminded.
struct periods waits_may_remind(const struct truth *t, size_t alert);

// ---- for waits_escalation.c and waits_fallback.c -----------------------------------------------

// When the peer may not run, may wait for the cluster, or may be wrong about an alert.
struct periods waits_blind(const struct truth *t, size_t peer);

void waits_add_escalation(struct inbox *in);
void waits_add_fallback(const struct inbox *in, size_t alert);
