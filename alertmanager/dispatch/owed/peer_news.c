// SPDX-License-Identifier: Apache-2.0
// Enters into the ledger what the peers have notified or seen.
#include "alertmanager/dispatch/owed/owed.h"
#include "notify/ledger/ledger_log.h"

// Creates the ledger record if there is none yet, without waiting for the group's first flush. By
// then the notification log may have replaced this entry with a later one.
struct ledger_record *records_merge_entry(struct dispatcher *d, const struct notify_log_key *key,
                                          const struct notify_log_entry *entry,
                                          const struct integration **ret_in)
{
    const struct config_receiver *receiver = config_find_receiver(d->opt.config, key->receiver);
    *ret_in = NULL;
    for (size_t i = 0; receiver && i < receiver->integration_count && !*ret_in; i++) {
        if (ledger_entry_is_for(entry, receiver->integrations[i]))
            *ret_in = receiver->integrations[i];
    }
    if (*ret_in)
        ledger_open(d->opt.ledger, key->group_key, *ret_in);
    return ledger_merge(d->opt.ledger, key, entry);
}

static bool has_fired_at_peer(const struct alert *held, const struct alert *a)
{
    return a->is_replica && a->ends_at.t > MAX(a->updated_at, held->ends_at.t) &&
           a->starts_at.t > held->starts_at.t && alert_changed_at(a, TIME_MIN) < held->ends_at.t;
}

// A peer that had the alert firing when it expired here decides whether a later startsAt is a new
// episode.
void group_forget_hold_if_fired(struct group *g, const struct alert *held, const struct alert *a)
{
    if (!has_fired_at_peer(held, a))
        return;
    for (size_t i = 0; i < g->notify.integration_count; i++) {
        struct ledger_record *r = group_record(g, i);
        struct ledger_episode e = *ledger_episode(r, labels_xxh64(a->labels));
        if (e.state == EPISODE_NONE)
            continue;
        episode_forget_hold(&e);
        ledger_set_episode(r, &e);
    }
}
