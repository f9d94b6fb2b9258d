// SPDX-License-Identifier: Apache-2.0
#include "gossip/replication/guard.h"

#include "base/env/backoff.h"
#include "gossip/cluster_internal.h"

static const struct backoff RETRY_BACKOFF = {
    .first = DUR_MS(250), .max = DUR_SECONDS(30), .growth_percent = 50, .above_percent = 25};

static bool find_named_addr(const struct peer *p, struct addr *ret)
{
    *ret = addr_normal(p->member->addr);
    return discovery_names(p->cluster, ret) || discovery_alias(p->cluster, p->guard.alias, ret);
}

struct link *guard_dial(struct peer *p, bool prefers_named)
{
    struct cluster *c = p->cluster;
    struct addr to;
    if (!c->is_guarded || !prefers_named || !find_named_addr(p, &to))
        to = addr_normal(p->member->addr);
    struct link *l = link_dial(&c->replication.links, c->swim, p, p->member->name, &to);
    l->is_named = c->is_guarded && discovery_names(c, &to);
    if (l->is_named) {
        if (p->guard.tokens.own == 0)
            p->guard.tokens.own = env_random(c->env) | 1;
        l->tokens = p->guard.tokens;
    }
    return l;
}

// Returns for how long the peer has had no proof. The first call after a named link starts that
// time.
static dur_ns unproven_for(struct peer *p)
{
    mono_ns now = env_mono(p->cluster->env);
    if (p->guard.unproven_since == 0)
        p->guard.unproven_since = now;
    return now - p->guard.unproven_since;
}

bool guard_rejects(struct peer *p, struct link *l, const struct link_frame *hello)
{
    struct addr named;
    struct link_tokens theirs = link_tokens_read(hello);
    if (!p->cluster->is_guarded)
        return false;
    if (theirs.own != 0)
        p->guard.tokens.returned = theirs.own;
    l->is_named = theirs.returned != 0 && theirs.returned == p->guard.tokens.own;
    return !l->is_named && find_named_addr(p, &named) && unproven_for(p) < GUARD_PATIENCE;
}

void guard_on_restart(struct peer *p)
{
    p->guard.unproven_since = p->guard.retry_not_before = 0;
    p->guard.retries = 0;
}

bool guard_on_link(struct peer *p, const struct link *l)
{
    bool was_named = p->guard.is_named;
    p->guard.is_named = l->is_named;
    if (l->is_named)
        guard_on_restart(p);
    return l->is_named != was_named;
}

static void warn_of_peer(struct peer *p)
{
    p->guard.has_warned = true;
    log_warn(&p->cluster->log,
             "Alerts and history are not shared with a peer, because the API is protected, any "
             "host can join the cluster, and the peer was not reached at an address from "
             "--cluster.peer; if it belongs to the cluster, name it there, or give gossip a key",
             LOG_STR("peer", p->member->name), LOG_C("addr", addr_text(&p->member->addr).c));
}

bool guard_poll(struct peer *p)
{
    struct cluster *c = p->cluster;
    struct guard *g = &p->guard;
    struct addr named;
    bool has_names = c->discovery.hosts.count + c->discovery.search_count > 0;
    if (has_names && unproven_for(p) < GUARD_WARNING_DELAY)
        discovery_refresh_soon(c);
    else if (!g->has_warned && cluster_may_warn(c))
        warn_of_peer(p);
    if (env_mono(c->env) < g->retry_not_before || !find_named_addr(p, &named))
        return false;
    g->retry_not_before = env_mono(c->env) + backoff_delay(&RETRY_BACKOFF, g->retries++, c->env);
    g->alias++;
    return true;
}
