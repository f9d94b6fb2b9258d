// SPDX-License-Identifier: Apache-2.0
// metric_table.h: metrics as rows of a table that a collector fills at each scrape.
//
// Subsystems count in their own structs. A row pairs such a value with its name and help text, so
// a new metric is one row. A family is registered when it is first set.
#pragma once
#include "base/metrics/metrics.h"

struct metric_value {
    enum metric_kind kind;
    const char *name, *help; // literals: the registry keeps the pointers
    double value;            // the sum, in a summary
    uint64_t count;          // only in a summary
};

#define METRIC_VALUE(...) ((struct metric_value){__VA_ARGS__})

#define COUNTER(name, value, help)      METRIC_VALUE(METRIC_COUNTER, name, help, (double)(value), 0)
#define GAUGE(name, value, help)        METRIC_VALUE(METRIC_GAUGE, name, help, (double)(value), 0)
#define SUMMARY(name, count, sum, help) METRIC_VALUE(METRIC_SUMMARY, name, help, sum, count)

// Sets one series of each row's family. `label_names` is as for metrics_family; `label_values` may
// be NULL if no label needs a value.
void metrics_set(struct metrics *m, const struct metric_value *rows, size_t count,
                 const char *label_names, const str *label_values);

// Registers a counter or gauge family and removes all its series. A collector calls this at each
// scrape for a family whose series come and go.
struct metric_family *metrics_emptied(struct metrics *m, enum metric_kind kind, const char *name,
                                      const char *label_names, const char *help);
