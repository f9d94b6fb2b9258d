// SPDX-License-Identifier: Apache-2.0
// graph_query.h: the queries that plot a rule. For `x > 0.9 and y`, the plot shows x, the threshold
// 0.9, and the periods in which the whole expression has a result.
//
// Both queries wrap the rule's own text in topk() or bottomk(). They therefore work on any
// datasource that the rule works on, and return at most GRAPH_SERIES_MAX samples per step.
#pragma once
#include "base/model/labels.h"
#include "rules/metricsql/metricsql.h"

#define GRAPH_SERIES_MAX     12
#define GRAPH_THRESHOLDS_MAX 4

struct graph_threshold {
    enum mql_op op; // with the plotted value as its left operand
    double value;
};

struct graph_query {
    str plotted;   // the part of the expression that is plotted
    str values;    // the query for `plotted`
    str condition; // the query for the whole expression; may equal `values`
    struct graph_threshold thresholds[GRAPH_THRESHOLDS_MAX];
    size_t threshold_count;
};

// Restricts the queries to series with the labels in `only`. The texts are allocated in `mem`.
// Errors: those of mql_parse.
bool graph_query_make(str expr, const struct label *only, size_t only_count, struct arena *mem,
                      struct graph_query *ret, struct err *err);
