// SPDX-License-Identifier: Apache-2.0
// remote_write.h: what rules compute, to one server that speaks Prometheus' remote write.
//
//   push ─► batches in memory ─────────────────────────┬─► senders ─► server
//                 └─ with a folder: compressed ─► spool ┘
//
// Batches leave every flush_interval, or as soon as one is full. VictoriaMetrics' zstd encoding is
// used until the server proves to understand only Prometheus' snappy. spec: vmalert remote write.
//
// Each series arrives in order, because a batch waits for the one before it. Up to `concurrency`
// requests are in flight only when full batches wait: in any order to VictoriaMetrics, which does
// not mind, and regrouped by series (lanes.h) from memory to other servers.
//
// Without a folder a failed request is retried with backoff until retry_max_time has passed, and at
// least once, over a new connection: one silent connection may have used up all of that time.
//
// With a folder every series goes by way of the disk, so that it does not matter what the server
// was doing when we were killed. A request is retried until the server accepts it, or rejects it
// and accepts something else.
//
// Either way Retry-After is honoured, and a rejected request is split (rejections.h).
#pragma once
#include "base/env/env.h"
#include "base/env/http_header.h"
#include "base/metrics/metrics.h"
#include "rules/query/result.h"

struct balancer;
struct remote_write;

#define REMOTE_WRITE_DRAIN_MAX       DUR_SECONDS(30) // for what is in memory at shutdown
#define REMOTE_WRITE_DRAIN_KEPT_MAX  DUR_SECONDS(2)  // for what is on the disk as well
#define REMOTE_WRITE_KEEP_DELAY      DUR_MS(500) // from a push until the disk is handed it, at most
#define REMOTE_WRITE_RETRY_AFTER_MAX DUR_MINUTES(10)

struct remote_write_options {
    str url; // complete
    str shown_url;
    size_t queue_max, batch_max; // in series; a sender with nothing to do makes room for a batch
    uint32_t concurrency;
    dur_ns flush_interval, send_timeout, retry_min_interval, retry_max_time;
    const struct http_header *headers; // texts are borrowed
    size_t header_count;
    const struct httpconf *conf;
    struct balancer *balancer; // borrowed; NULL: the URL names one host
    str directory;             // empty: none
    uint64_t disk_bytes_max;   // spool_options.bytes_max
    // What is observed, or NULL: of an accepted batch series, compressed bytes and seconds with
    // retries; series in memory at each flush.
    struct vmrange *sent_rows, *sent_bytes, *flush_duration, *queue_size;
};

struct remote_write_stats {
    uint64_t pushed, errors, dropped_samples;
    uint64_t sent_series, sent_bytes;
    dur_ns send_ns;   // with retries
    uint64_t queued;  // series that no sender has yet
    uint64_t pending; // these, and those that senders have
    uint64_t at_risk; // of those, what a crash would lose
    uint64_t disk_bytes;
    time_ns disk_damaged_at; // the last time; 0: never
    bool is_failing;         // the last attempt did
    bool is_disk_failing, is_disk_busy;
};

// Errors: those of spool_open.
struct remote_write *remote_write_new(struct env *env, const struct remote_write_options *opt,
                                      struct err *err);
// Cancels what is under way and drops what is in memory. NULL is fine. With a folder: only before
// the first turn, or when it has been drained and is_disk_busy is false, or the env is dead.
void remote_write_free(struct remote_write *w);

// Queues series of one sample each; they are encoded at once. Never waits. Errors: "failed to push
// timeseries - queue is full (N entries). …": what fits was queued. The same for the memory
// budget. ERR_CANCELED "client is closed". pushed_before: series of the same evaluation; the
// more there are, the sooner the budget refuses.
bool remote_write_push(struct remote_write *w, const struct series *series, size_t count,
                       size_t pushed_before, struct err *err);
void remote_write_flush(struct remote_write *w); // what is queued does not wait for its interval

// Sends or keeps what is queued, for at most REMOTE_WRITE_DRAIN_MAX, then calls back once; push
// refuses from now on.
void remote_write_drain(struct remote_write *w, void (*on_drained)(void *owner), void *owner);

struct remote_write_stats remote_write_stats(const struct remote_write *w);
