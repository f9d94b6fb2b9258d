// SPDX-License-Identifier: Apache-2.0
// Finds the ledger record and the group to which a peer's log entry belongs.
#include "alertmanager/dispatch/dispatch_internal.h"
#include "base/core/hash.h"
#include "notify/delivery/delivery.h"
#include "notify/delivery/throttle.h"
#include "notify/ledger/ledger_log.h"

static bool has_log_key(const void *item, const void *log_key)
{
    const struct group *g = item;
    const struct notify_log_key *key = log_key;
    return !g->rerouted && str_eq(g->notify.group_key, key->group_key) &&
           str_eq(g->notify.receiver, key->receiver);
}

struct group *dispatcher_find_by_key(const struct dispatcher *d, const struct notify_log_key *key)
{
    struct group *g = map_find(&d->keys, hash_seeded(d->seed, key->group_key), has_log_key, key);
    return g && g->schedule.time_muting != TIME_UNMUTED ? group_active_under_same_key(g) ?: g : g;
}

static const struct integration *integration_for(const struct config_receiver *receiver,
                                                 const struct notify_log_entry *entry)
{
    for (size_t i = 0; i < receiver->integration_count; i++) {
        if (ledger_entry_is_for(entry, receiver->integrations[i]))
            return receiver->integrations[i];
    }
    return NULL;
}

// Creates the ledger record if there is none yet, without waiting for the group's first flush. By
// then the notification log may have replaced this entry with a later one.
struct group *dispatcher_merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                     const struct notify_log_entry *entry)
{
    const struct config_receiver *receiver = config_find_receiver(d->opt.config, key->receiver);
    const struct integration *in = receiver ? integration_for(receiver, entry) : NULL;
    if (in)
        ledger_open(d->opt.ledger, key->group_key, in);
    struct ledger_record *r = ledger_merge(d->opt.ledger, key, entry);
    struct group *g = dispatcher_find_by_key(d, key);
    if (!r || d->state == DISPATCHER_DRAINING)
        return g;
    bool is_notification = r->last.version == entry->version; // and not an amendment
    if (in && is_notification)
        throttle_charge_peer(d->opt.pipeline, in, g ? &g->notify : NULL, entry->timestamp);
    delivery_record_changed(r);
    g = g ? g : rerouted_record_changed(d, r);
    if (!g)
        return NULL;
    g->has_merged_entry = true;
    if (is_notification)
        schedule_follow_peer(g, r);
    return g;
}
