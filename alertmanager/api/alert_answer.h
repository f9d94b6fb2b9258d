// SPDX-License-Identifier: Apache-2.0
// alert_answer.h: whether one destination was notified of one alert, and if not, why not.
//
// Deliveries come from the ledger and the notification log, which all peers share. Failures are
// known only to the peer that made the attempt. Times are not part of the texts, since a client
// shows them in its own zone. Thread: core.
#pragma once
#include "alertmanager/api/pages/pages.h"
#include "base/core/containers/vec.h"

enum answer_state { // the worst first
    ANSWER_FAILING,
    ANSWER_WAITING,
    ANSWER_SCHEDULED, // an escalation or a fallback is not due yet
    ANSWER_SUPPRESSED,
    ANSWER_SENT,
    ANSWER_UNNEEDED,
};

struct alert_answer {
    const struct route *route;
    const struct integration *integration; // NULL: the receiver has none
    bool is_rerouted;                      // an edit has routed the alert away from the integration
    enum answer_state state;
    const char *predicate; // completes a sentence whose subject is the receiver
    str detail, silence_id;
    const struct alert *inhibitor;
    bool is_muted; // a time interval of the route is among what suppresses the alert
    // Of the state; 0: unknown. Except for ANSWER_SCHEDULED, `until` ignores time intervals and
    // pending silences. For ANSWER_SUPPRESSED, it is the end of the last active silence, or else
    // the present.
    time_ns since, until;
    time_ns notified_at; // the latest notification that had the alert; 0: none is known
};

struct alert_answers {
    VEC_MEMBERS(struct alert_answer);
};

// Appends an answer for each integration of the route's receiver. They are in `mem`, and valid
// until the next loop iteration.
void alert_answers_add(struct alert_answers *all, struct am *am, const struct alert *a,
                       const struct route *route, const struct peer_failures *failures,
                       struct arena *mem);
// Appends the answer for a group of dispatcher_visit_rerouted_pages, unless `all` has an answer
// about that page, or the alert is silenced or inhibited.
void alert_answers_add_rerouted(struct alert_answers *all, struct am *am, const struct alert *a,
                                const struct group *g, const struct peer_failures *failures,
                                struct arena *mem);
