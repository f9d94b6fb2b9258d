// SPDX-License-Identifier: Apache-2.0
// The state that all discovery in a process shares, with its metrics and warnings.
#include "base/metrics/metric_table.h"
#include "base/metrics/metrics.h"
#include "base/service/discovery/sd.h"

str sd_variable(const struct sd_environment *from, const char *name)
{
    return from->find ? str_c(from->find(from->owner, name)) : (str){0};
}

static void collect(void *owner)
{
    struct sd_hub *hub = owner;
    struct metric_family *targets =
        metrics_emptied(hub->metrics, METRIC_GAUGE, "tocsin_discovery_targets", "sought",
                        "Targets that discovery has found");
    list_each_item (const struct sd_yield, y, &hub->yields, link)
        metric_add(metric_get(targets, &y->sought), (double)y->count);
    if (hub->stats.errors || !list_is_empty(&hub->yields))
        metric_set(metrics_counter(hub->metrics, "tocsin_discovery_errors_total",
                                   "Failed discovery requests"),
                   (double)hub->stats.errors);
}

void sd_hub_init(struct sd_hub *hub, const struct sd_environment *from, struct metrics *metrics)
{
    *hub = (struct sd_hub){.from = *from, .metrics = metrics};
    list_init(&hub->watches);
    list_init(&hub->yields);
    if (metrics)
        metrics_on_collect(metrics, collect, hub);
}

void sd_yield_note(struct sd_yield *y, struct sd_hub *hub, str sought, size_t found, size_t kept)
{
    const struct log *log = &hub->from.env->log;
    bool is_first = !list_is_linked(&y->link), has_run_dry = kept == 0 && (is_first || y->count);
    if (is_first)
        list_append(&hub->yields, &y->link);
    y->sought = sought;
    y->count = kept;
    if (has_run_dry && found == 0)
        log_warnf(log, "discovery finds no %.*s", STR(sought));
    else if (has_run_dry)
        log_warnf(log, "discovery finds %.*s, but all %zu are not ready or dropped by relabeling",
                  STR(sought), found);
}

void sd_yield_done(struct sd_yield *y)
{
    list_remove(&y->link);
}
