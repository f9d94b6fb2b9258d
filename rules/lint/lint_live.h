// SPDX-License-Identifier: Apache-2.0
// lint_live.h: the checks of rules that query a datasource. Manual: docs/reference/lint.md.
//
// A run has at most `concurrency` queries in flight, and sends no query twice. It uses the
// parameters, headers and tenant of each group. A failing datasource yields one LINT_DATASOURCE
// error per cause, and is not queried again for every rule.
//
// Each rule's own query is sent once, and the other instant queries return at most one series. A
// listing is cut at 100,000 names, and fails above 16 MiB. A partial response counts as a failure.
//
// `no-series` does not report a selector that may well be empty, such as one inside absent(). Nor
// does it report ALERTS, ALERTS_FOR_STATE, or a metric that a loaded rule of the same tenant
// records.
//
// Thread: core.
#pragma once
#include "rules/lint/lint.h"

#define LINT_LIVE_CONCURRENCY_MAX 64

struct lint_live;

struct lint_live_options {
    struct env *env;
    struct datasource datasource;
    // All loaded groups. They are needed even with only_rule, because a series that one of their
    // rules records may not exist yet.
    const struct group_conf *const *groups;
    size_t group_count;
    str datasource_name;               // only the groups of this datasource are checked
    const struct rule_conf *only_rule; // NULL: every rule of those groups
    uint32_t concurrency;              // the maximum number of queries in flight
    struct lint_findings *findings;    // filled at the end, in the order of groups and rules
    // The templates may be replaced during the run.
    const struct rule_template_env *templates;
    void (*on_progress)(void *owner, double share); // may be NULL
    void (*on_done)(void *owner);                   // may free the run
    void *owner;
};

// Borrows what the options point to until the run is freed. The exceptions are the array `groups`
// itself and, with only_rule, the groups that do not contain that rule. Never calls back before it
// returns.
struct lint_live *lint_live_start(const struct lint_live_options *opt);
void lint_live_free(struct lint_live *run); // cancels its queries; NULL is fine
