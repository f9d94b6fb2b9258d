// SPDX-License-Identifier: Apache-2.0
// untrusted.h: whether a series that a response lacks may only be missing from the datasource.
//
// Doubt delays the resolution of a firing alert, and does nothing else. The longest hold applies:
//
//   the response is partial                                       partial_response_hold
//   the group has just met an outage (datasource_health.h)        UNTRUSTED_HOLD_MAX
//   the rule sees a gap in recorded series (unrecorded.h)         UNTRUSTED_HOLD_MAX
//   the datasource's freshness check fails, or has just done so   failure_hold
//
// A failure_hold of 0 switches the last three off.
#pragma once
#include "rules/group/datasource_health.h"
#include "rules/group/evaluation.h"

#define UNTRUSTED_HOLD_MAX DUR_MINUTES(10)

enum outage_state {
    OUTAGE_NONE,    // the group's queries get responses
    OUTAGE_ONGOING, // one has failed or hung, and none has had a response since
};

struct datasource_failure {           // of a datasource, as one group sees it; zeroed at first
    struct datasource_health *health; // as all groups see it; NULL: not tracked
    enum outage_state state;
    mono_ns since;          // when the first query of an ongoing outage began
    mono_ns recovers_until; // after the outages that have ended
    mono_ns flaps_until;    // until then, another outage of a single interval does not count
    bool is_recovering;     // during this iteration, so that all its rules are treated alike
};

// Call it before each iteration. A new rule takes over the outages that other groups of its
// datasource have seen, also before a reload, a restart or a hand-over.
void untrusted_begin_iteration(struct datasource_failure *failure, const struct rule *first_rule);
// Appends 16 bytes if the rule's datasource is recovering, for untrusted_take_recovery in another
// process.
void untrusted_put_recovery(const struct rule *r, struct buf *out);
void untrusted_take_recovery(const struct rules_shared *shared, str encoded);

// Call it when the rule's query has ended, with or without a response. Sets e->hold and
// e->gap.
void untrusted_assess(struct evaluation *e, struct datasource_failure *failure);

// Records that the rule's series may be missing from the datasource for the next intervals.
void untrusted_note_unrecorded(const struct any_rule *rule);
// The same for a rule that has failed, and for a recording rule whose response was untrusted.
void untrusted_note_failed_rule(const struct evaluation *e);
void untrusted_pass_on_gap(const struct evaluation *e);
