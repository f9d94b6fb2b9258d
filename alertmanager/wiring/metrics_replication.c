// SPDX-License-Identifier: Apache-2.0
// The metrics of replicated alerts, and of senders that disagree.
#include "alertmanager/wiring/metrics.h"

static void set_counter(struct metric_family *family, str label, uint64_t value)
{
    metric_set(metric_get(family, &label), (double)value);
}

void am_metrics_collect_replication(struct metrics *r, const struct alerts *alerts,
                                    const struct alert_replication *replication)
{
    struct alerts_stats stored = alerts_stats(alerts);
    const struct metric_value rows[] = {
        COUNTER("tocsin_alerts_ignored_total", stored.ignored,
                "Posted alerts that a newer or observed report overruled."),
        COUNTER("tocsin_alerts_contested_total", stored.contested,
                "Episodes that a sender reported as firing after their "
                "resolution."),
        GAUGE("tocsin_alert_tombstones", stored.tombstones,
              "Resolutions that are kept after their alert was dropped."),
        COUNTER("tocsin_alert_tombstones_evicted_total", stored.tombstones_evicted,
                "Tombstones dropped early because of their number."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);

    struct metric_family *sent =
        metrics_emptied(r, METRIC_COUNTER, "tocsin_alert_replicas_sent_total", "kind",
                        "Alerts sent to the peers as a change or in a query before their "
                        "expiry, or too large to be sent.");
    struct metric_family *received =
        metrics_emptied(r, METRIC_COUNTER, "tocsin_alert_replicas_received_total", "outcome",
                        "Alerts received from peers, by outcome.");
    if (!replication)
        return;
    const struct alert_replication_stats *s = alert_replication_stats(replication);
    set_counter(sent, S("change"), s->sent);
    set_counter(sent, S("query"), s->queried);
    set_counter(sent, S("too_large"), s->too_large);
    set_counter(received, S("taken"), s->taken);
    set_counter(received, S("known"), s->known);
    set_counter(received, S("other_routes"), s->other_routes);
    set_counter(received, S("over_limit"), s->over_limit);
    set_counter(received, S("malformed"), s->malformed);
}
