// SPDX-License-Identifier: Apache-2.0
// field_check.h: tries to render every templated field of a configuration, for `amtool
// check-config` and the warnings at a reload.
//
// It walks the YAML tree, which has the line numbers, together with the field tables, whose marks
// identify the templates. If an integration omits a field, its default is tried, since the
// configuration's template files may redefine the templates that the default calls. The
// configuration may be one that failed to load, so that more than its first error can be reported.
#pragma once
#include "alertmanager/config/sources.h"
#include "alertmanager/config/templates.h"
#include "alertmanager/config/text_check.h"

enum field_mark { // for yaml_field.mark; it applies to all strings in the field, including keys
    FIELD_IS_PLAIN,
    FIELD_TEMPLATE,
    FIELD_HTML_TEMPLATE,
};

// Returns the enum field_mark of field `f` in the mapping `node`. The `message` of Telegram and
// Pushover is HTML if `parse_mode` or `html` says so.
unsigned field_mark_of(const struct yaml_struct *type, const struct yaml_node *node,
                       const struct yaml_field *f);

struct field_problem {
    str file;
    str field;    // "receivers[0].webhook_configs[1].payload.title"
    str receiver; // empty if the field belongs to a route
    uint32_t line,
        column; // the position of the value, from 1; for a default, that of the integration
    str error;  // the template's error, whose line number is relative to the value
    enum text_verdict verdict; // never TEXT_IS_GOOD
};

typedef void field_problem_fn(void *owner, const struct field_problem *p);

// Reports the problems in the order of the files.
void field_check(const struct config_sources *sources, const struct templates *sets,
                 struct text_checker *texts, field_problem_fn *on_problem, void *owner);
