// SPDX-License-Identifier: Apache-2.0
// rule_layout.h: what the YAML tree of a rule file omits: the comments, and the line range of each
// rule or group including its comments.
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

// `docs` are all documents of `text`, and `line_offset` is the offset that their parser was given.
// `outer` is the layout of the enclosing manifest, or NULL. The result is allocated in `mem` and
// borrows `text`.
const struct rule_layout *rule_layout_new(str text, struct yaml_node *const *docs, size_t doc_count,
                                          uint32_t line_offset, const struct rule_layout *outer,
                                          struct arena *mem);

struct rule_lines rule_layout_lines(const struct rule_layout *l, const struct yaml_node *node);

// These return the disabled lint checks as "a,b", allocated in `mem`: for all rules of a group, and
// for one rule.
str rule_layout_group_disabled(const struct rule_layout *l, const struct yaml_node *group,
                               struct arena *mem);
str rule_layout_rule_disabled(const struct rule_layout *l, const struct yaml_node *rule,
                              str of_group, struct arena *mem);
