// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/dispatch_memory.h"

#include "alertmanager/dispatch_internal.h"
#include "notify/delivery.h"

#define GROUP_BYTES       600 // beside its keys
#define ENTRY_BYTES       48
#define GROWTH_FACTOR_MAX 64 // from the loaded alerts to their groups and deliveries

// An alert's place in the list of a flush. Large lists are made one after another if need be.
#define LISTED_BYTES (sizeof(struct notify_alert) + 32)

// For each alert and integration.
#define EPISODE_BYTES        sizeof(struct ledger_episode)
#define LOGGED_EPISODE_BYTES 48

// ---- groups ------------------------------------------------------------------------------------

static void set_reservation(struct group *g, uint64_t bytes)
{
    struct budget *budget = g->dispatcher->opt.env->budget;
    if (bytes > g->reservation.bytes)
        budget_reserve(budget, bytes - g->reservation.bytes);
    else
        budget_release(budget, g->reservation.bytes - bytes);
    g->reservation.bytes = bytes;
}

void group_reserve(struct group *g)
{
    const struct group_reservation *r = &g->reservation;
    uint64_t deliveries = g->notify.integration_count, episodes = deliveries * g->entry_count;
    uint64_t record_bytes = DELIVERY_RECORD_BYTES + 2 * g->notify.group_key.n;
    set_reservation(g,
                    deliveries * DELIVERY_WAITING_BYTES + g->entry_count * LISTED_BYTES +
                        (deliveries - r->logged_count) * record_bytes +
                        (episodes - MIN(episodes, r->episode_count)) * EPISODE_BYTES +
                        (episodes - MIN(episodes, r->logged_episode_count)) * LOGGED_EPISODE_BYTES);
}

void group_reserve_recount(struct group *g)
{
    struct group_reservation *r = &g->reservation;
    *r = (struct group_reservation){.bytes = r->bytes};
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_record *record = group_own_record(g, i);
        if (!record)
            continue;
        bool is_logged = record->last.version != 0;
        r->episode_count += record->count;
        r->logged_count += is_logged;
        r->logged_episode_count += is_logged ? record->count : 0;
    }
    group_reserve(g);
}

void group_reserve_end(struct group *g)
{
    set_reservation(g, 0);
}

// ---- before the groups exist -------------------------------------------------------------------

// The ledger and the notification log are loaded by now, and count as used.
static uint64_t bytes_in_route(struct dispatch_forecast *f, const struct route *route,
                               const struct alert *a)
{
    defer(labels_unref_p) struct labels *labels = route_group_labels(route, f->labels, a->labels);
    uint64_t deliveries = route->receiver->integration_count;
    uint64_t bytes = ENTRY_BYTES + LISTED_BYTES;
    uint64_t hash = hash_mix(labels->fingerprint, route->index);
    if (map_find(&f->groups, hash, map_eq_any, NULL))
        return bytes;
    map_insert(&f->groups, hash, f);
    return bytes + GROUP_BYTES + deliveries * DELIVERY_WAITING_BYTES;
}

static void on_restored(void *owner, struct alert *a, UNUSED bool is_created)
{
    struct dispatch_forecast *f = owner;
    f->routes.count = 0;
    route_match(f->root, a->labels, &f->routes);
    for (size_t i = 0; i < f->routes.count; i++) {
        uint64_t bytes = bytes_in_route(f, f->routes.items[i], a);
        budget_reserve(f->budget, bytes);
        f->reserved_bytes += bytes;
    }
}

// Matching routes a second time slows the start, so it is left out far below the budget.
void dispatch_forecast_begin(struct dispatch_forecast *f)
{
    f->subscriber = (struct alerts_subscriber){.on_alert = on_restored, .owner = f};
    if (budget_measure(f->budget) > budget_share(f->budget, BUDGET_LOAD) / GROWTH_FACTOR_MAX)
        alerts_subscribe(f->alerts, &f->subscriber);
}

void dispatch_forecast_end(struct dispatch_forecast *f)
{
    alerts_unsubscribe(f->alerts, &f->subscriber);
    budget_release(f->budget, f->reserved_bytes);
    map_done(&f->groups);
    route_list_done(&f->routes);
}
