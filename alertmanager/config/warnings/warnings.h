// SPDX-License-Identifier: Apache-2.0
// warnings.h: finds the mistakes in a valid configuration that lose notifications.
//
// A warning can fail a user's CI, so a new kind of finding belongs to a check of the level "info".
// docs/reference/config-warnings.md describes the checks.
//
// Time is about linear in the size of the configuration, and WARNING_STEPS_MAX bounds it where it
// is not. A check that reaches one of the limits adds a finding of level "info" that says so.
//
// Files: warnings.c (reporting) and a warnings_*.c for each subject. They share the reasoning about
// matchers with the loader (config/condition.h). calendar.h and timeline.h search time intervals.
#pragma once
#include "alertmanager/config/config.h"

#define WARNINGS_PER_CHECK_MAX 50
#define WARNING_STEPS_MAX      30000000 // for each check; a step is about one comparison of names
#define WARNING_YEARS          28 // how far time intervals are searched; then the calendar repeats

enum warning_check {
    WARNING_SHADOWED_ROUTE,
    WARNING_IMPOSSIBLE_MATCHERS,
    WARNING_LONE_ESCALATION,
    WARNING_ALWAYS_MUTED,
    WARNING_NEVER_ACTIVE,
    WARNING_BROAD_INHIBITION,
    WARNING_UNEXPANDED_VARIABLE,
    WARNING_EMPTY_INCLUDE,
    WARNING_UNUSED_RECEIVER,
    WARNING_MISTYPED_MATCHER,
    WARNING_MISTYPED_LABEL,
    WARNING_EARLY_ESCALATION,
    WARNING_INEFFECTIVE_INHIBITION,
    WARNING_REVERSED_INHIBITION,
    WARNING_UNCONFINED_INHIBITION,
    WARNING_EMPTY_RECEIVER,
    WARNING_INVALID_SETTING,
    // The remaining checks have the level "info". New ones go here.
    WARNING_STRAY_DASH,
    WARNING_DOUBTFUL_MATCHER,
    WARNING_DOUBTFUL_ROUTE,
    WARNING_DOUBTFUL_INHIBITION,
    WARNING_DOUBTFUL_RECEIVER,
    WARNING_DOUBTFUL_INTERVAL,
    WARNING_PARSED_TEXT,
    WARNING_UNMUTED_ESCALATION,
};
#define WARNING_FIRST_INFO  WARNING_STRAY_DASH
#define WARNING_CHECK_COUNT (WARNING_UNMUTED_ESCALATION + 1)

str warning_check_name(enum warning_check check); // such as "shadowed-route"
// Errors: ERR_INVALID, with the names of all checks.
bool warning_check_find(str name, enum warning_check *ret, struct err *err);

struct warning_options {
    struct env *env; // its clock decides which time intervals are in the past
    bool is_disabled[WARNING_CHECK_COUNT];
    // May be NULL. Gets one item for each added finding: the route that it is about, or NULL.
    struct route_list *routes;
};

// Appends the warnings to `findings`, unsorted.
void config_warnings(const struct config *config, const struct warning_options *opt,
                     struct config_findings *findings);
