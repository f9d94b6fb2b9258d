// SPDX-License-Identifier: Apache-2.0
// reach.h: finds the receivers of every alerting rule, and the mistakes between rules and routes.
//
// No data is read, so a rule's labels are only partly known (reach_labels.c). The routes are then
// walked with three results for each matcher: no, maybe and yes (reach_walk.c). The checks are in
// reach_nobody.c and reach_spelling.c. docs/reference/config-tests.md describes them.
//
// Time is at most proportional to the number of rules times the number of matchers.
//
// A label that neither the rule, its expression nor a flag sets is taken to be absent. If the
// expression names it, as in `by (instance)`, it has a value that no matcher names, or any value if
// another rule sets that label. A template can give any value. An expression with `or` can give
// several alerts, and its rule is reported only if none of them reaches a receiver.
#pragma once
#include "alertmanager/config/diff/route_report.h"
#include "rules/file/rule_file.h"

enum reach_check { REACH_NOBODY, REACH_MISSPELT, REACH_UNKNOWN_ALERT, REACH_INVALID_EXPR };
#define REACH_CHECK_COUNT (REACH_INVALID_EXPR + 1)

str reach_check_name(enum reach_check check); // such as "reaches-nobody"

struct reach_options {
    struct yaml_str_map labels;    // The sender adds these labels to every alert.
    struct str_list series_labels; // Series bring these labels along, with any value.
    bool is_disabled[REACH_CHECK_COUNT];
};

enum reach_outcome {
    OUTCOME_NOTIFIED,
    OUTCOME_DEPENDS,   // The receivers depend on labels that are not known.
    OUTCOME_DROPPED,   // A route of its own sends the alert to a receiver without integrations.
    OUTCOME_INHIBITOR, // The alert notifies no receiver, but inhibits other alerts.
    OUTCOME_NOBODY,
};

struct reach_end { // a route at which an alert may end
    const struct route *route;
    bool is_certain;
    bool is_guess; // It would not be certain if the series had one of reach_result.guessed_labels.
    bool is_copy;  // The route gets a copy of every alert, as for a log.
};

struct reach_ends {
    VEC_MEMBERS(struct reach_end);
};

struct reach_rule {
    const struct group_conf *group;
    const struct rule_conf *conf;
    struct yaml_str_map labels; // those of the rule and of its group
    struct yaml_str_map routed; // the labels that a matcher tests, and whose values are known
    VEC(str) depends_on;        // the unknown labels that left a route open; sorted
    // Sorted by role and receiver. Here is_certain is about the receiver, not about the route.
    struct reach_ends ends;
    enum reach_outcome outcome;
};

struct reach_finding {
    enum reach_check check;
    enum diagnostic_level level;
    str message, advice;
    VEC(str) notes;
    VEC(const struct reach_rule *) rules; // may be empty
    const struct yaml_node *node;         // the route or the inhibition rule; may be NULL
};

struct reach_result {
    VEC(struct reach_rule) rules; // sorted by name, file and line
    VEC(struct reach_finding *) findings;
    struct route_list copies; // the routes that notify a receiver about every alert
    // The labels that a route tests, and that the series of some rule were assumed to lack.
    VEC(str) guessed_labels;
};

// The result lives in `mem`, and points into the configuration and the rule files. Errors:
// ERR_INVALID if there is no alerting rule, ERR_LIMIT.
bool reach_analyse(const struct config *config, const struct rule_files *files,
                   const struct reach_options *opt, struct arena *mem, struct reach_result *ret,
                   struct err *err);

// ---- reach_print.c -----------------------------------------------------------------------------

// Appends the cells of the table (amtool/table.h), with all control codes escaped.
void reach_put_table(struct buf *out, const struct reach_result *r, bool is_extended);
void reach_put_copies(struct buf *out, const struct reach_result *r);
void reach_put_guesses(struct buf *out, const struct reach_result *r);
void reach_put_finding(struct buf *out, const struct reach_finding *f, bool has_colours);
void reach_put_json(struct buf *out, const struct reach_result *r);
