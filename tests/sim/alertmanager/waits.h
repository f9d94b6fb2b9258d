// SPDX-License-Identifier: Apache-2.0
// waits.h: when an episode has served its wait before an escalation or a fallback.
//
// Each peer counts by itself, so each has its own bounds. The rules are those of
// docs/reference/acknowledgements.md and docs/reference/fallback.md.
#pragma once
#include "tests/sim/alertmanager/inbox.h"

// A peer looks for muting 60 times per wait.
static inline dur_ns waits_check_interval(dur_ns wait)
{
    return CLAMP(wait / 60, DUR_MS(200), DUR_SECONDS(10));
}

// Sets `waited` of the alerts in all inboxes that have a wait.
void waits_build(struct inbox *inboxes, struct arena *mem);

// ---- for waits_escalation.c and waits_fallback.c -----------------------------------------------

struct waiter { // one alert of one inbox, on one peer
    const struct inbox *in;
    size_t alert, peer;
    dur_ns length, check_interval;
    struct periods blind; // the peer may not run, or may be wrong about an alert
    struct periods lost;  // it may lose the time served, with its disk or by an edit
};

// These add the part of `span` in which the wait is over to `over`, and return the time served at
// the end. The first counts all that may count, and the second only what must.
dur_ns waits_serve_most(const struct waiter *w, struct period span, dur_ns served,
                        struct periods *over);
dur_ns waits_serve_least(const struct waiter *w, struct period span, dur_ns served,
                         struct periods *over);

void waits_add_escalation(const struct waiter *w);
void waits_add_fallback(const struct waiter *w);
