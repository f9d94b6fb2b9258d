// SPDX-License-Identifier: Apache-2.0
// warnings_internal.h: what the files of warnings.h share.
#pragma once
#include "alertmanager/config/condition.h"
#include "alertmanager/config/warnings/warnings.h"
#include "base/env/files.h"

struct warner {
    const struct config *config;
    const struct warning_options *opt;
    struct config_findings *findings;
    struct arena mem;     // freed after the last check
    struct map shapes;    // struct matcher, by the address of its regular expression
    struct map intervals; // what warnings_gaps.c knows about each named interval, by its address
    time_ns today;        // the midnight at which the timelines in `intervals` begin
    size_t counts[WARNING_CHECK_COUNT];
    struct steps steps[WARNING_CHECK_COUNT];
};

// Returns false if the check is disabled or has reached a limit.
bool warner_wants(const struct warner *w, enum warning_check check);
// Returns true if the check is wanted and `shape`, a constant regular expression, matches all of
// `text`.
bool warner_has_shape(struct warner *w, enum warning_check check, str text, const char *shape);
// `route` is NULL if the warning is not about a route.
void warner_add(struct warner *w, enum warning_check check, const struct yaml_node *node,
                const struct route *route, str message, str advice);
// Reports matchers that contradict each other. `subject` names them, such as "this route".
void warner_add_impossible(struct warner *w, enum warning_check check, const struct condition *c,
                           const char *subject, const struct route *route);
void warning_put_matcher(struct buf *out, const struct matcher *m); // shortens a long one

void warn_of_routes(struct warner *w);
void warn_of_layout(struct warner *w, const struct route *r, const struct route *next_sibling);
// `r` is NULL outside a route. A slip that is no guess is reported under the check `if_certain`.
void warn_of_matchers(struct warner *w, enum warning_check if_certain, struct terms terms,
                      const struct route *r);
void warn_of_label_names(struct warner *w, const struct yaml_node *list, const struct route *r);
void warn_of_inhibitions(struct warner *w);
void warn_of_silences(struct warner *w);
void warn_of_receiver(struct warner *w, const struct config_receiver *r);
void warn_of_settings(struct warner *w);
void warn_of_time_intervals(struct warner *w, const struct route *r);
// Reports a time at which `escalation` notifies while `pager` and all its `stand_ins` are muted or
// inactive. Returns true if it has.
bool warn_of_gap(struct warner *w, const struct route *escalation, const struct route *pager,
                 const struct route_list *stand_ins);
void warn_of_written_intervals(struct warner *w);
void warn_of_payloads(struct warner *w, const struct config_receiver *r);
void warn_of_variables(struct warner *w);
