// SPDX-License-Identifier: Apache-2.0
// template_walk.h: follows an alert's data through a template without running it: through
// variables, pipelines, `with`, and the templates that it calls. Private to rules/lint.
//
// Cost: at most TEMPLATE_WALK_STEPS_MAX nodes; the rest of a larger template is not looked at.
#pragma once
#include "base/text/gotpl/gotpl.h"

#define TEMPLATE_WALK_STEPS_MAX 20000

enum template_event_kind {
    TEMPLATE_USES_MISSING_LABEL, // uses a missing label without testing for it first
    TEMPLATE_PRINTS_VALUE,       // prints the alert's value, or something computed from it
    TEMPLATE_PRINTS_TIME,        // prints `now`
    TEMPLATE_PRINTS_SAMPLE,      // prints the value or time of a result of `query`
    TEMPLATE_NEEDS_RESULT,       // takes an element of a query's result without testing for one
};

struct template_event {
    enum template_event_kind kind;
    str label;         // for TEMPLATE_USES_MISSING_LABEL
    str query;         // the query involved, or its printf format; empty: none or unknown
    size_t begin, end; // byte offsets in the text; in a called template, those of the call
};

struct template_visitor {
    // Returns whether all series of `query` lack the label. An empty `query` means the alert's own
    // series.
    bool (*is_missing)(void *owner, str query, str label);
    void (*on_event)(void *owner, const struct template_event *event);
    void *owner;
};

// Does nothing if the text cannot be parsed.
void template_walk(const struct tpl_set *base, str text, const struct template_visitor *visitor);
