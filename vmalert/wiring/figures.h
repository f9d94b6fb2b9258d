// SPDX-License-Identifier: Apache-2.0
// figures.h: counters and gauges as tables that a collector fills at each scrape.
//
// A row has the definition and the current value of a metric, so adding a metric is adding a row.
#pragma once
#include "base/metrics/metrics.h"

struct figure {
    enum metric_kind kind;
    const char *name, *help;
    double value;
};

// Sets one series of each family, and registers the families that are new. All rows share the
// labels; label_names is as in metrics_family.
static inline void figures_set(struct metrics *m, const struct figure *figures, size_t count,
                               const char *label_names, const str *label_values)
{
    for (const struct figure *f = figures; f < figures + count; f++) {
        struct metric_family *family =
            metrics_family(m, f->kind, f->name, f->help, label_names, NULL, 0);
        metric_set(metric_get(family, label_values), f->value);
    }
}
