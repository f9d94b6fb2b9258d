// SPDX-License-Identifier: Apache-2.0
// route_diff.h: which alerts reach other receivers under a new configuration.
//
// An alert reaches a set of receivers, each directly, as an escalation or as a fallback. Receivers
// are compared by name, and one without integrations is ignored. Alerts with the same set
// before and the same set after form one change.
//
// Cost: two route_match calls per alert. Files: route_diff.c, route_diff_print.c.
#pragma once
#include "alertmanager/amtool/routing/route_report.h"

#define DIFF_EXAMPLES_MAX 3 // alerts that are kept of one change
#define DIFF_ROUTES_MAX   8 // routes that are kept of one change, from each configuration

enum change_kind {  // from the worst; a change has the worst kind that applies
    CHANGE_NOBODY,  // no receiver is left
    CHANGE_LOST,    // a receiver is no longer notified
    CHANGE_DELAYED, // a receiver is notified later, as an escalation or a fallback
    CHANGE_ADDED,   // a further receiver is notified, or one is notified earlier
};

struct change_side {
    struct route_list receivers; // one route for each receiver and role, sorted
    struct route_list routes;    // the first routes that the alerts take
    bool has_more_routes;
};

struct route_change {
    enum change_kind kind;
    struct change_side before, after;
    size_t alert_count;
    const struct labels *examples[DIFF_EXAMPLES_MAX]; // of different alert names, if there are any
};

struct route_diff {
    const struct config *before, *after;           // the caller sets these two, and zeroes the rest
    size_t alert_count, changed_count, loss_count; // a loss is any change except CHANGE_ADDED
    VEC(struct route_change *) changes;

    struct map by_receivers;
    struct route_change current; // of the alert that is being added; its lists are on the heap
    struct arena mem;
};

// Compares the routes of one alert. Its labels must outlive the diff.
void route_diff_add(struct route_diff *d, const struct labels *labels);
void route_diff_sort(struct route_diff *d); // by kind, then the most alerts first
void route_diff_done(struct route_diff *d);

void route_diff_put(const struct route_diff *d, struct buf *out);
// Writes members of a JSON object that the caller has opened.
void route_diff_put_json(const struct route_diff *d, struct json_writer *w);
