// SPDX-License-Identifier: Apache-2.0
// route_diff.h: for which alerts a new configuration notifies other people, or at other times.
//
// An alert reaches a set of receivers, each directly, as an escalation or as a fallback. Receivers
// are paired by name, and one without integrations is ignored. What differs in their integrations,
// their times and timers, or the alert's inhibitions and silences is a detail. Alerts with the same
// sets and the same details form one change. Of a receiver's timers, the fastest route counts. If a
// route was split by time intervals, the slowest part counts.
//
// Cost: for each alert two route_match calls, and a test of each inhibition rule and silence that
// has changed.
// Files: route_diff.c, route_diff_print.c, and a route_diff_*.c for each sort of detail.
#pragma once
#include "alertmanager/config/diff/route_report.h"

#define DIFF_EXAMPLES_MAX 3 // alerts that are kept of one change
#define DIFF_ROUTES_MAX   8 // routes that are kept of one change, from each configuration

enum change_kind {    // from the worst; a change has the worst kind that applies
    CHANGE_NOBODY,    // no receiver is left
    CHANGE_LOST,      // a receiver, or one of its destinations, is no longer notified
    CHANGE_INHIBITED, // a further alert inhibits this one
    CHANGE_MUTED,     // a receiver is no longer notified at some times
    CHANGE_DELAYED,   // a receiver is notified later or less often, by a timer or by its role
    // The remaining kinds are no loss.
    CHANGE_EDITED, // an integration has another URL or key, which may reach the same people
    CHANGE_ADDED,  // a recipient is notified in addition, earlier or more often
};

struct change_detail {
    enum change_kind kind;
    str text;
    const struct labels *source; // of an inhibition of the change's first example; or NULL
};

struct change_details {
    VEC_MEMBERS(struct change_detail);
};

struct change_side {
    struct route_list receivers; // one route for each receiver and role, sorted
    struct route_list routes;    // the first routes that the alerts take
    bool has_more_routes;
};

struct route_change {
    enum change_kind kind;
    struct change_side before, after;
    struct change_details details;
    size_t alert_count;
    const struct labels *examples[DIFF_EXAMPLES_MAX]; // of different alert names, if there are any
};

struct diff_config {
    const struct config *config;
    str printed; // the server's text, if `config` is only its skeleton

    struct map receivers;             // the printed ones, by name
    VEC(struct own_rule *) own_rules; // the inhibition rules that the other side lacks
};

struct route_diff { // the caller sets the first two, and config and printed of each side
    struct env *env;
    bool is_strict; // any other timer or grouping is CHANGE_EDITED
    struct diff_config before, after;
    size_t alert_count, changed_count, loss_count;
    VEC(struct route_change *) changes; // by kind, then the most alerts first

    time_ns start;                                      // of the compared times
    VEC(const struct silence_entry *) changed_silences; // those that only one side has
    struct map by_receivers, details_by_routes, details_by_silences, calendars, sources;
    struct route_change current; // of the alert that is being added; its lists are on the heap
    struct arena mem;
};

// `alerts` has the distinct label sets, which must outlive the diff. Errors: those of yaml_parse.
bool route_diff_run(struct route_diff *d, const struct map *alerts, struct err *err);
void route_diff_done(struct route_diff *d);

struct first_edit {
    str subject, before, after;
};

// After route_diff_run, finds a route or inhibition rule that differs, whether or not an alert
// matches it.
bool route_diff_find_edit(struct route_diff *d, struct first_edit *ret);

bool route_diff_has_same_inhibitions(const struct config *a,
                                     const struct config *b); // in any order

void route_diff_put(const struct route_diff *d, struct buf *out);
// Writes members of a JSON object that the caller has opened.
void route_diff_put_json(const struct route_diff *d, struct json_writer *w);
