// SPDX-License-Identifier: Apache-2.0
// The metrics of the history.
#include "alertmanager/history/history.h"
#include "alertmanager/wiring/metrics.h"

void am_metrics_collect_history(struct metrics *r, const struct history *history)
{
    static const struct history_stats DISABLED;
    const struct history_stats *s = history ? history_stats(history) : &DISABLED;
    const struct metric_value rows[] = {
        COUNTER("tocsin_history_events_written_total", s->written,
                "Events of this peer that were written to the history."),
        COUNTER("tocsin_history_events_dropped_total", s->dropped,
                "Events that were dropped because the history's queue was "
                "full. The history shows them as a gap."),
        COUNTER("tocsin_history_errors_total", s->errors,
                "Failed reads and writes of the history's database."),
        GAUGE("tocsin_history_events_queued", s->queued,
              "Events that wait to be written to the history."),
        GAUGE("tocsin_history_size_bytes", s->db.bytes, "Size of the history on disk."),
        GAUGE("tocsin_history_max_size_bytes", s->db.bytes_max,
              "Size limit of the history, by --history.max-size and the "
              "volume's size and free space."),
        GAUGE("tocsin_history_pruned_until_timestamp_seconds", dur_to_seconds(s->db.complete_since),
              "Events before this time were removed because of their age or the size limit."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);
}
