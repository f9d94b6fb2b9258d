// SPDX-License-Identifier: Apache-2.0
// history_query.h: a page of events, a page of distinct alerts, or a summary of a time range.
//
// A filter treats a silence's equality matchers as its labels. The matcher receiver="pager" selects
// the notifications to that receiver, and tests the label `receiver` of any other event. A gap is
// recorded when it ends, so a page also has the first later gap that reaches back into the range.
//
// A query runs in slices, so that writes and other queries do not wait for its end.
// Thread: core, except that a started query belongs to the worker until on_done.
#pragma once
#include "alertmanager/history/history.h"
#include "alertmanager/history/history_summary.h"
#include "base/core/containers/vec.h"
#include "base/model/place.h"

#define HISTORY_PAGE_EVENTS_MAX  1000
#define HISTORY_PAGE_BYTES_MAX   ((size_t)2 << 20) // a page ends early once it has this many bytes
#define HISTORY_ALERTS_BYTES_MAX ((size_t)1 << 20) // the same for a page of alerts
#define HISTORY_MEMBERS_SHOWN    10

struct history_item {
    struct history_event event;
    struct history_next_delivery next_delivery; // of a HISTORY_FAILED event
    // The labels of a notification's first alerts; empty: unknown.
    str member_labels[HISTORY_MEMBERS_SHOWN];
};

struct history_query {
    struct arena mem; // holds the filter's strings and the results
    struct history_scan scan;

    // The query reads a page if limit > 0. After SCAN_STOPPED, the next starts at scan.position.
    size_t limit;
    struct history_item *items;
    size_t count, page_bytes;
    // If wants_places is set: one for each event of an alert, and each of member_labels that is
    // known, in the order of the items.
    bool wants_places;
    VEC(struct place) places;
    bool skips_heartbeats; // see history_event_is_heartbeat
    uint64_t skipped_count;

    // It reads a page of alerts if lists_alerts is set, and counts the gaps in gap_count.
    bool lists_alerts;
    struct buf alerts; // a JSON array, which the worker writes to spare the core thread
    struct json_writer alerts_writer;
    uint64_t gap_count;
    time_ns oldest_event_at; // a summary sets this too

    // If the caller has set scan.visit, the query only calls that. It may use this, and `mem`.
    void *visit_state;

    // Otherwise it computes a summary, with the range divided into buckets.
    size_t bucket_count;
    struct history_summary summary;

    void (*on_done)(void *owner, const struct err *err);
    void *owner;
    struct history *history; // NULL: the query is not running
    struct history_task task;
    uint64_t seed;
};

struct history_query *history_query_new(uint64_t seed);
// The caller has set scan.filter, perhaps scan.position, one of limit, lists_alerts,
// scan.visit and bucket_count, on_done and owner. Returns false if the history is closing.
bool history_query_start(struct history_query *q, struct history *h);
void history_query_free(struct history_query *q); // cancels a running query, without on_done
