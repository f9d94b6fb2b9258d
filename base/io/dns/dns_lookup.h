// SPDX-License-Identifier: Apache-2.0
// dns_lookup.h: resolves one name, without a cache, in the steps of Go's resolver.
//
//   hosts file ──► each candidate of the search list ──► each attempt ──► each name server
//
// A failure moves on to the next server. A response without records, or a failure of the last
// attempt, moves on to the next candidate. Every lookup rereads the configuration (dns_config.h).
//
// Where DNS fails and the configuration needs libc, getaddrinfo is the last resort for addresses.
// It blocks a thread of libuv's pool, which nothing else uses.
#pragma once
#include "base/io/dns/dns_exchange.h"

#define DNS_LIBC_MAX 2              // concurrent calls of getaddrinfo
#define DNS_TTL_LIBC DUR_SECONDS(5) // getaddrinfo reports no TTL

// The state shared by all lookups.
struct dns_resolver {
    struct env_uv *env;
    uint32_t rotation;   // for "options rotate"
    uint32_t libc_count; // running getaddrinfo calls; no lookup may be cancelled unless it is 0
};

struct dns_result {
    struct dns_response response; // addresses are in the order in which to try them
    str fqdn; // the fully qualified name that has the records; empty: they are not from DNS
    // For a partial success: 4 or 16 if the query for that address family failed. response.why and
    // response.server then describe the failure.
    uint8_t failed_ip_bytes;
};

// The lookup is freed when this callback returns.
typedef void dns_result_fn(void *owner, const struct dns_result *result);

// Starts a lookup. known_fqdn is dns_result.fqdn of an earlier lookup, or empty. If no name of the
// search list has records, the result is the response for known_fqdn. So a timeout for that name is
// not hidden by the NXDOMAIN for a name that is tried after it.
struct dns_lookup *dns_lookup_start(struct dns_resolver *r, str name, enum dns_kind kind,
                                    str known_fqdn, dns_result_fn *on_result, void *owner);
void dns_lookup_cancel(struct dns_lookup *l); // NULL is fine

// Sorts a mix of IPv4 and IPv6 addresses: routable ones first, and IPv6 before IPv4 where RFC 6724
// prefers it.
void dns_sort_addresses(struct dns_record *records, size_t count);
