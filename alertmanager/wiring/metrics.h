// SPDX-License-Identifier: Apache-2.0
// metrics.h: what the files metrics*.c share. The functions that others call are in am.h.
//
// The subsystems count in their own structs. At each scrape, a table of rows pairs those values
// with names and help texts, so a new metric is one row. A family is registered when it is first
// exported; struct am_metrics holds only the families that change between scrapes.
#pragma once
#include "alertmanager/wiring/health.h"
#include "base/core/map.h"

struct history;

struct am_metrics {
    struct metrics *registry;
    bool has_receiver_names, has_group_keys;

    struct metric_family *http_duration, *http_size;

    struct metric_family *limited;
    struct alerts_subscriber limit_subscriber;
    const size_t *counted_alerts; // by state, for the scrape under way; NULL: not counted yet

    uint64_t seed;      // for the hashes of `counted`
    struct map counted; // struct counted_integration (metrics_notify.c)
    struct metric_family *notifications, *notifications_failed;
    struct metric_family *notification_requests, *notification_requests_failed;
    struct metric_family *notification_latency, *failed_texts;
};

// ---- tables ------------------------------------------------------------------------------------

struct am_metric {
    enum metric_kind kind;
    const char *name, *help; // literals: the registry keeps the pointers
    double value;            // the sum, in a summary
    uint64_t count;          // only in a summary
};

#define AM_METRIC(...) ((struct am_metric){__VA_ARGS__})

#define COUNTER(name, value, help)      AM_METRIC(METRIC_COUNTER, name, help, (double)(value), 0)
#define GAUGE(name, value, help)        AM_METRIC(METRIC_GAUGE, name, help, (double)(value), 0)
#define SUMMARY(name, count, sum, help) AM_METRIC(METRIC_SUMMARY, name, help, sum, count)

// Sets one series of each row's family. `label_names` is as for metrics_family; `label_values` may
// be NULL if no label needs a value.
void am_metrics_set(struct metrics *r, const struct am_metric *rows, size_t count,
                    const char *label_names, const str *label_values);

// Returns a counter or gauge family without any series, for one whose series come and go.
struct metric_family *am_metrics_emptied(struct metrics *r, enum metric_kind kind, const char *name,
                                         const char *label_names, const char *help);

// ---- by subject --------------------------------------------------------------------------------

void am_metrics_register_notifications(struct am_metrics *m);
void am_metrics_free_notifications(struct am_metrics *m);

void am_metrics_collect_notifications(struct am *am);
void am_metrics_collect_states(struct am *am);
void am_metrics_collect_replication(struct metrics *r, const struct alerts *alerts,
                                    const struct alert_replication *replication /* may be NULL */);
void am_metrics_collect_history(struct metrics *r, const struct history *history /* may be NULL */);
void am_metrics_collect_cluster(struct metrics *r, struct cluster *cluster, bool has_tls);
