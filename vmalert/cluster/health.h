// SPDX-License-Identifier: Apache-2.0
// health.h: how well this member can evaluate one group, whether it holds the group or not.
//
// Health has two sources. The datasource is judged per group, since tenants and query languages
// fail separately: by the group's evaluations while it is held, and otherwise by probes (prober.h).
// The notifiers are judged for the member as a whole.
//
// Members learn of an outage that they all share, and of its end, at different times. That must not
// move a group. So a member reports that it is better only after the holder has had time to retry.
#pragma once
#include "rules/group/group.h"

enum health { // from worst to best; the numbers are on the wire
    HEALTH_NO_DATASOURCE,
    HEALTH_NO_NOTIFIER, // only for a group with alerting rules
    HEALTH_PARTIAL,     // all responses are partial
    HEALTH_GOOD,
};
#define HEALTH_COUNT 4

// ---- the datasource ----------------------------------------------------------------------------

// The best response to any rule of the group, so that a broken rule counts against no member.
enum source_state { SOURCE_UNTESTED, SOURCE_FAILING, SOURCE_PARTIAL, SOURCE_COMPLETE };

struct source_health {
    enum source_state state;
    enum source_state last_result; // of a probe or an evaluation
    bool is_stalled; // the evaluation under way gets no response: probes decide meanwhile
};

// For a group that is held. Without a new result, as after a reload, the state stays.
void source_health_observe(struct source_health *h, const struct group *g);

// With needs_repeat, a better state counts only when two probes in a row have shown it.
void source_health_note_probe(struct source_health *h, enum source_state result, bool needs_repeat);

// ---- the notifiers -----------------------------------------------------------------------------

enum notifier_state {
    NOTIFIERS_UNTESTED,
    NOTIFIERS_UP,       // one at least
    NOTIFIERS_CHANGING, // the result has changed within the settling time
    NOTIFIERS_DOWN,
};

struct notifier_health {
    enum notifier_state settled; // what the last result leads to
    mono_ns settled_at;
};

void notifier_health_note(struct notifier_health *h, bool is_up, mono_ns now, dur_ns settling_time);
enum notifier_state notifier_health_at(const struct notifier_health *h, mono_ns now);

// ---- both --------------------------------------------------------------------------------------

// What is untested is presumed to work. notifiers: NOTIFIERS_UP if the group needs none.
enum health health_of(enum source_state source, enum notifier_state notifiers, bool is_held);
