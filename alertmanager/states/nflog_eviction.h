// SPDX-License-Identifier: Apache-2.0
// nflog_eviction.h: evicts log entries of long resolved groups, to make room for firing alerts.
//
// Such an entry is needed only to update a peer that was down when the group resolved. These
// entries are kept while the log is smaller than an eighth of the free memory and than half of its
// entry limit. Eviction runs periodically, not when an alert is rejected, because freeing entries
// may not free a whole page.
//
// An evicted entry must not be merged again, and neither must an older entry with its key: that one
// would list the alert as already notified, and suppress the notification when the alert fires
// again. A Bloom filter holds the evicted keys. A false positive drops a peer's entry, which causes
// a duplicate notification at worst.
//
// Thread: core. Memory: 512 KiB from the first eviction on.
#pragma once
#include "alertmanager/states/nflog.h"

#define NFLOG_RESOLVED_KEPT_MIN DUR_HOURS(1)

struct nflog_eviction {
    struct env *env;
    struct store *store; // holds struct nflog_entry
    struct nflog_stats *stats;
    nflog_finished_fn *finished_at;
    uint64_t bytes_max; // the log size at which eviction starts; follows the free memory
    struct timer timer;
    struct map_walk walk;
    uint8_t *keys; // the Bloom filter; NULL until the first eviction
    // The newest timestamp of any evicted entry; newer entries pass the Bloom filter. There is one
    // value each for evictions while loading, while merging and by the periodic check. Suppose a
    // group's entry is evicted at startup, and the group fired again while this peer was down: with
    // a single value, later evictions could make the filter drop a peer's newer entry for that
    // group.
    time_ns newest[STORE_FROM_OWNER + 1];
};

// Call it before the store is opened.
void nflog_eviction_init(struct nflog_eviction *v, struct env *env, struct store *store,
                         struct nflog_stats *stats, nflog_finished_fn *finished_at);
void nflog_eviction_stop(struct nflog_eviction *v);
void nflog_eviction_done(struct nflog_eviction *v);

// Implements store_ops.declines: returns true if the entry should not be stored.
bool nflog_eviction_declines(struct nflog_eviction *v, const struct nflog_entry *e,
                             enum store_source from);
