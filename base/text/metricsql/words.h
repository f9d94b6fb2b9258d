// SPDX-License-Identifier: Apache-2.0
// words.h: the spelling, precedence and kind of MetricsQL's operators and modifiers. Words are
// matched case-insensitively and printed in lower case.
#pragma once
#include "base/text/metricsql/ast.h"

enum mql_op mql_op_find(str text); // MQL_OP_NONE if text is no operator
// Scans the longest symbolic operator at the start of s. Returns its length, or 0.
size_t mql_op_scan_sign(str s, enum mql_op *ret);
str mql_op_text(enum mql_op op);
// Returns the precedence. A higher rank binds more tightly.
int mql_op_rank(enum mql_op op);
bool mql_op_is_right_associative(enum mql_op op);
bool mql_op_is_word(enum mql_op op);       // and or unless if ifnot default atan2
bool mql_op_is_comparison(enum mql_op op); // these accept the modifier bool
bool mql_op_is_set(enum mql_op op); // and, or, unless; these reject group_left and group_right
bool mql_op_is_trim(enum mql_op op);
bool mql_op_takes_fill(enum mql_op op);

enum mql_modifier_kind mql_modifier_find(str word);
str mql_modifier_text(enum mql_modifier_kind kind); // MQL_MODIFIER_NONE: empty

bool mql_modifier_is_aggregate(enum mql_modifier_kind kind); // by, without
bool mql_modifier_is_group(enum mql_modifier_kind kind);     // on, ignoring
bool mql_modifier_is_join(enum mql_modifier_kind kind);      // group_left, group_right

enum mql_fill { MQL_FILL_NONE, MQL_FILL_BOTH, MQL_FILL_LEFT, MQL_FILL_RIGHT };
enum mql_fill mql_fill_find(str word); // fill, fill_left, fill_right

// Returns whether the name would be read as a modifier when it follows an operator.
bool mql_word_is_reserved(str name);

enum mql_edges mql_edges_find(str text); // MQL_EDGES_PLAIN if text is no such word
str mql_edges_text(enum mql_edges edges);
