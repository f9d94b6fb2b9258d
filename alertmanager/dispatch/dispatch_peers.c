// SPDX-License-Identifier: Apache-2.0
// Finds the ledger record and the group to which a peer's log entry belongs.
#include "alertmanager/dispatch/dispatch_internal.h"
#include "base/core/hash.h"
#include "notify/delivery/delivery.h"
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
    return map_find(&d->keys, hash_seeded(d->seed, key->group_key), has_log_key, key);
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

struct logged {
    str group_key;
    const struct notify_log_entry *entry;
};

static bool has_destination(const void *item, const void *logged)
{
    const struct group *g = item;
    const struct logged *l = logged;
    return !g->rerouted && str_eq(g->notify.group_key, l->group_key) &&
           integration_for(g->route->receiver, l->entry);
}

// Returns the local receiver that a peer's log entry is for, or NULL. It is found by name, or else
// by its destination: while a renamed receiver is being rolled out, peers know it by different
// names.
static const struct config_receiver *find_receiver(const struct dispatcher *d,
                                                   const struct notify_log_key *key,
                                                   const struct notify_log_entry *entry)
{
    const struct config_receiver *named = config_find_receiver(d->opt.config, key->receiver);
    if (named && named->integration_count > 0)
        return named;
    const struct group *g = map_find(&d->keys, hash_seeded(d->seed, key->group_key),
                                     has_destination, &(struct logged){key->group_key, entry});
    for (size_t i = 0; !g && i < d->opt.config->receiver_count; i++) {
        const struct config_receiver *receiver = &d->opt.config->receivers[i];
        const struct integration *in = integration_for(receiver, entry);
        struct notify_log_key renamed = *key;
        renamed.receiver = receiver->name;
        if (in && ledger_find(d->opt.ledger, &renamed, in->destination))
            return receiver;
    }
    return g ? g->route->receiver : NULL;
}

static struct group *merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                 const struct notify_log_entry *entry)
{
    struct ledger_record *r = ledger_merge(d->opt.ledger, key, entry);
    struct group *g = dispatcher_find_by_key(d, key);
    if (!r || d->state == DISPATCHER_DRAINING)
        return g;
    delivery_record_changed(r);
    g = g ? g : rerouted_record_changed(d, r);
    if (!g)
        return NULL;
    g->has_merged_entry = true;
    if (r->last.version == entry->version)
        schedule_follow_peer(g, r);
    return g;
}

// Creates the ledger record if there is none yet, without waiting for the group's first flush. By
// then the notification log may have replaced this entry with a later one.
struct group *dispatcher_merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                     const struct notify_log_entry *entry)
{
    const struct config_receiver *receiver = find_receiver(d, key, entry);
    const struct integration *in = receiver ? integration_for(receiver, entry) : NULL;
    if (!in)
        return merge_entry(d, key, entry);
    struct notify_log_key renamed = *key;
    renamed.receiver = in->receiver;
    if (!str_eq(renamed.receiver, key->receiver)) {
        const struct ledger_record *former = ledger_find(d->opt.ledger, key, in->destination);
        if (former && ledger_is_open(former)) // still open under the peer's receiver name
            return merge_entry(d, key, entry);
    }
    ledger_open(d->opt.ledger, key->group_key, in);
    return merge_entry(d, &renamed, entry);
}
