// SPDX-License-Identifier: Apache-2.0
// card.h: a group of alerts as the web UI shows it: totals over all of them, and the few rows that
// will be displayed. An alert is in one card: that of its group on its main route (alerts_view.h).
// The card has the delivery state of all routes of its alerts.
//
//   card_init ─► card_add… ─► (if it is displayed) card_finish ─► card_break_down… ─►
//   card_check_deliveries… ─► card_done
//
// Thread: core. Memory: CARD_BYTES, plus CARD_BYTES_PER_ALERT for each alert.
#pragma once
#include "alertmanager/api/pages/breakdown.h"
#include "alertmanager/api/pages/forecast.h"
#include "base/core/containers/heap.h"
#include "base/core/containers/vec.h"
#include "base/model/severity.h"

#define CARD_BYTES           650 // memory per card, including its rows and labels
#define CARD_BYTES_PER_ALERT 48
#define CARD_ROWS            5  // the alerts shown in a card unless a page of them is requested
#define CARD_PAGE_ROWS       50 // rows in one page of a card
#define CARD_ROW_FROM_MAX    20000
// The most labels, or annotations, that are checked for being shared by all alerts of a card.
// Further ones count as not shared.
#define CARD_SHARED_MAX 64
#define CARD_ACKS_MAX   8 // the most acknowledgements shown in detail; all are counted
#define CARD_ROUTES_MAX 64
#define CARD_GROUPS_MAX 16 // the most groups of one route that are named

struct card_row {
    struct alert *alert;       // a reference
    const struct route *route; // the alert's main route
    enum severity severity;
    bool is_suppressed;             // on its main route
    bool is_silenced, is_inhibited; // these hold for all routes
    bool is_muted;                  // on its main route
    uint64_t suppressions; // a hash of its silences, its inhibitor's name, and its route if muted
    bool is_acknowledged;
};

struct card_ack {
    uint64_t id;         // a hash of the acknowledgement's ID
    struct alert *alert; // a reference to one alert that it covers
    size_t count;        // how many of the card's alerts it covers
};

// The delivery state of a card's unsuppressed alerts at one integration.
struct card_delivery {
    time_ns notified_at; // the latest notification of any of their groups; 0: none
    size_t notified;     // alerts that their group's latest notification listed as firing
    size_t unlisted;     // those of them that a shortened notification has only counted
    size_t withheld;     // alerts that are acknowledged, on an escalation route
    size_t pending;      // all other alerts
    // Both are of card_route.current, and may be NULL.
    const struct nflog_entry *entry;
    const struct ledger_record *record;
};

struct card_route {
    const struct route *route;
    // The card's alerts on this route. A fallback route has only those that need the fallback.
    size_t count, suppressed;
    struct forecast due;                    // when the first of them escalates or falls back
    struct labels *groups[CARD_GROUPS_MAX]; // references to the labels of their first groups
    size_t group_count;
    bool lacks_groups;
    // A reference to the labels of the group that was looked up last. It is NULL between two calls
    // of card_check_deliveries, since the notification log may change then.
    struct labels *current;
    const struct group *live;          // the group of `current`; may be NULL
    struct card_delivery deliveries[]; // one per integration of the receiver
};

struct card_counts {
    // By alertname. A card that is grouped by alertname is counted by the widest place in which its
    // alerts differ, such as the namespace.
    struct breakdown parts;
    struct breakdown severities;
};

struct card {
    struct heap_node node;
    uint64_t id;
    const struct route *route; // the main route; NULL: custom grouping
    struct labels *labels;     // a reference
    // A reference to the card's first alert. The two masks have a bit set for each of its labels,
    // and annotations, that all alerts of the card share.
    struct alert *first;
    uint64_t shared_labels, shared_annotations;
    enum severity severity; // the worst among its alerts
    time_ns since;          // the earliest startsAt
    size_t count, suppressed, acknowledged;
    size_t silenced, inhibited, muted; // an alert may be in several of these counts
    uint64_t suppressions;             // of the first alert
    bool has_heartbeat;                // see api_alert_is_heartbeat
    bool has_mixed_suppressions;       // they are not the same for all alerts
    size_t unhandled;                  // neither suppressed nor acknowledged
    uint64_t digest;       // a hash of its alerts' label sets, independent of their order
    uint64_t ack_digest;   // a hash of which alert has which acknowledgement
    struct card_row *rows; // unsuppressed alerts first, then in the order of card_rank
    size_t row_count, row_cap;
    size_t rows_from, rows_to; // the requested range of rows
    struct card_ack *acks;
    size_t ack_count;
    VEC(struct card_episode) episodes; // one for each alert
    unsigned varying_places;    // the lowest bit marks the first of card.c's PLACES that varies
    struct card_counts *counts; // NULL until card_break_down
    size_t counted;             // how many of `episodes` are in `counts`
    size_t checked; // how many of `episodes` have been compared with the notification log
    struct card_route **routes; // the first alert's main route comes first
    size_t route_count;
};

void card_init(struct card *c, uint64_t id, const struct route *route,
               struct labels *labels /* takes */, struct alert *first);
void card_add(struct card *c, const struct card_row *row, const struct ack *ack /* or NULL */);
// Returns the sort key: the most severe cards come first, then the unacknowledged and oldest.
int64_t card_rank(const struct card *c);
void card_finish(struct card *c);
// Counts the next few alerts. Returns true when c->counts is complete, and must not be called
// again.
bool card_break_down(struct card *c, uint64_t seed);
// Routes the next few alerts from `root`, and compares them with the notification log. If `root` is
// NULL, only their main routes are checked. Returns true when all alerts are done.
bool card_check_deliveries(struct card *c, struct am *am, const struct route *root);
void card_done(struct card *c);
