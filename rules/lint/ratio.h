// SPDX-License-Identifier: Apache-2.0
// ratio.h: recognises the division of a part by its whole, whose value is from 0 to 1. Private to
// rules/lint.
//
// Cost: linear in the size of the two sides.
#pragma once
#include "base/text/metricsql/ast.h"

enum ratio {
    RATIO_NONE,
    RATIO_BY_NAME, // the metrics' names suggest it, as in disk_used_bytes / disk_size_bytes
    RATIO_BY_FORM, // sum(a{code="500"}) / sum(a), a / (a + b) or (a - b) / a
};

enum ratio ratio_of(const struct mql_expr *part, const struct mql_expr *whole);
