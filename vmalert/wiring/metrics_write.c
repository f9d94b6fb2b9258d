// SPDX-License-Identifier: Apache-2.0
// Remote write metrics: upstream's vmalert_* totals over all targets, and tocsin_* for each target.
#include "vmalert/wiring/figures.h"
#include "vmalert/wiring/vmalert.h"

static struct vmrange *histogram_of(struct metrics *m, const char *name, const char *help)
{
    return vmrange_get(metrics_family(m, METRIC_VMRANGE, name, help, "", NULL, 0), NULL);
}

void vmalert_metrics_write_histograms(struct metrics *m, struct remote_write_options *to)
{
    to->sent_rows = histogram_of(m, "vmalert_remotewrite_sent_rows", "Series of a written batch");
    to->sent_bytes =
        histogram_of(m, "vmalert_remotewrite_sent_bytes", "Compressed bytes of a written batch");
    to->flush_duration = histogram_of(m, "vmalert_remotewrite_flush_duration_seconds",
                                      "Time a batch took, retries included");
    to->queue_size = histogram_of(m, "vmalert_remotewrite_queue_size", "Series that wait");
}

static void put_target(struct metrics *m, const struct write_target *t)
{
    struct remote_write_stats s = remote_write_stats(t->writer);
    const struct figure always[] = {
        {METRIC_COUNTER, "tocsin_remotewrite_sent_rows_total", "Samples that the target accepted",
         (double)s.sent_series},
        {METRIC_COUNTER, "tocsin_remotewrite_dropped_rows_total",
         "Samples that the target will never get", (double)s.dropped_samples},
        {METRIC_GAUGE, "tocsin_remotewrite_pending_rows",
         "Samples that the target has not accepted yet", (double)s.pending},
        {METRIC_GAUGE, "tocsin_remotewrite_failing",
         "Whether the last request to the target failed", s.is_failing},
    };
    const struct figure with_directory[] = {
        {METRIC_GAUGE, "tocsin_remotewrite_disk_bytes", "Size of the target's queue",
         (double)s.disk_bytes},
        {METRIC_GAUGE, "tocsin_remotewrite_disk_limit_bytes",
         "Size of the target's queue at which its oldest samples are dropped",
         (double)t->opt.disk_bytes_max},
        {METRIC_GAUGE, "tocsin_remotewrite_disk_failing",
         "Whether the queue continues in memory because its disk fails", s.is_disk_failing},
        {METRIC_GAUGE, "tocsin_remotewrite_disk_damage_timestamp_seconds",
         "When a file of the queue was last found damaged or unreadable, in Unix seconds; "
         "otherwise 0",
         dur_to_seconds(s.disk_damaged_at)},
        {METRIC_GAUGE, "tocsin_remotewrite_unsaved_rows",
         "Pending samples that are not on the disk yet", (double)s.at_risk},
    };
    figures_set(m, always, ARRAY_LEN(always), "url", &t->name);
    if (t->opt.directory.n)
        figures_set(m, with_directory, ARRAY_LEN(with_directory), "url", &t->name);
}

void vmalert_metrics_write(void *owner)
{
    struct vmalert *v = owner;
    struct remote_write_stats s = vmalert_write_stats(&v->write);
    size_t capacity = SIZE_MAX, concurrency = 0;
    for (size_t i = 0; i < v->write.count; i++) {
        put_target(v->metrics, &v->write.items[i]);
        capacity = MIN(capacity, v->write.items[i].opt.queue_max);
        concurrency += v->write.items[i].opt.concurrency;
    }
    const struct figure figures[] = {
        {METRIC_COUNTER, "vmalert_remotewrite_total", "Series handed to remote write",
         (double)s.pushed},
        {METRIC_COUNTER, "vmalert_remotewrite_errors_total",
         "Failed requests and rejected series of remote write", (double)s.errors},
        {METRIC_COUNTER, "vmalert_remotewrite_dropped_rows_total",
         "Samples that could not be written", (double)s.dropped_samples},
        {METRIC_COUNTER, "vmalert_remotewrite_sent_rows_total", "Series that were written",
         (double)s.sent_series},
        {METRIC_COUNTER, "vmalert_remotewrite_sent_bytes_total",
         "Compressed bytes that were written", (double)s.sent_bytes},
        {METRIC_COUNTER, "vmalert_remotewrite_send_duration_seconds_total",
         "Time spent on writing, retries included", dur_to_seconds(s.send_ns)},
        {METRIC_COUNTER, "vmalert_remotewrite_conn_bytes_written_total",
         "Bytes of requests, failed ones included", (double)v->env->metered.bytes_written},
        {METRIC_GAUGE, "vmalert_remotewrite_conns",
         "Open connections that have carried remote write", (double)v->env->metered.connections},
        {METRIC_GAUGE, "vmalert_remotewrite_queue_capacity", "Maximum number of queued series",
         (double)capacity},
        {METRIC_GAUGE, "vmalert_remotewrite_concurrency", "Maximum number of concurrent requests",
         (double)concurrency},
    };
    figures_set(v->metrics, figures, ARRAY_LEN(figures), "", NULL);
}
