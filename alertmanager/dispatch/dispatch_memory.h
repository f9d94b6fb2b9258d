// SPDX-License-Identifier: Apache-2.0
// dispatch_memory.h: memory that aggregation groups will need, reserved in the budget beforehand.
//
// An alert needs most of its memory some time after it was admitted: after group_wait, each
// integration of its groups gets a delivery, a ledger record and a log entry. Without a
// reservation, all alerts of a storm would be admitted while they use little memory, and exceed the
// limit at their first flush.
//
// Thread: core.
#pragma once
#include "alertmanager/alerts/alerts.h"
#include "alertmanager/config/route.h"

struct dispatcher;
struct group;

struct group_reservation {
    uint64_t bytes;
    // The counts below were taken by the last group_reserve_recount.
    uint32_t unlogged_count; // integrations without an entry in the notification log
    // The alerts in the group's ledger records, summed over its integrations, and how many of those
    // are also in the notification log.
    uint32_t episode_count, logged_episode_count;
};

// Updates the reservation after the group's entries or flushes have changed.
void group_reserve(struct group *g);
// Like group_reserve, but also recounts the group's ledger records.
void group_reserve_recount(struct group *g);
void group_reserve_end(struct group *g);

// An estimate of the memory that alerts would need under a routing tree.
struct group_forecast {
    struct label_store *labels;
    const struct route *root;
    // The forecast for the active routes, whose groups need no new ledger records. May be NULL.
    const struct group_forecast *before;

    struct map groups; // a set of group hashes
    struct route_list routes;
    uint64_t bytes;        // the estimate, not counting the ledger records in record_count
    uint64_t record_count; // new ledger records, each with its log entry
};

// Reserves memory for the groups of alerts that are loaded from disk, before there is a dispatcher.
struct dispatch_restore {
    struct budget *budget;
    struct alerts *alerts;
    size_t log_entry_count; // entries loaded from the disk, whose memory is already in use
    struct group_forecast forecast;

    struct alerts_subscriber subscriber;
    uint64_t reserved_bytes;
};

void dispatch_restore_begin(struct dispatch_restore *r); // the caller sets the first four fields
void dispatch_restore_end(struct dispatch_restore *r);

// Returns whether the budget has room for the stored alerts under new routes. Error: ERR_BUDGET.
bool dispatch_reload_fits(const struct dispatcher *d, const struct route *root, struct err *err);
