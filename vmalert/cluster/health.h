// SPDX-License-Identifier: Apache-2.0
// health.h: how well this member can evaluate one group, whether it currently evaluates the
// group or not.
//
// Health has two inputs. The datasource is rated per group, since tenants and query languages fail
// separately. A group that the member evaluates is rated by those evaluations, and any other group
// by test queries (probes, prober.h). The notifiers are rated for the member as a whole.
//
// If a failure affects all members, they notice its start and end at different times, and that must
// not move a group. A member therefore reports better health only after the member that evaluates
// the group has had time to retry.
//
// After a datasource error, the new owner needs two successful probes, an interval apart. With an
// interval of 1m, it takes over about 60 to 70 s after the first failed evaluation, and the old
// owner resends its alerts meanwhile. An owner that has lost its notifiers cannot resend, so one
// probe is enough. That takes up to four times -cluster.peerTimeout.
//
// No group moves if a rule is broken, if remote write fails, if an Alertmanager responds but
// rejects the alerts, or if a datasource returns stale data without an error.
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

// The state of the datasource for one group. It is that of the best response to any of the group's
// rules, so that one broken rule does not lower a member's health.
enum source_state { SOURCE_UNTESTED, SOURCE_FAILING, SOURCE_PARTIAL, SOURCE_COMPLETE };

struct source_health {
    enum source_state state;
    enum source_state last_result; // from the latest probe or evaluation
    bool is_stalled; // the running evaluation gets no response, so probes set the state
};

// Updates the state from the evaluations of a group that this member evaluates. Without a new
// result, as after a reload, the state is kept.
void source_health_observe(struct source_health *h, const struct group *g);

// Updates the state from the result of a test query. With needs_repeat, a better state counts only
// when two test queries in a row have shown it.
void source_health_note_probe(struct source_health *h, enum source_state result, bool needs_repeat);

// ---- the notifiers -----------------------------------------------------------------------------

enum notifier_state {
    NOTIFIERS_UNTESTED,
    NOTIFIERS_UP, // at least one works
    // They went up or down so recently that other members may not have noticed yet.
    NOTIFIERS_CHANGING,
    NOTIFIERS_DOWN,
};

struct notifier_health {
    enum notifier_state settled; // the state that applies from settled_at on
    mono_ns settled_at;
};

void notifier_health_note(struct notifier_health *h, bool is_up, mono_ns now, dur_ns settling_time);
enum notifier_state notifier_health_at(const struct notifier_health *h, mono_ns now);

// ---- both --------------------------------------------------------------------------------------

// Combines both inputs. Anything untested is presumed to work. `is_evaluated_here` says whether
// this member evaluates the group. Pass NOTIFIERS_UP for a group that needs no notifier.
enum health health_of(enum source_state source, enum notifier_state notifiers,
                      bool is_evaluated_here);
