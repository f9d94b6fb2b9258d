// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/dispatch/dispatch_memory.h"

#include "alertmanager/dispatch/groups/groups.h"
#include "notify/delivery/delivery.h"

#define GROUP_BYTES 750
#define ENTRY_BYTES 48
// Groups and deliveries need at most this many times the alerts' memory.
#define GROWTH_FACTOR_MAX 64
#define RELOAD_BYTES_FREE ((uint64_t)1 << 20) // a reload may always add this much

// The memory per alert and integration: in the ledger, and in the notification log.
#define EPISODE_BYTES        sizeof(struct ledger_episode)
#define LOGGED_EPISODE_BYTES 48

// ---- groups ------------------------------------------------------------------------------------

static void set_reservation(struct group *g, uint64_t bytes)
{
    budget_set_reserved(g->dispatcher->opt.env->budget, &g->reservation.bytes, bytes);
}

// A wait needs less than the log entry that can only follow it, so it has no reservation.
void group_reserve(struct group *g)
{
    const struct group_reservation *r = &g->reservation;
    uint64_t deliveries = g->notify.integration_count, episodes = deliveries * g->entry_count;
    uint64_t unstarted = list_is_empty(&g->flushes) ? deliveries : 0;
    uint64_t record_bytes = DELIVERY_RECORD_BYTES + 2 * g->notify.group_key.n;
    set_reservation(g,
                    unstarted * DELIVERY_WAITING_BYTES + g->entry_count * DELIVERY_ALERT_BYTES +
                        r->unlogged_count * record_bytes +
                        (episodes - MIN(episodes, r->episode_count)) * EPISODE_BYTES +
                        (episodes - MIN(episodes, r->logged_episode_count)) * LOGGED_EPISODE_BYTES);
}

void group_reserve_recount(struct group *g)
{
    struct group_reservation *r = &g->reservation;
    *r = (struct group_reservation){.bytes = r->bytes};
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        const struct ledger_record *record = group_own_record(g, i);
        bool is_logged = record && record->last.version != 0;
        r->unlogged_count += !is_logged;
        r->episode_count += record ? record->count : 0;
        r->logged_episode_count += is_logged ? record->count : 0;
    }
    group_reserve(g);
}

void group_reserve_end(struct group *g)
{
    set_reservation(g, 0);
}

// ---- before the groups exist -------------------------------------------------------------------

static void forecast_route(struct group_forecast *f, const struct route *route,
                           const struct alert *a)
{
    defer(labels_unref_p) struct labels *labels = route_group_labels(route, f->labels, a->labels);
    uint64_t deliveries = route->receiver->integration_count;
    uint64_t hash = hash_seeded(hash_mix(labels->fingerprint, deliveries), route->key);
    hash = hash_seeded(hash, route->receiver->name);
    f->bytes +=
        ENTRY_BYTES + DELIVERY_ALERT_BYTES + deliveries * (EPISODE_BYTES + LOGGED_EPISODE_BYTES);
    if (map_find(&f->groups, hash, map_eq_any, NULL))
        return;
    map_insert(&f->groups, hash, f);
    f->bytes += GROUP_BYTES + deliveries * DELIVERY_WAITING_BYTES;
    if (!f->before || !map_find(&f->before->groups, hash, map_eq_any, NULL))
        f->record_count += deliveries;
}

static void forecast_alert(struct group_forecast *f, const struct alert *a)
{
    f->routes.count = 0;
    route_match_with_fallbacks(f->root, a->labels, &f->routes);
    for (size_t i = 0; i < f->routes.count; i++)
        forecast_route(f, f->routes.items[i], a);
}

static void forecast_done(struct group_forecast *f)
{
    map_done(&f->groups);
    route_list_done(&f->routes);
}

// Returns whether memory use is close enough to the budget to estimate what the groups will need.
// The estimate matches all alerts against the routes, which is expensive.
static bool needs_forecast(struct budget *budget)
{
    return budget_measure(budget) > budget_share(budget, BUDGET_LOAD) / GROWTH_FACTOR_MAX;
}

static void on_restored(void *owner, struct alert *a, UNUSED bool is_created)
{
    struct dispatch_restore *r = owner;
    forecast_alert(&r->forecast, a);
    uint64_t count = r->forecast.record_count, unlogged = count - MIN(count, r->log_entry_count);
    budget_set_reserved(r->budget, &r->reserved_bytes,
                        r->forecast.bytes + unlogged * DELIVERY_RECORD_BYTES);
}

void dispatch_restore_begin(struct dispatch_restore *r)
{
    r->subscriber = (struct alerts_subscriber){.on_alert = on_restored, .owner = r};
    if (needs_forecast(r->budget))
        alerts_subscribe(r->alerts, &r->subscriber);
}

void dispatch_restore_end(struct dispatch_restore *r)
{
    alerts_unsubscribe(r->alerts, &r->subscriber);
    budget_set_reserved(r->budget, &r->reserved_bytes, 0);
    forecast_done(&r->forecast);
}

static bool forms_same_groups(const struct route *a, const struct route *b)
{
    bool is_same = str_eq(a->key, b->key) && a->is_continue == b->is_continue &&
                   str_eq(a->receiver->name, b->receiver->name) &&
                   a->receiver->integration_count == b->receiver->integration_count &&
                   a->is_grouped_by_all == b->is_grouped_by_all &&
                   a->group_by.count == b->group_by.count && a->child_count == b->child_count &&
                   !a->fallback == !b->fallback &&
                   (!a->fallback || forms_same_groups(a->fallback, b->fallback));
    for (size_t i = 0; is_same && i < a->group_by.count; i++)
        is_same = str_eq(a->group_by.items[i], b->group_by.items[i]);
    for (size_t i = 0; is_same && i < a->child_count; i++)
        is_same = forms_same_groups(a->children[i], b->children[i]);
    return is_same;
}

bool dispatch_reload_fits(const struct dispatcher *d, const struct route *root, struct err *err)
{
    const struct dispatcher_options *opt = &d->opt;
    if (!needs_forecast(opt->env->budget) || forms_same_groups(opt->config->route, root))
        return true;
    defer(forecast_done) struct group_forecast before = {.labels = opt->labels,
                                                         .root = opt->config->route};
    defer(forecast_done) struct group_forecast after = {
        .labels = opt->labels, .root = root, .before = &before};
    const struct alert *a;
    for (size_t i = 0; (a = alerts_next(opt->alerts, &i)) != NULL;) {
        forecast_alert(&before, a);
        forecast_alert(&after, a);
    }
    uint64_t bytes = after.bytes + after.record_count * DELIVERY_RECORD_BYTES;
    bytes -= MIN(bytes, before.bytes);
    return bytes <= RELOAD_BYTES_FREE || budget_take(opt->env->budget, BUDGET_WORK, bytes) ||
           err_set(err, ERR_BUDGET,
                   "the memory budget has no room for the new routes: the %zu stored alerts would "
                   "form %u groups and need %llu MiB more",
                   alerts_stats(opt->alerts).count, after.groups.count,
                   (unsigned long long)(bytes >> 20));
}
