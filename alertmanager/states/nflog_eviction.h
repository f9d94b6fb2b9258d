// SPDX-License-Identifier: Apache-2.0
// nflog_eviction.h: log entries of groups that resolved long ago give way to firing alerts.
//
// Such an entry only corrects a peer that was down when the group resolved. The log keeps them
// while it is smaller than an eighth of the free memory, and than half of its limit on entries.
// That is checked before an alert is rejected, since freed entries may leave no whole page free.
//
// An evicted entry must not return, and neither must an older one with its key: that would say
// "firing", and suppress the alert's next episode. A Bloom filter has the evicted keys. Its errors
// decline a peer's entry, and so cause a duplicate notification at worst.
//
// Thread: core. Memory: 512 KiB from the first eviction on.
#pragma once
#include "alertmanager/states/nflog.h"

#define NFLOG_RESOLVED_KEPT_MIN DUR_HOURS(1)

struct nflog_eviction {
    struct env *env;
    struct store *store; // of struct nflog_entry
    struct nflog_stats *stats;
    nflog_finished_fn *finished_at;
    uint64_t bytes_max; // of a log that keeps long resolved entries; follows the free memory
    struct timer timer;
    struct map_walk walk;
    uint8_t *keys; // the filter; NULL: nothing was evicted
    // The newest timestamp among the entries evicted while loading, merging and running. One for
    // all would decline a group that was evicted at the start and fired again during the downtime.
    time_ns newest[STORE_FROM_OWNER + 1];
};

// Before the store is opened.
void nflog_eviction_init(struct nflog_eviction *v, struct env *env, struct store *store,
                         struct nflog_stats *stats, nflog_finished_fn *finished_at);
void nflog_eviction_stop(struct nflog_eviction *v);
void nflog_eviction_done(struct nflog_eviction *v);

// store_ops.declines
bool nflog_eviction_declines(struct nflog_eviction *v, const struct nflog_entry *e,
                             enum store_source from);
