// SPDX-License-Identifier: Apache-2.0
// doubt.h: whether a series that a response lacks may only be missing from the datasource.
//
// Doubt delays the resolution of a firing alert, and does nothing else. The longest hold applies:
//
//   the response is partial                                       partial_response_hold
//   the group has just met an outage (datasource_health.h)        DOUBT_HOLD_MAX
//   the rule sees a gap in recorded series (unrecorded.h)         DOUBT_HOLD_MAX
//   the datasource's freshness check fails, or has just done so   failure_hold
//
// A failure_hold of 0 switches the last three off.
#pragma once
#include "rules/group/datasource_health.h"
#include "rules/group/evaluation.h"

#define DOUBT_HOLD_MAX DUR_MINUTES(10)

enum outage_state {
    OUTAGE_NONE,    // the group's queries get responses
    OUTAGE_ONGOING, // one has failed or hung, and none has had a response since
};

struct outage {                       // of a datasource, as one group sees it; zeroed at first
    struct datasource_health *health; // as all groups see it; NULL: not tracked
    enum outage_state state;
    mono_ns since;          // when the first query of an ongoing outage began
    mono_ns recovers_until; // after the outages that have ended
    mono_ns flaps_until;    // until then, another outage of a single interval does not count
    bool is_recovering;     // during this iteration, so that all its rules are treated alike
};

// Call it before each iteration. A new rule takes over the outages that other groups of its
// datasource have seen, also before a reload, a restart or a hand-over.
void doubt_begin_iteration(struct outage *outage, const struct rule *first_rule);
// Appends 16 bytes if the rule's datasource is recovering, for doubt_take in another process.
void doubt_put(const struct rule *r, struct buf *out);
void doubt_take(const struct rules_shared *shared, str encoded);

// Call it when the rule's query has ended, with or without a response. Sets e->hold and
// e->gap.
void doubt_assess(struct evaluation *e, struct outage *outage);

// Records that the rule's series may be missing from the datasource for the next intervals.
void doubt_note_unrecorded(const struct any_rule *rule);
// The same for a rule that has failed, and for a recording rule whose response was in doubt.
void doubt_note_failure(const struct evaluation *e);
void doubt_pass_on(const struct evaluation *e);
