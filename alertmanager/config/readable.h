// SPDX-License-Identifier: Apache-2.0
// readable.h: makes notify/templates/readable.tmpl the default of the fields that people read.
//
// The fields' texts are replaced, and upstream's templates keep their meaning for their callers.
// A field stays if the configuration sets it, or redefines a template that its default uses.
// This happens after the configuration is printed and its destinations are hashed, and no replaced
// field identifies an incident, so peers may disagree about the feature.
#pragma once
#include "alertmanager/config/config.h"
#include "alertmanager/config/templates.h"

// Does nothing unless sets->are_readable.
void readable_apply(struct config *c, const struct templates *sets);

// Returns what replaces a field's default text in an integration with default settings, or `usual`.
str readable_default(const struct templates *sets, str usual);

struct readable_field {
    enum receiver_kind_id kind;
    const char *name;
    size_t offset;     // of its text in the kind's settings; 0: it is no member of them
    const char *usual; // the template that it calls by default; NULL: it is empty
    const char *text;
};

extern const struct readable_field READABLE_FIELDS[]; // ends with one that has no name
