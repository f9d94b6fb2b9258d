// SPDX-License-Identifier: Apache-2.0
// The metrics of each datasource.
#include "base/metrics/metric_table.h"
#include "vmalert/cluster/health.h"
#include "vmalert/wiring/vmalert.h"

struct group_counts {
    size_t all, failing;
};

static void count_groups(const struct vmalert *v, struct group_counts *by_datasource)
{
    const struct datasources *all = &v->datasources.query;
    for (size_t i = 0; i < v->group_count; i++) {
        const struct group *g = v->groups[i];
        struct source_health health = {0};
        if (g->is_resting)
            continue;
        source_health_observe(&health, g);
        struct group_counts *counts =
            &by_datasource[datasources_find(all, g->conf->datasource) - all->items];
        counts->all++;
        counts->failing += health.state == SOURCE_FAILING;
    }
}

void vmalert_metrics_datasources(void *owner)
{
    struct vmalert *v = owner;
    struct group_counts groups[DATASOURCES_MAX + 1] = {0};
    count_groups(v, groups);
    for (size_t i = 0; i < v->datasources.query.count; i++) {
        const struct named_datasource *d = &v->datasources.query.items[i];
        const struct http_datasource_stats *stats = http_datasource_stats(d->client);
        const struct metric_value rows[] = {
            GAUGE("tocsin_datasource_groups", groups[i].all,
                  "Groups that are evaluated here and query the datasource"),
            GAUGE("tocsin_datasource_groups_failing", groups[i].failing,
                  "Groups in which no rule gets a result from the datasource, or whose evaluation "
                  "is stuck for an interval"),
            COUNTER("tocsin_datasource_queries_total", stats->started, "Queries to the datasource"),
            COUNTER("tocsin_datasource_query_errors_total", stats->failed,
                    "Queries to the datasource that failed"),
            GAUGE("tocsin_datasource_queries_pending", stats->started - stats->ended,
                  "Queries to the datasource that are queued or in flight"),
        };
        metrics_set(v->metrics, rows, ARRAY_LEN(rows), "datasource",
                    d->name.n ? &d->name : &DATASOURCE_DEFAULT);
    }
}
