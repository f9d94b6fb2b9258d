// SPDX-License-Identifier: Apache-2.0
// Families of the history.
#include "alertmanager/wiring/am_history.h"
#include "alertmanager/wiring/metrics.h"

void am_metrics_register_history(struct am_metrics *m)
{
    struct metrics *r = m->registry;
    m->history_written = metrics_counter(r, "tocsin_history_events_written_total",
                                         "Events of this peer that were written to the history.");
    m->history_dropped = metrics_counter(r, "tocsin_history_events_dropped_total",
                                         "Events that were dropped because the history's queue was "
                                         "full. The history shows them as a gap.");
    m->history_errors = metrics_counter(r, "tocsin_history_errors_total",
                                        "Failed reads and writes of the history's database.");
    m->history_queued = metrics_gauge(r, "tocsin_history_events_queued",
                                      "Events that wait to be written to the history.");
    m->history_bytes =
        metrics_gauge(r, "tocsin_history_size_bytes", "Size of the history on disk.");
    m->history_bytes_max = metrics_gauge(r, "tocsin_history_max_size_bytes",
                                         "Size limit of the history, by --history.max-size and the "
                                         "volume's size and free space.");
    m->history_complete_since = metrics_gauge(
        r, "tocsin_history_pruned_until_timestamp_seconds",
        "Events before this time were removed because of their age or the size limit.");
}

void am_metrics_collect_history(struct am *am)
{
    struct am_metrics *m = am->metrics;
    if (!am->history)
        return;
    const struct history_stats *s = history_stats(am->history->store);
    metric_set(m->history_written, (double)s->written);
    metric_set(m->history_dropped, (double)s->dropped);
    metric_set(m->history_errors, (double)s->errors);
    metric_set(m->history_queued, (double)s->queued);
    metric_set(m->history_bytes, (double)s->db.bytes);
    metric_set(m->history_bytes_max, (double)s->db.bytes_max);
    metric_set(m->history_complete_since, dur_to_seconds(s->db.complete_since));
}
