// SPDX-License-Identifier: Apache-2.0
// Linked into a server in place of metrics_free: prints a line for each registered metric family.
#include "base/metrics/metrics_internal.h"

#include <stdio.h>

void free_registry(struct metrics *m) __asm__("__real_metrics_free");
void list_and_free_registry(struct metrics *m) __asm__("__wrap_metrics_free");

static const char *const KINDS[] = {
    [METRIC_COUNTER] = "counter",
    [METRIC_GAUGE] = "gauge",
    [METRIC_HISTOGRAM] = "histogram",
    [METRIC_SUMMARY] = "summary",
    [METRIC_VMRANGE] = "histogram (vmrange)",
    [METRIC_QUANTILES] = "summary",
};

void list_and_free_registry(struct metrics *m)
{
    for (size_t i = 0; m && i < m->families.count; i++) {
        const struct metric_family *f = m->families.items[i];
        printf("family\t%s\t%s\t%s\t%s\n", f->name, KINDS[f->kind], f->label_text, f->help);
        fflush(stdout); // whole lines: the log goes to the same file
    }
    free_registry(m);
}
