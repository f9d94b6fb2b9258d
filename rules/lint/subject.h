// SPDX-License-Identifier: Apache-2.0
// subject.h: the rule that the offline checks are looking at. Private to rules/lint.
#pragma once
#include "rules/lint/flow.h"
#include "rules/lint/lint.h"
#include "rules/logsql/logsql.h"

#define SUBJECT_FINDINGS_MAX 32

struct records;

struct subject {
    const struct rule_template_env *templates;
    struct lint_findings *findings;
    struct records *records;
    struct arena *mem; // cleared after the rule

    const struct group_conf *group;
    const struct rule_conf *rule;
    size_t index;                // the rule's position among the rules of all groups
    const struct mql_expr *expr; // NULL: not MetricsQL
    struct flow flow;            // holds the mismatches of the expression
    struct shapes result;        // the label sets that the expression's result can have
    struct logsql_facts logs;    // zeroed unless the expression is LogsQL
    struct yaml_str_map labels;  // what vmalert adds: external labels, the group's, the rule's
};

// Parses the rule's expression and follows its labels.
void subject_analyse(struct subject *s);

void subject_warn(const struct subject *s, enum lint_check check, struct lint_span span,
                  str message, str advice);
// Warns about a part of the expression, unless the rule has a finding with this message.
void subject_warn_at(const struct subject *s, enum lint_check check, const struct mql_expr *part,
                     str message, str advice);
// Returns whether the rule has SUBJECT_FINDINGS_MAX findings, after which subject_warn_at adds
// none.
bool subject_is_full(const struct subject *s);

// Returns whether the rule's annotations see this label even if no series has it.
bool subject_adds_label(const struct subject *s, str label);

// Describes the node that removes a label, for a message: "the result of sum by(job)".
str subject_describe(const struct subject *s, const struct mql_expr *cause);
// Quotes text from the rule for a message, and shortens it if it is long.
str subject_quote(const struct subject *s, str text);

// Checks the labels and annotations of an alerting rule (templates.c).
void lint_templates(const struct subject *s);

// Checks the recovery threshold (recovery.c).
void lint_recovery(const struct subject *s);

// Checks a LogsQL expression (logs.c).
void lint_logs(const struct subject *s);
bool lint_logs_lack(const struct subject *s, str label); // no result of it can have the label

// The checks of `expr`, which must not be NULL. Each is in the file of its name.
void lint_filters(const struct subject *s);
void lint_histograms(const struct subject *s);
void lint_comparisons(const struct subject *s);
void lint_always_true(const struct subject *s);
void lint_event_window(const struct subject *s);
