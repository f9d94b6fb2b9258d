// SPDX-License-Identifier: Apache-2.0
// expr_remark.h: a problem in a rule's expression that does not keep the rule from loading.
//
// A running vmalert logs each remark as a warning and leaves the verdict to the datasource. A
// remark of level DIAGNOSTIC_ERROR fails -dryRun and lint.
#pragma once
#include "base/text/diagnostic.h"

struct expr_remark {
    enum diagnostic_level level;
    size_t begin, end; // the bytes of the expression that it is about
    str text;          // empty: there is no remark
};

// Writes the place and the text: `at 2:14 near "cuont() n": unknown function …`. The line and
// column count within the expression, from 1. A remark about the whole expression has no place.
void buf_put_expr_remark(struct buf *b, str expr, const struct expr_remark *remark);
