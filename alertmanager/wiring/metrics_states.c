// SPDX-License-Identifier: Apache-2.0
// Families of the notification log, the silences and the log of alerts (spec: Alertmanager metrics
// §6, §7).
#include "alertmanager/wiring/metrics.h"

#define NFLOG    "alertmanager_nflog"
#define SILENCES "alertmanager_silences"

static struct histogram *summary(struct metrics *r, const char *name, const char *help)
{
    return histogram_get(metrics_family(r, METRIC_SUMMARY, name, help, "", NULL, 0), NULL);
}

static struct histogram *durations(struct metrics *r, const char *name, const char *help)
{
    return metrics_histogram(r, name, help, METRIC_BUCKETS_DEFAULT,
                             ARRAY_LEN(METRIC_BUCKETS_DEFAULT));
}

#define REGISTER_STATE(r, prefix)                                                                  \
    (struct state_metrics)                                                                         \
    {                                                                                              \
        .gc = summary((r), prefix "_gc_duration_seconds",                                          \
                      "Duration of a garbage collection, in seconds."),                            \
        .snapshot = summary((r), prefix "_snapshot_duration_seconds",                              \
                            "Duration of writing a snapshot, in seconds."),                        \
        .query =                                                                                   \
            durations((r), prefix "_query_duration_seconds", "Duration of a query, in seconds."),  \
        .snapshot_bytes = metrics_gauge((r), prefix "_snapshot_size_bytes",                        \
                                        "Size of the last snapshot, in bytes."),                   \
        .maintenance =                                                                             \
            metrics_counter((r), prefix "_maintenance_total", "Rounds of maintenance."),           \
        .maintenance_errors = metrics_counter((r), prefix "_maintenance_errors_total",             \
                                              "Rounds of maintenance that failed."),               \
        .queries = metrics_counter((r), prefix "_queries_total", "Queries."),                      \
        .query_errors = metrics_counter((r), prefix "_query_errors_total",                         \
                                        "Queries that failed or found nothing."),                  \
        .propagated = metrics_counter((r), prefix "_gossip_messages_propagated_total",             \
                                      "Gossip messages merged and passed on."),                    \
    }

static void register_silences(struct am_metrics *m)
{
    struct metrics *r = m->registry;
    struct metric_family *states =
        metrics_family(r, METRIC_GAUGE, SILENCES, "Silences held, by state.", "state", NULL, 0);
    for (int i = 0; i < 3; i++) {
        str state = silence_state_str((enum silence_state)i);
        m->silences_by_state[i] = metric_get(states, &state);
    }
    m->silence_gc_errors = metrics_counter(r, SILENCES "_gc_errors_total",
                                           "Silences that could not be garbage collected.");
    struct metric_family *compile =
        metrics_family(r, METRIC_COUNTER, SILENCES "_matcher_compile_errors_total",
                       "Silences whose matchers did not compile.", "stage", NULL, 0);
    m->compile_errors_index = metric_get(compile, &S("index"));
    m->compile_errors_load = metric_get(compile, &S("load_snapshot"));
    m->silences_scanned = metrics_counter(r, SILENCES "_query_silences_scanned_total",
                                          "Silences evaluated against label sets.");
    m->silences_skipped = metrics_counter(r, SILENCES "_query_silences_skipped_total",
                                          "Silences skipped by the index or the cache.");
    m->silence_sizes[0] =
        metrics_gauge(r, SILENCES "_state_size", "Silences in the state that is replicated.");
    m->silence_sizes[1] =
        metrics_gauge(r, SILENCES "_matcher_index_size", "Silences in the index by matchers.");
    m->silence_sizes[2] =
        metrics_gauge(r, SILENCES "_version_index_size", "Silences in the index by version.");
}

static void register_journals(struct am_metrics *m)
{
    static const str names[] = {S_INIT("nflog"), S_INIT("silences"), S_INIT("alerts"),
                                S_INIT("ledger"), S_INIT("acks")};
    struct metric_family *bytes =
        metrics_family(m->registry, METRIC_GAUGE, "tocsin_journal_size_bytes",
                       "Bytes in the journals beside a snapshot.", "state", NULL, 0);
    struct metric_family *errors =
        metrics_family(m->registry, METRIC_COUNTER, "tocsin_journal_append_errors_total",
                       "Writes to a journal that failed.", "state", NULL, 0);
    struct metric_family *broken = metrics_family(
        m->registry, METRIC_GAUGE, "tocsin_journal_broken",
        "Whether state in memory could not be written to the disk.", "state", NULL, 0);
    struct metric_family *left_out = metrics_family(
        m->registry, METRIC_GAUGE, "tocsin_state_records_not_loaded",
        "Stored records that did not fit into memory at the start.", "state", NULL, 0);
    struct metric_family *set_aside =
        metrics_family(m->registry, METRIC_GAUGE, "tocsin_state_copies_set_aside",
                       "Copies of state files with records that are not loaded, as of the start.",
                       "state", NULL, 0);
    struct metric_family *rejected = metrics_family(
        m->registry, METRIC_COUNTER, "tocsin_state_records_rejected_total",
        "Silences and notification log entries rejected by a limit on their number or by the "
        "memory budget.",
        "source,state", NULL, 0);
    for (size_t i = 0; i < ARRAY_LEN(m->own_rejected); i++) {
        m->own_rejected[i] = metric_get(rejected, (str[]){S("local"), names[i]});
        m->peer_rejected[i] = metric_get(rejected, (str[]){S("peer"), names[i]});
    }
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        m->left_out[i] = metric_get(left_out, &names[i]);
        m->set_aside[i] = metric_get(set_aside, &names[i]);
        m->journal_bytes[i] = metric_get(bytes, &names[i]);
        m->journal_errors[i] = metric_get(errors, &names[i]);
        m->journal_broken[i] = metric_get(broken, &names[i]);
    }
    m->evicted = metrics_counter(
        m->registry, "tocsin_nflog_entries_evicted_total",
        "Notification log entries of long resolved groups that gave way because memory was short.");
    m->unconfirmed =
        metrics_gauge(m->registry, "tocsin_alerts_unconfirmed",
                      "Restored alerts that no sender or peer has confirmed since the start.");
    m->not_durable = metrics_counter(m->registry, "tocsin_alerts_not_durable_total",
                                     "Alerts too large to be kept over a restart.");
}

