// SPDX-License-Identifier: Apache-2.0
// Families of replicated alerts, and of senders that disagree.
#include "alertmanager/wiring/metrics.h"

void am_metrics_register_replication(struct am_metrics *m)
{
    struct metrics *r = m->registry;
    m->ignored = metrics_counter(r, "tocsin_alerts_ignored_total",
                                 "Posted alerts that a newer or observed report overruled.");
    m->contested = metrics_counter(r, "tocsin_alerts_contested_total",
                                   "Episodes that a sender reported as firing after their "
                                   "resolution.");
    m->tombstones = metrics_gauge(r, "tocsin_alert_tombstones",
                                  "Resolutions that are kept after their alert was dropped.");
    m->tombstones_evicted = metrics_counter(r, "tocsin_alert_tombstones_evicted_total",
                                            "Tombstones dropped early because of their number.");
    m->replicas_sent = metrics_family(r, METRIC_COUNTER, "tocsin_alert_replicas_sent_total",
                                      "Alerts sent to the peers as a change or in a query before "
                                      "their expiry, or too large to be sent.",
                                      "kind", NULL, 0);
    m->replicas_received =
        metrics_family(r, METRIC_COUNTER, "tocsin_alert_replicas_received_total",
                       "Alerts received from peers, by outcome.", "outcome", NULL, 0);
}

static void set_counter(struct metric_family *family, str label, uint64_t value)
{
    metric_set(metric_get(family, &label), (double)value);
}

void am_metrics_collect_replication(struct am *am)
{
    struct am_metrics *m = am->metrics;
    if (!am->alerts)
        return;
    struct alerts_stats alerts = alerts_stats(am->alerts);
    metric_set(m->ignored, (double)alerts.ignored);
    metric_set(m->contested, (double)alerts.contested);
    metric_set(m->tombstones, (double)alerts.tombstones);
    metric_set(m->tombstones_evicted, (double)alerts.tombstones_evicted);
    if (!am->replication)
        return;
    const struct alert_replication_stats *s = alert_replication_stats(am->replication);
    set_counter(m->replicas_sent, S("change"), s->sent);
    set_counter(m->replicas_sent, S("query"), s->queried);
    set_counter(m->replicas_sent, S("too_large"), s->too_large);
    set_counter(m->replicas_received, S("taken"), s->taken);
    set_counter(m->replicas_received, S("known"), s->known);
    set_counter(m->replicas_received, S("other_routes"), s->other_routes);
    set_counter(m->replicas_received, S("over_limit"), s->over_limit);
    set_counter(m->replicas_received, S("malformed"), s->malformed);
}
