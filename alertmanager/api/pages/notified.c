// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/pages/notified.h"

#define BYTES_PER_ALERT 64

static uint64_t key_of(const struct am *am, uint64_t alert_hash)
{
    return hash_mix(am->labels.symbols.seed, alert_hash);
}

static enum notified_progress add_pending(struct notified *n, const struct am *am)
{
    uint64_t key = key_of(am, n->pending.items[--n->pending.count]);
    time_ns *at = map_find(&n->alerts, key, map_eq_any, NULL);
    if (!at) {
        if (!api_list_has_room(am, n->alerts.count, BYTES_PER_ALERT))
            return NOTIFIED_HAS_NO_MEMORY;
        at = arena_new(&n->mem, time_ns);
        map_insert(&n->alerts, key, at);
    }
    *at = MAX(*at, n->pending_at);
    return NOTIFIED_READS;
}

enum notified_progress notified_read_next(struct notified *n, struct am *am,
                                          const struct regex *receivers)
{
    if (n->pending.count > 0)
        return add_pending(n, am);
    const struct nflog_entry *e = nflog_walk(am->nflog, &n->walk);
    if (!e)
        return NOTIFIED_IS_DONE;
    if (e->firing_count > 0 && regex_matches(receivers, nflog_entry_receiver(e).name)) {
        n->pending_at = e->notified_at;
        for (size_t i = 0; i < e->firing_count; i++)
            vec_push(&n->pending, nflog_entry_firing(e)[i]);
    }
    return NOTIFIED_READS;
}

bool notified_since(const struct notified *n, const struct am *am, const struct labels *labels,
                    time_ns since)
{
    const time_ns *at = map_find(&n->alerts, key_of(am, labels_xxh64(labels)), map_eq_any, NULL);
    return at && *at >= since;
}

void notified_done(struct notified *n)
{
    map_walk_end(&n->walk);
    map_done(&n->alerts);
    vec_done(&n->pending);
    arena_done(&n->mem);
}
