// SPDX-License-Identifier: Apache-2.0
// lint.h: findings about rules that load, but cannot work as their authors intended.
//
// The offline checks follow labels through a rule's expression and need no datasource. The live
// checks (lint_live.h) query one. Both add to a list of findings, which vmalert-tool prints and
// vmalert's web UI shows.
//
// A check reports nothing where it is unsure, and assumes nothing that is true of only one of
// VictoriaMetrics and Prometheus. Labels are also followed through the recording rules of the same
// tenant. Another program may write the same metric, so a finding that depends on a recording is
// never an error. These cases are left out on purpose, besides those that a check's source names:
//
//   template-label    a use that a test guards, as in `if $labels.pod`; a label that only one side
//                     of `or` lacks
//   never-matches     `or`, `default` and fill()
//   value-in-label    a value that only chooses between constants
//   empty-query       a use inside `with`, `range` or a test of the result; a query of the series
//                     that make the alert fire
//   duplicate-record  rules whose labels, tenants, filters or metrics differ
//   always-true,      an alert with a name such as Watchdog; in LogsQL, a count of all logs
//   always-fires
//
// Graphite and VictoriaLogs groups get value-in-label, empty-query and template-error, and
// duplicate-record for identical expressions.
//
// Thread: any. The rules must not change while the checks run.
#pragma once
#include "base/core/memory/arena.h"
#include "base/text/diagnostic.h"
#include "rules/file/rule_file.h"
#include "rules/templates/template.h"

struct json_writer;

enum lint_check {
    LINT_SYNTAX,         // a remark of the loader (rule_files.remarks)
    LINT_TEMPLATE_LABEL, // a template uses a label that no result can have
    LINT_NEVER_MATCHES,  // the sides of an operator can never match
    LINT_VALUE_IN_LABEL,
    LINT_EMPTY_QUERY,    // a template fails when its query returns nothing
    LINT_TEMPLATE_ERROR, // a template fails whatever the data
    LINT_DUPLICATE_RECORD,
    LINT_RECORD_ORDER, // a rule reads a series that a later rule records
    LINT_MISSING_LE,   // histogram_quantile() gets no buckets
    LINT_NEVER_TRUE,   // count(…) == 0
    LINT_RATIO_AS_PERCENT,
    LINT_PATTERN_AS_TEXT, // code="5.."
    LINT_CONFLICTING_FILTERS,
    LINT_FOR_EXCEEDS_WINDOW,
    LINT_ALWAYS_FIRES,       // error | stats count()
    LINT_CUT_TIME_RANGE,     // a log rule reads less than its time filter says
    LINT_DUPLICATE_KEY,      // a second `groups` key replaces the first
    LINT_ALWAYS_TRUE,        // up == bool 0
    LINT_RECOVERY_THRESHOLD, // vmalert ignores it, or applies it to a part
    LINT_REQUIRED_LABEL,     // conventions.h
    LINT_REQUIRED_ANNOTATION,
    LINT_COMMENT, // a comment disables a check that does not exist

    LINT_DATASOURCE, // a query of a live check failed
    LINT_NO_SERIES,
    LINT_NO_MATCH, // the series on the two sides of an operator have different labels
    LINT_NO_LABEL, // a template uses a label that the data lacks
    LINT_MANY_TO_MANY,
    LINT_RATE_OF_GAUGE,
    LINT_SHORT_RANGE,
    LINT_SLOW_RULE,
    LINT_FIRING_COUNT,
    LINT_CHECK_COUNT
};

// The name in "# lint disable" comments, such as "template-label".
str lint_check_name(enum lint_check check);
bool lint_check_find(str name, enum lint_check *ret);

enum lint_field { LINT_IN_EXPR, LINT_IN_NAME, LINT_IN_LABEL, LINT_IN_ANNOTATION };

// The part of a rule's expression, name, label or annotation that a finding refers to.
struct lint_span {
    enum lint_field field;
    str key;           // the name of the label or annotation
    size_t begin, end; // byte offsets; equal offsets mean the whole text
};

struct lint_finding {
    enum lint_check check;
    enum diagnostic_level severity;
    const struct group_conf *group;
    const struct rule_conf *rule;
    struct lint_span span;
    str message; // what is wrong, in one sentence
    str advice;  // what to do; may be empty
    // For LINT_FIRING_COUNT: the alert would not even have been pending, in `quiet_period` with
    // data.
    bool is_quiet;
    dur_ns quiet_period;
};

struct lint_findings { // a zeroed list is empty
    struct arena mem;  // holds the items and their texts
    struct lint_finding *items;
    size_t count, cap;
    bool is_disabled[LINT_CHECK_COUNT]; // checks that are disabled for all rules
};

// Returns whether the check is enabled both in this list and for this rule.
bool lint_findings_wants(const struct lint_findings *list, const struct rule_conf *rule,
                         enum lint_check check);
// Adds a copy of the finding and its texts, unless its check is disabled. The severity is limited
// to the highest that the check was released with.
void lint_findings_add(struct lint_findings *list, const struct lint_finding *finding);
void lint_findings_done(struct lint_findings *list);

// Writes the finding as members of a JSON object that the caller has opened.
void lint_finding_put_json(struct json_writer *w, const struct lint_finding *finding);

// Runs every offline check on these groups, which are compared with each other. Findings are added
// in the order of groups and rules. Time is linear in the size of the rules.
void lint_offline(const struct group_conf *const *groups, size_t count,
                  const struct rule_template_env *templates, struct lint_findings *findings);
