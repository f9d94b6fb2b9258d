// SPDX-License-Identifier: Apache-2.0
// derive.h: makes up the alerts with which `amtool config diff` compares two files without a
// server.
//
// A *place* is a route, a side of an inhibition rule, or a silence of the overlay. There is an
// alert for each value that the matchers of each place name, and one for each alerting rule. A
// regular expression gives values for its alternatives, for the members of its classes, and for up
// to two repeats.
//
// That is not enough if a route has moved. Suppose that severity="critical" now comes before
// team="db". Only an alert with both labels shows that the team has lost its pages. So each place
// that differs between the files is also combined with every other place, and with every rule.
//
// This is a search and no proof: it misses a loss that needs the labels of three unrelated routes.
// Cost: the places and rules, times the values of the places that differ.
#pragma once
#include "alertmanager/config/config.h"
#include "rules/file/rule_file.h"

#define DERIVE_COMBINATIONS_MAX 5000000

struct derive_options {
    const struct config *before, *after;
    const struct rule_files *rules; // may be NULL
    struct label_store *store;
    // Gets each alert, possibly several times. The label set is borrowed during the call.
    void (*on_alert)(void *owner, struct labels *labels);
    // Gets each matcher for whose regular expression no matching value was found.
    void (*on_unknown_pattern)(void *owner, const struct matcher *m);
    void *owner;
};

bool derive_alerts(const struct derive_options *opt, struct err *err); // Errors: ERR_LIMIT