void am_metrics_register_states(struct am_metrics *m)
{
    m->nflog = REGISTER_STATE(m->registry, NFLOG);
    m->silences = REGISTER_STATE(m->registry, SILENCES);
    register_silences(m);
    register_journals(m);
}

// ---- values ------------------------------------------------------------------------------------

static void set_journal(struct state_metrics *s, const struct journal_stats *j)
{
    s->snapshot->count = j->folds;
    s->snapshot->sum = dur_to_seconds(j->fold_ns);
    metric_set(s->snapshot_bytes, (double)j->snapshot_bytes);
    metric_set(s->maintenance_errors, (double)j->fold_errors);
}

static void set_own(struct am_metrics *m, size_t state, const struct journal_stats *j)
{
    metric_set(m->journal_bytes[state], (double)j->journal_bytes);
    metric_set(m->journal_errors[state], (double)j->append_errors);
    metric_set(m->journal_broken[state], j->is_broken);
    metric_set(m->left_out[state], (double)j->left_out);
    metric_set(m->set_aside[state], j->set_aside);
}

static void set_rejected(struct am_metrics *m, size_t state, const struct store_stats *s)
{
    metric_set(m->own_rejected[state], (double)s->write_over_limit);
    metric_set(m->peer_rejected[state], (double)s->merge_over_limit);
}

// A query is a look-up in memory, far below the first bucket's bound: counted, not timed.
static void set_queries(struct state_metrics *s, uint64_t queries, uint64_t errors)
{
    s->query->counts[0] = queries;
    s->query->count = queries;
    metric_set(s->queries, (double)queries);
    metric_set(s->query_errors, (double)errors);
}

static void set_gc(struct state_metrics *s, uint64_t runs, dur_ns took)
{
    s->gc->count = runs;
    s->gc->sum = dur_to_seconds(took);
    metric_set(s->maintenance, (double)runs);
}

static void collect_nflog(struct am *am)
{
    struct state_metrics *s = &am->metrics->nflog;
    const struct nflog_stats *stats = nflog_stats(am->nflog);
    const struct journal_stats *journal = nflog_journal_stats(am->nflog);
    set_gc(s, stats->store.gc_runs, stats->store.gc_ns);
    set_journal(s, journal);
    set_queries(s, stats->queries, stats->query_misses);
    metric_set(s->propagated, (double)stats->store.merged);
    metric_set(am->metrics->evicted, (double)stats->evicted);
    set_own(am->metrics, 0, journal);
    set_rejected(am->metrics, 0, &stats->store);
}

static void collect_silences(struct am *am)
{
    struct am_metrics *m = am->metrics;
    struct state_metrics *s = &m->silences;
    const struct silences_stats *stats = silences_stats(am->silences);
    const struct journal_stats *journal = silences_journal_stats(am->silences);
    size_t by_state[3];
    set_gc(s, stats->store.gc_runs, stats->store.gc_ns);
    set_journal(s, journal);
    set_queries(s, stats->queries, stats->query_errors);
    metric_set(s->propagated, (double)stats->store.merged);
    silences_count(am->silences, by_state);
    for (int i = 0; i < 3; i++) {
        metric_set(m->silences_by_state[i], (double)by_state[i]);
        metric_set(m->silence_sizes[i], (double)stats->store.count);
    }
    metric_set(m->silence_gc_errors, (double)stats->gc_errors);
    metric_set(m->compile_errors_index, (double)stats->compile_errors_index);
    metric_set(m->compile_errors_load, (double)stats->compile_errors_load);
    metric_set(m->silences_scanned, (double)stats->evaluated);
    metric_set(m->silences_skipped, (double)stats->skipped);
    set_own(m, 1, journal);
    set_rejected(m, 1, &stats->store);
}

static void collect_alerts(struct am *am)
{
    set_own(am->metrics, 2, alert_log_journal_stats(am->stores.alert_log));
    metric_set(am->metrics->not_durable, (double)alert_log_stats(am->stores.alert_log)->too_large);
    metric_set(am->metrics->unconfirmed, (double)alerts_stats(am->alerts).unconfirmed);
}

void am_metrics_collect_states(struct am *am)
{
    if (am->stores.alert_log && !am_stores_are_closed(am))
        collect_alerts(am);
    if (am->stores.ledger_file && !am_stores_are_closed(am))
        set_own(am->metrics, 3, ledger_file_stats(am->stores.ledger_file));
    if (am->acks && !am_stores_are_closed(am))
        set_own(am->metrics, 4, acks_journal_stats(am->acks));
    if (am->nflog && !am_stores_are_closed(am))
        collect_nflog(am);
    if (am->silences && !am_stores_are_closed(am))
        collect_silences(am);
}
