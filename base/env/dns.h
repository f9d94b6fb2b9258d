// SPDX-License-Identifier: Apache-2.0
// dns.h: name resolution.
#pragma once
#include "base/env/addr.h"
#include "base/env/env.h"

enum dns_kind {
    // The addresses to connect to. While lookups fail, the result is that of the last successful
    // lookup. ERR_NOT_FOUND may come with the name's former addresses, which are valid only for
    // connections that are already open.
    DNS_HOST,
    // The remaining kinds are for service discovery, and report every failure.
    DNS_ADDR, // A and AAAA
    DNS_A,
    DNS_AAAA,
    DNS_SRV,
    DNS_MX,
};

struct dns_record {
    struct addr addr; // A, AAAA; port 0
    str target;       // SRV, MX; without the final dot
    uint16_t port, priority, weight;
};

// on_done gets ERR_NONE on success, possibly with no record, and ERR_NOT_FOUND for an unknown name.
static inline struct dns_query *env_resolve(struct env *e, str name, enum dns_kind kind,
                                            dur_ns timeout, dns_fn *on_done, void *owner)
{
    return e->ops->resolve(e, name, kind, timeout, on_done, owner);
}

static inline void env_resolve_cancel(struct env *e, struct dns_query *q)
{
    if (q)
        e->ops->resolve_cancel(q);
}
