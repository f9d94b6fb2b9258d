// SPDX-License-Identifier: Apache-2.0
// The metrics of the stores on disk.
#include "alertmanager/wiring/metrics.h"

#define NFLOG    "alertmanager_nflog"
#define SILENCES "alertmanager_silences"

// Upstream has these families for both the notification log and the silences.
#define UPSTREAM_STORE_ROWS(prefix, store, journal, queries, query_errors)                         \
    SUMMARY(prefix "_gc_duration_seconds", (store).gc_runs, dur_to_seconds((store).gc_ns),         \
            "Duration of a garbage collection, in seconds."),                                      \
        SUMMARY(prefix "_snapshot_duration_seconds", (journal)->compactions,                       \
                dur_to_seconds((journal)->compaction_ns),                                          \
                "Duration of writing a snapshot, in seconds."),                                    \
        GAUGE(prefix "_snapshot_size_bytes", (journal)->snapshot_bytes,                            \
              "Size of the last snapshot, in bytes."),                                             \
        COUNTER(prefix "_maintenance_total", (store).gc_runs, "Rounds of maintenance."),           \
        COUNTER(prefix "_maintenance_errors_total", (journal)->compaction_errors,                  \
                "Rounds of maintenance that failed."),                                             \
        COUNTER(prefix "_queries_total", queries, "Queries."),                                     \
        COUNTER(prefix "_query_errors_total", query_errors,                                        \
                "Queries that failed or found nothing."),                                          \
        COUNTER(prefix "_gossip_messages_propagated_total", (store).merged,                        \
                "Gossip messages merged and passed on.")

// A query is a lookup in memory, far below the first bucket's bound, so it is counted, not timed.
static void set_query_durations(struct metrics *r, const char *name, uint64_t queries)
{
    struct histogram *h =
        metrics_histogram(r, name, "Duration of a query, in seconds.", METRIC_BUCKETS_DEFAULT,
                          ARRAY_LEN(METRIC_BUCKETS_DEFAULT));
    h->count = h->counts[0] = queries;
}

static void set_rejected(struct metrics *r, enum am_store_id id, const struct store_stats *s)
{
    struct metric_family *f = metrics_family(
        r, METRIC_COUNTER, "tocsin_state_records_rejected_total",
        "Silences and notification log entries rejected by a limit on their number or by the "
        "memory budget.",
        "source,state", NULL, 0);
    str name = str_c(AM_STORES[id].name);
    metric_set(metric_get(f, (str[]){S("local"), name}), (double)s->write_over_limit);
    metric_set(metric_get(f, (str[]){S("peer"), name}), (double)s->merge_over_limit);
}

static void collect_nflog(struct metrics *r, const struct nflog *nflog)
{
    const struct nflog_stats *s = nflog_stats(nflog);
    const struct journal_stats *journal = nflog_journal_stats(nflog);
    const struct metric_value rows[] = {
        COUNTER("tocsin_nflog_entries_evicted_total", s->evicted,
                "Notification log entries of long resolved groups that gave way because memory was "
                "short."),
        UPSTREAM_STORE_ROWS(NFLOG, s->store, journal, s->queries, s->query_misses),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);
    set_query_durations(r, NFLOG "_query_duration_seconds", s->queries);
    set_rejected(r, AM_STORE_NFLOG, &s->store);
}

static void collect_silences(struct metrics *r, struct silences *silences)
{
    const struct silences_stats *s = silences_stats(silences);
    const struct journal_stats *journal = silences_journal_stats(silences);
    const struct metric_value rows[] = {
        COUNTER(SILENCES "_gc_errors_total", s->gc_errors,
                "Silences that could not be garbage collected."),
        COUNTER(SILENCES "_query_silences_scanned_total", s->evaluated,
                "Silences evaluated against label sets."),
        COUNTER(SILENCES "_query_silences_skipped_total", s->skipped,
                "Silences skipped by the index or the cache."),
        GAUGE(SILENCES "_state_size", s->store.count, "Silences in the state that is replicated."),
        GAUGE(SILENCES "_matcher_index_size", s->store.count, "Silences in the index by matchers."),
        GAUGE(SILENCES "_version_index_size", s->store.count, "Silences in the index by version."),
        UPSTREAM_STORE_ROWS(SILENCES, s->store, journal, s->queries, 0),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);
    set_query_durations(r, SILENCES "_query_duration_seconds", s->queries);
    set_rejected(r, AM_STORE_SILENCES, &s->store);

    struct metric_family *errors =
        metrics_emptied(r, METRIC_COUNTER, SILENCES "_matcher_compile_errors_total", "stage",
                        "Silences whose matchers did not compile.");
    metric_set(metric_get(errors, &S("index")), (double)s->compile_errors_index);
    metric_set(metric_get(errors, &S("load_snapshot")), (double)s->compile_errors_load);

    size_t counts[3];
    silences_count(silences, counts);
    for (size_t i = 0; i < ARRAY_LEN(counts); i++)
        metrics_set(r, &GAUGE(SILENCES, counts[i], "Silences stored, by state."), 1, "state",
                    (str[]){silence_state_str((enum silence_state)i)});
}

// Both values are 0 if alerts are kept in memory only.
static void collect_alert_log(struct metrics *r, const struct alert_log *log,
                              const struct alerts *alerts)
{
    const struct metric_value rows[] = {
        GAUGE("tocsin_alerts_unconfirmed", log ? alerts_stats(alerts).unconfirmed : 0,
              "Restored alerts that no sender or peer has confirmed since the start."),
        COUNTER("tocsin_alerts_not_durable_total", log ? alert_log_stats(log)->too_large : 0,
                "Alerts too large to be kept over a restart."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);
}

static void collect_acks(struct metrics *r, const struct am *am)
{
    const struct metric_value rows[] = {
        COUNTER("tocsin_acknowledgements_total", am->ack_counts.made,
                "Alerts acknowledged by requests to this peer."),
        COUNTER("tocsin_acknowledgements_undone_total", am->ack_counts.undone,
                "Alerts whose acknowledgement was undone by requests to this peer."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "", NULL);
}

static void collect_journal(struct metrics *r, const struct am_stores *stores, enum am_store_id id)
{
    static const struct journal_stats NOT_OPEN;
    const struct journal_stats *s = stores->journals[id] ? stores->journals[id] : &NOT_OPEN;
    const struct metric_value rows[] = {
        GAUGE("tocsin_journal_size_bytes", s->journal_bytes,
              "Bytes in the journals beside a snapshot."),
        COUNTER("tocsin_journal_append_errors_total", s->append_errors,
                "Writes to a journal that failed."),
        GAUGE("tocsin_journal_broken", s->is_broken,
              "Whether state in memory could not be written to the disk."),
        GAUGE("tocsin_state_records_not_loaded", s->left_out,
              "Stored records that did not fit into memory at the start."),
        GAUGE("tocsin_state_copies_set_aside", s->set_aside,
              "Copies of state files with records that are not loaded, as of the start."),
    };
    metrics_set(r, rows, ARRAY_LEN(rows), "state", (str[]){str_c(AM_STORES[id].name)});
}

void am_metrics_collect_states(struct am *am)
{
    struct metrics *r = am->metrics->registry;
    collect_nflog(r, am->nflog);
    collect_silences(r, am->silences);
    am_metrics_collect_ending_silences(am, r);
    collect_acks(r, am);
    collect_alert_log(r, am->stores.alert_log, am->alerts);
    for (enum am_store_id id = 0; id < AM_STORE_COUNT; id++)
        collect_journal(r, &am->stores, id);
}
