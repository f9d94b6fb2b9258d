// SPDX-License-Identifier: Apache-2.0
// lint_source.h: where a finding stands in its file.
//
// A finding names bytes of a rule's text, as YAML decoded it. The file holds that text with
// indentation, folded lines, quotes and escapes, in a ConfigMap even twice over. All of these only
// add or replace white space, quotes and backslashes. So the text is looked for within the rule's
// lines, behind its key, and compared without regard to such characters.
// Cost: linear in the rule's lines, or the group's for a label that the group adds.
#pragma once
#include "rules/lint/lint.h"

struct lint_source {
    str text;
    size_t *line_begins; // made when they are first needed
    size_t line_count;
};

struct lint_place {
    uint32_t line, column; // from 1, the column in characters; 0: unknown
    str text;              // of the line, without its end
    size_t begin, end;     // bytes of it to underline
};

// The beginning of the rule if the text is written elsewhere, as with a YAML alias.
struct lint_place lint_source_locate(struct lint_source *source, struct arena *mem,
                                     const struct lint_finding *finding);
// A whole line. Only `line` is set if the file has no such line.
struct lint_place lint_source_line(struct lint_source *source, struct arena *mem, uint32_t line);
