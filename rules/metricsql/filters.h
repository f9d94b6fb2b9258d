// SPDX-License-Identifier: Apache-2.0
// filters.h: set operations on label filters, for optimize.c. Results are allocated in `mem`.
#pragma once
#include "base/text/metricsql/node.h"

struct mql_filters mql_filters_union(struct arena *mem, struct mql_filters a, struct mql_filters b);
// Returns the filters of b that are also in a.
struct mql_filters mql_filters_intersect(struct arena *mem, struct mql_filters a,
                                         struct mql_filters b);
// These keep, or drop, the filters whose label is among `names`.
struct mql_filters mql_filters_only(struct arena *mem, struct mql_filters f, const str *names,
                                    size_t count);
struct mql_filters mql_filters_without(struct arena *mem, struct mql_filters f, const str *names,
                                       size_t count);
// Sorts in place by label, then by value. A leading filter for the metric name stays first.
void mql_filters_sort(struct mql_filters f);
