// SPDX-License-Identifier: Apache-2.0
// dispatch_memory.h: memory that aggregation groups will need, reserved in the budget beforehand.
//
// An alert costs most after it was admitted: group_wait later, each integration of its groups gets
// a delivery, a ledger record and a log entry. Without a reservation a storm would be admitted
// while it is cheap, and exceed the limit at its first flush.
//
// Thread: core.
#pragma once
#include "alertmanager/alerts.h"
#include "alertmanager/config/route.h"

struct group;

struct group_reservation {
    uint64_t bytes;
    // What the ledger had at the last count, and what of that was in the notification log.
    uint32_t episode_count, logged_count, logged_episode_count;
};

void group_reserve(struct group *g);         // its entries have changed
void group_reserve_recount(struct group *g); // its ledger records may have changed, too
void group_reserve_end(struct group *g);

// The same for restored alerts, which are admitted before there is a dispatcher.
struct dispatch_forecast {
    struct budget *budget;
    struct alerts *alerts;
    struct label_store *labels;
    const struct route *root;

    struct alerts_subscriber subscriber;
    struct map groups; // their hashes only
    struct route_list routes;
    uint64_t reserved_bytes;
};

void dispatch_forecast_begin(struct dispatch_forecast *f); // the first four fields are set
void dispatch_forecast_end(struct dispatch_forecast *f);   // releases the reservation
