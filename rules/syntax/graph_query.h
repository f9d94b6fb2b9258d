// SPDX-License-Identifier: Apache-2.0
// graph_query.h: the queries that plot a rule. For `x > 0.9 and y`, the plot shows x, the threshold
// 0.9, and the periods in which the whole expression has a result.
//
// Both queries are the rule's own text inside topk(), so they suit the datasource that the rule
// suits, and their results have at most GRAPH_SERIES_MAX samples per step.
#pragma once
#include "base/model/labels.h"
#include "rules/metricsql/metricsql.h"

#define GRAPH_SERIES_MAX     12
#define GRAPH_THRESHOLDS_MAX 4

struct graph_threshold {
    enum mql_op op; // with the plotted value on its left
    double value;
};

struct graph_query {
    str plotted;   // the part of the expression
    str values;    // its query
    str condition; // the query of the whole expression; equal to `values` if that is plotted
    struct graph_threshold thresholds[GRAPH_THRESHOLDS_MAX];
    size_t threshold_count;
};

// Only for the series that have the labels in `only`. The texts live in mem. Errors: mql_parse's.
bool graph_query_make(str expr, const struct label *only, size_t only_count, struct arena *mem,
                      struct graph_query *ret, struct err *err);
