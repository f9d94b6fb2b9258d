// SPDX-License-Identifier: Apache-2.0
// rule_layout.h: what the YAML tree of a rule file leaves out: its comments, and the lines that a
// rule or group takes together with them.
//
// Three comments turn checks of the linter off:
//   # lint disable a, b      on a line of a rule or directly above it: for the rule;
//                            at or directly above a key of a group: for all of its rules
//   # lint file-disable a    anywhere: for the file
// A "#" inside a scalar starts no comment, except in `expr`, whose language has the same comments.
// Cost: one pass over the text, and a byte for each line.
#pragma once
#include "rules/file/rule_file.h"

struct rule_layout;

// docs: all documents of the text. line_offset: as given to their parser. outer: of the manifest
// that holds the text, or NULL. Borrows the text; lives in mem.
const struct rule_layout *rule_layout_new(str text, struct yaml_node *const *docs, size_t doc_count,
                                          uint32_t line_offset, const struct rule_layout *outer,
                                          struct arena *mem);

struct rule_lines rule_layout_lines(const struct rule_layout *l, const struct yaml_node *node);

// The checks that are off, as "a,b": for all rules of a group, and for one of them. In mem.
str rule_layout_group_disabled(const struct rule_layout *l, const struct yaml_node *group,
                               struct arena *mem);
str rule_layout_rule_disabled(const struct rule_layout *l, const struct yaml_node *rule,
                              str of_group, struct arena *mem);
