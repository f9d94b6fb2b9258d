// SPDX-License-Identifier: Apache-2.0
// graph_query.h: the queries that plot a rule. For `x > 0.9 and y`, the plot shows x, the threshold
// 0.9, and the periods in which the whole expression has a result.
//
// The queries wrap the rule's own text in functions that PromQL and MetricsQL share. They therefore
// work on any datasource that the rule works on. However many series the rule has, a response has
// only a few samples per step.
//
// topk() and bottomk() select other series at each step, so they cut a wide rule's lines into
// pieces. These pieces only serve to choose series (graph_choose), which are then queried whole.
//
// The expressions of the two structs become queries in up to three steps: graph_with_lookback,
// graph_with_peaks, and graph_extremes.
#pragma once
#include "base/core/numbers/time.h"
#include "base/model/labels.h"
#include "rules/query/result.h"
#include "rules/syntax/comparison.h"

#define GRAPH_SERIES_MAX 12
// Metrics that differ only in their names match the same chosen series, so the queries leave room.
#define GRAPH_CHOSEN_SERIES_MAX (4 * GRAPH_SERIES_MAX)
// Fewer series are chosen if their labels would make a query longer. VictoriaMetrics accepts 16 KiB
// by default.
#define GRAPH_QUERY_BYTES_MAX 15000

struct graph_expressions {
    str values;    // the plotted operand
    str condition; // has the plotted series while the rule has a result; may equal `values`
    str limits;    // for `used > quota`, the quota under the labels of `used`; otherwise empty
};

struct graph_query {
    struct condition condition;
    bool is_low_bad; // the lowest values are the extreme ones
    // The threshold at which the rule also fires in the other direction: the second one of
    // `x > 90 or x < 5`, or that of `up != 1`. Its node is NULL if there is none.
    struct comparison other_side;
    // The rule has a function such as running_sum, whose result at one step depends on the other
    // steps. A range query then returns values that no evaluation of the rule gets.
    bool depends_on_range;
    // The plotted operand drops series, as count(up == 0) and absent(up) do. It may then be empty
    // although all its data exist.
    bool has_filter;
    str limit;                    // the text of the `quota` in `used > quota`, or empty
    struct graph_expressions all; // for all series of the rule
};

struct graph_choice {
    const struct series *series[GRAPH_SERIES_MAX]; // borrowed from the results
    size_t count;
    struct graph_expressions expressions; // for these series only
};

// All texts are allocated in `mem`. Errors: those of mql_parse.
bool graph_query_of_alert(str expr, struct arena *mem, struct graph_query *ret, struct err *err);
bool graph_query_of_record(str expr, struct arena *mem, struct graph_query *ret, struct err *err);

// Returns the expressions for the series that has these labels in the rule's result.
struct graph_expressions graph_restrict(const struct graph_query *q, struct label_view labels,
                                        struct arena *mem);

// Chooses the series that meet the condition now, then those that have met it within the range, and
// then others. Within each kind, the most extreme come first. The texts are allocated in `mem`.
struct graph_choice graph_choose(const struct graph_query *q, const struct query_result *now,
                                 const struct query_result *condition,
                                 const struct query_result *values, struct arena *mem);

// Whether the labels are equal apart from __name__, which is how the operator `and` matches series.
bool graph_series_match(const struct series *a, const struct series *b);

// Returns the query for the `count` most extreme series of `expr` at each step.
str graph_extremes(const struct graph_query *q, str expr, int count, struct arena *mem);

// Returns an expression for the most extreme value of `expr` in the last `window`, by evaluating it
// once in each `resolution`. A plot with long steps then still shows a peak between two of them.
str graph_with_peaks(const struct graph_query *q, str expr, dur_ns window, dur_ns resolution,
                     struct arena *mem);

// Returns the query for the number of series of `expr`.
str graph_count_query(str expr, struct arena *mem);

// Gives each selector without a window the window `lookback`: `temp > 5` becomes `temp[300s] > 5`.
// Returns an empty text if there is no such selector. Prometheus rejects the changed query.
//
// In a range query, VictoriaMetrics would otherwise look back only about as far as the samples are
// apart. After a gap of 40 s the line would end, although the rule still finds the last sample.
str graph_with_lookback(str query, dur_ns lookback, struct arena *mem);
