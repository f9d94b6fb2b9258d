// SPDX-License-Identifier: Apache-2.0
// inhibit.h: inhibition rules, by which a firing source alert mutes target alerts.
//
// A rule has source matchers, target matchers, and labels that must be equal in both alerts (a
// label that both lack is equal). Each rule keeps all of its firing sources, by the values of the
// equal labels, so that another one takes over when a source resolves. Upstream keeps only one.
//
// The rules for which an alert is a source are found once, not at every resend, and through an
// index (matcher_index.h). A resolved source is unlinked by the first query that finds it, and
// linked again when it fires. A query therefore costs one lookup per rule that targets the alert,
// however many sources there are.
//
// vmalert resends an alert as "remembered" while its rule fails. Such a source releases a target
// that has been observed for the source's whole lifetime, in which the source was not. A failure of
// the datasource releases nothing, since the targets are remembered too. Neither does its recovery,
// in which the source awaits its data.
//
// Thread: core. Memory: about 60 bytes per source, and 40 for each rule that it is one of.
#pragma once
#include "alertmanager/alerts/alerts.h"
#include "alertmanager/config/config.h"

struct inhibitor;

struct inhibitor_options {
    struct env *env;
    struct label_store *labels;
    // The inhibitor subscribes to the store until it is freed. It reads the existing alerts in
    // slices; a query that comes before the last slice reads all the rest.
    struct alerts *alerts;
    // The rules are borrowed; they and their matchers must outlive the inhibitor.
    const struct inhibit_rule *rules;
    size_t rule_count;
};

struct inhibitor *inhibitor_new(const struct inhibitor_options *opt);
void inhibitor_free(struct inhibitor *i); // NULL is fine
// Moves what is known about the targets of remembered sources, at a reload.
void inhibitor_take_over(struct inhibitor *i, struct inhibitor *previous);

struct inhibit_hit {
    const struct inhibit_rule *rule;
    const struct alert *source; // valid until the next event loop iteration
};

// Returns whether an alert with these labels is inhibited now. `ret` (may be NULL) gets the first
// rule that applies, and its source.
bool inhibitor_mutes(struct inhibitor *i, const struct labels *labels, time_ns now,
                     struct inhibit_hit *ret);

// Returns whether a source that would inhibit an alert with these labels is to be expected.
//
// That is so if the alert matches only the target side of a rule. An alert that matches both sides
// is inhibited only by a source that is no target. Such a source is expected only if the source
// matchers list a value that the target matchers reject:
//
//   source                        target                        an alert on both sides
//   severity=~"critical|warning"  severity=~"warning|info"      a warning expects a critical alert
//   alertname="NodeDown"          severity=~"critical|warning"  a critical NodeDown expects nothing
bool inhibitor_may_mute(struct inhibitor *i, const struct labels *labels);

struct inhibitor_stats {
    size_t rules;
    size_t sources; // summed over all rules, including resolved alerts that are still stored
};
struct inhibitor_stats inhibitor_stats(const struct inhibitor *i);
