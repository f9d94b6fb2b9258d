// SPDX-License-Identifier: Apache-2.0
// store.h: a durable, replicated set of records: the notification log, the silences.
//
//   disk ── load ──►┐            ┌──► journal, and a snapshot at each maintenance
//   peers ─ merge ─►├─► items ───┤
//   owner ─ write ─►┘            └──► peers: broadcast, or the full state by a walk
//
// Of two records with one key the higher version counts, so replicas merge to the same state in any
// order. The owner decodes records into items of its own type, and keeps its indexes in `put` and
// `remove`. Snapshots have upstream's format: each record with its length in front.
//
// New items are essential to the memory budget, but a large store leaves room for what else is. A
// record that is at most edit_bytes_free larger than the one it replaces always fits.
//
// Thread: core. Memory: 24 bytes per item beside the item.
#pragma once
#include "alertmanager/states/journal/journal.h"
#include "base/core/list.h"
#include "base/core/map.h"

#define STORE_RECORD_BYTES_MAX ((size_t)4 << 20) // from a peer; a longer one is rejected, never cut
// A later version is rejected: nothing could ever replace it.
#define STORE_VERSION_MAX (TIME_MAX - DUR_DAYS(366))

// The record that ends a silence or an acknowledgement may have other texts, or another encoding.
#define STORE_EDIT_BYTES_FREE ((size_t)16 << 10)

struct store_record {
    str bytes; // borrowed from the item
    time_ns version, expires_at;
};

enum store_source { STORE_FROM_DISK, STORE_FROM_PEER, STORE_FROM_OWNER };

// A change by the owner that is being written to the journal. The owner embeds it in a struct that
// holds the new records.
struct store_change {
    struct list node; // in store.changes
    struct store *store;
    bool is_applied;
    file_done_fn *on_done; // NULL: no caller is waiting
    void *owner;
};

struct store_ops {
    void *(*decode)(void *owner, str record, struct err *err); // NULL: malformed
    void (*discard)(void *item);                               // one that was never stored
    struct store_record (*record)(const void *item);
    uint64_t (*hash)(const void *owner, const void *item); // of its key
    map_eq_fn *has_same_key;                               // of two items
    // Optional: the owner does not want this item, which has a new key and comes from the disk or a
    // peer. That counts neither as left out nor as over a limit.
    bool (*declines)(void *owner, const void *item, enum store_source from);
    // Takes `item` in place of `old` (NULL: none). Returns what stands for the key from now on.
    void *(*put)(void *owner, void *old, void *item, enum store_source from);
    void (*on_merged)(void *owner, const void *item); // a peer's record is stored
    void (*remove)(void *owner, void *item);          // frees a stored one
    // Only for owners that call store_commit.
    void (*apply_change)(struct store_change *); // stores and broadcasts its records; called once
    void (*free_change)(struct store_change *);
};

struct store_options {
    const struct store_ops *ops;
    void *owner;
    str path, kind; // as in journal_options
    const char *meanwhile;
    bool must_be_readable;
    size_t count_max;  // loading ignores it
    size_t item_bytes; // an estimate of an item's memory, beside twice its record
    size_t edit_bytes_free;
    dur_ns retention; // the least time for which the record that ends an item is kept
};

struct store_stats {
    size_t count, record_bytes;
    uint64_t merged;           // peers' records that changed the store
    uint64_t merge_errors;     // malformed merges
    uint64_t merge_refused;    // by STORE_VERSION_MAX
    uint64_t merge_over_limit; // by count_max or the memory budget
    uint64_t write_over_limit; // the same for the owner's records
    uint64_t gc_runs, gc_removed;
    dur_ns gc_ns;
};

struct store {
    struct env *env;
    struct store_options opt;
    struct store_stats *stats; // the owner's
    struct map items;          // in order of addition
    struct list changes;       // struct store_change, oldest first
    struct journal *journal;
    struct map_walk compaction;
    struct buf framed;
};

// Loads what was kept (report: see journal.h; may be NULL). Error: ERR_IO; store_done
// follows then too.
bool store_open(struct store *s, struct env *env, const struct store_options *opt,
                struct store_stats *stats, struct journal_report *report, struct err *err);
void store_done(struct store *s); // when journal_free may be called

// May the owner write a record of that size in place of `old` (NULL: its key is new)?
// Errors: ERR_LIMIT (count_max), ERR_BUDGET.
bool store_admits(struct store *s, const void *old, size_t record_bytes, struct err *err);

// Stores the owner's own item, which the owner adds to the journal. Returns the record with its
// length, for the peers; it is valid until the next call.
str store_write(struct store *s, void *item /* takes */);

// Commits the records that the owner has added to the journal for this change. Once they are
// durable, the change is applied and on_done is called. If the write fails, on_done gets the error
// and nothing has changed.
void store_commit(struct store *s, struct store_change *c /* takes */, file_done_fn *on_done,
                  void *owner);
// Applies a committed change without waiting for the disk. It is meant for a change that lifts
// muting, which a broken disk must not prevent. Its on_done still waits, but never gets an error.
void store_apply_now(struct store_change *c);
// Drops the callbacks to `owner`. Its changes are still made.
void store_cancel(struct store *s, const void *owner);

// All or nothing: malformed input changes nothing (ERR_SYNTAX, ERR_LIMIT).
bool store_merge(struct store *s, str records, size_t *ret_changed, struct err *err);

void store_remove(struct store *s, void *item); // the disk has it until the next snapshot
size_t store_gc(struct store *s);               // removes the expired items; how many
