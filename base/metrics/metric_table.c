// SPDX-License-Identifier: Apache-2.0
#include "base/metrics/metric_table.h"

void metrics_set(struct metrics *m, const struct metric_value *rows, size_t count,
                 const char *label_names, const str *label_values)
{
    for (const struct metric_value *row = rows; row < rows + count; row++) {
        struct metric_family *f =
            metrics_family(m, row->kind, row->name, row->help, label_names, NULL, 0);
        if (row->kind == METRIC_SUMMARY) {
            struct histogram *summary = histogram_get(f, label_values);
            summary->count = row->count;
            summary->sum = row->value;
        } else {
            metric_set(metric_get(f, label_values), row->value);
        }
    }
}

struct metric_family *metrics_emptied(struct metrics *m, enum metric_kind kind, const char *name,
                                      const char *label_names, const char *help)
{
    struct metric_family *f = metrics_family(m, kind, name, help, label_names, NULL, 0);
    metric_remove_all(f);
    return f;
}
