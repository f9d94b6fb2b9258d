// SPDX-License-Identifier: Apache-2.0
// lint_report.h: what `vmalert-tool lint` prints: text like a compiler's, or JSON.
//
// Control characters in file names, messages and quoted lines are shown as text, also in a pipe.
#pragma once
#include "vmalert/tool/lint_source.h"

// A finding about a rule, or an error that is not about one.
struct lint_entry {
    str file; // as it may be shown; empty: the entry is about the whole run
    struct lint_place place;
    const struct lint_finding *finding; // NULL: an error with the following
    str check, message;
    size_t number; // set by lint_report_add
};

struct lint_report { // zero-initialised: empty
    struct lint_entry *items;
    size_t count, cap;
    size_t by_severity[LINT_ERROR + 1];
    size_t file_count, rule_count; // that were checked
};

void lint_report_add(struct lint_report *r, struct lint_entry entry); // borrows its texts
void lint_report_done(struct lint_report *r);

// Both sort the entries by file and place.
void lint_report_put_text(struct lint_report *r, bool has_colours, struct buf *out);
void lint_report_put_json(struct lint_report *r, struct buf *out);
