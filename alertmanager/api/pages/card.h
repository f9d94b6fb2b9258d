// SPDX-License-Identifier: Apache-2.0
// card.h: a group of alerts as the web UI shows it: totals over all of them, and the few rows that
// will be displayed.
//
//   card_init ─► card_add… ─► (if it is displayed) card_finish ─► card_check_deliveries… ─►
//   card_done
//
// Thread: core. Memory: CARD_BYTES, and CARD_BYTES_PER_ALERT.
#pragma once
#include "alertmanager/alerts/severity.h"
#include "alertmanager/api/pages/pages.h"
#include "base/core/heap.h"

#define CARD_BYTES           600 // with its rows and labels
#define CARD_BYTES_PER_ALERT 32
#define CARD_ROWS            5  // at first sight
#define CARD_PAGE_ROWS       50 // of a page
#define CARD_ROW_FROM_MAX    20000
#define CARD_SHARED_MAX      64 // labels, and annotations; further ones count as differing
#define CARD_ACKS_MAX        8  // that are described; all are counted

struct card_row {
    struct alert *alert; // a reference
    const struct route *route;
    enum severity severity;
    bool is_suppressed, is_acknowledged;
};

struct card_ack {
    uint64_t id;         // a hash of the acknowledgement's
    struct alert *alert; // a reference to one that it covers
    size_t count;        // of the card's alerts
};

// Of the alerts that are not suppressed, for one integration.
struct card_delivery {
    time_ns notified_at; // the group's latest notification; 0: none
    size_t notified;     // it listed them as firing
    size_t withheld;     // acknowledged, on an escalation route
    size_t pending;      // the others
};

struct card {
    struct heap_node node;
    uint64_t id;
    const struct route *route; // NULL: custom grouping
    struct labels *labels;     // a reference
    struct alert *first;       // a reference; a bit for each of its pairs that all have:
    uint64_t shared_labels, shared_annotations;
    enum severity severity; // the worst
    time_ns since;          // the earliest
    size_t count, suppressed, acknowledged;
    size_t unhandled;      // neither suppressed nor acknowledged
    uint64_t digest;       // of the label sets of all its alerts, in any order
    struct card_row *rows; // the unhandled, worst and oldest first
    size_t row_count, row_cap;
    size_t rows_from, rows_to; // what is asked for
    struct card_ack *acks;
    size_t ack_count;
    struct buf episodes;              // of the alerts that are not suppressed
    size_t checked;                   // of `episodes`
    struct card_delivery *deliveries; // one per integration of the receiver; NULL: it has none
};

void card_init(struct card *c, uint64_t id, const struct route *route,
               struct labels *labels /* takes */, struct alert *first);
void card_add(struct card *c, const struct card_row *row, const struct ack *ack /* or NULL */);
int64_t card_rank(const struct card *c); // unacknowledged cards first, then the worst and oldest
void card_finish(struct card *c);
// Compares some more of its alerts with the notification log. False: there are more.
bool card_check_deliveries(struct card *c, struct am *am);
void card_done(struct card *c);
