// SPDX-License-Identifier: Apache-2.0
// history_query.h: a page of events, or a summary of a time range.
//
// A query runs in slices that take turns with writes and other queries.
// Thread: core, except that a started query belongs to the worker until on_done.
#pragma once
#include "alertmanager/history/history.h"

#define HISTORY_PAGE_EVENTS_MAX 1000
#define HISTORY_PAGE_BYTES_MAX  ((size_t)2 << 20) // a page ends early after this much
#define HISTORY_MEMBERS_SHOWN   10
#define HISTORY_BUCKETS_MAX     1440
#define HISTORY_NAMES_MAX       10000 // of a summary: further alert names or receivers are left out

struct history_item {
    struct history_event event;
    time_ns delivered_at;                     // HISTORY_FAILED: by a later attempt; 0: never
    str member_labels[HISTORY_MEMBERS_SHOWN]; // of the first members; empty: not known
};

struct history_counts {
    uint64_t episodes; // that began
    uint64_t delivered, failed;
    dur_ns firing_ns; // of a name: within the range, of the episodes that have resolved
    int64_t resolved; // of a bucket: the episodes that fired in it and have resolved
};

struct history_name {
    str name;
    struct history_counts counts;
};

struct history_query {
    struct arena mem; // for what the filter refers to, and of the results
    struct history_scan scan;

    // A page, if limit > 0. After SCAN_STOPPED, scan.position leads to the next one.
    size_t limit;
    struct history_item *items;
    size_t count, page_bytes;

    // Otherwise a summary, with the range divided into buckets.
    size_t bucket_count;
    struct history_counts *buckets;
    struct map alert_names, receivers; // struct history_name
    uint64_t gap_count;

    void (*on_done)(void *owner, const struct err *err);
    void *owner;
    struct history *history; // NULL: not under way
    struct history_task task;
    uint64_t seed;
};

struct history_query *history_query_new(uint64_t seed);
// The caller has set scan.filter, perhaps scan.position, limit or bucket_count, on_done and owner.
// False: the history is closing.
bool history_query_start(struct history_query *q, struct history *h);
void history_query_free(struct history_query *q); // also while it is under way: no callback comes
