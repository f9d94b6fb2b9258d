// SPDX-License-Identifier: Apache-2.0
// Distinguishes a peer that cannot be reached from one that does not run. The first may be working
// behind a partition. The second has left, or its host refuses connections.
#include "gossip/cluster_internal.h"

struct peer_counts {
    size_t reached, unreachable;
};

static struct peer_counts count_peers(const struct cluster *c)
{
    struct peer_counts n = {0};
    list_each (node, &c->replication.peers) {
        const struct peer *p = list_item(node, struct peer, node);
        n.reached += peer_is_responsive(p);
        n.unreachable += !peer_is_responsive(p) && !p->is_refused;
    }
    list_each (node, &c->discovery.failed)
        n.unreachable += list_item(node, struct failed_peer, link)->is_unreachable;
    return n;
}

bool cluster_has_unreachable_peer(const struct cluster *c)
{
    return count_peers(c).unreachable > 0 || discovery_awaits_first_contact(c);
}

void reachability_update(struct cluster *c)
{
    struct peer_counts n = count_peers(c);
    if (n.unreachable > n.reached) {
        c->isolated_since = c->isolated_since ?: env_mono(c->env);
    } else if (c->isolated_since) {
        c->isolated_since = 0;
        c->rejoined_at = n.reached > 0 ? env_mono(c->env) : c->rejoined_at;
    }
}

mono_ns cluster_isolated_since(struct cluster *c)
{
    reachability_update(c);
    return c->isolated_since;
}

mono_ns cluster_woke_at(struct cluster *c)
{
    if (c->isolated_since)
        reachability_update(c);
    return MAX(swim_woke_at(c->swim), c->rejoined_at);
}
