// SPDX-License-Identifier: Apache-2.0
// dns_lookup.h: resolves one name, without a cache, in the steps of Go's resolver.
//
//   hosts file ──► each candidate of the search list ──► each attempt ──► each name server
//
// A failure leads to the next server; any response without records, or the last failure, leads to
// the next candidate. Every lookup reads the configuration anew (dns_config.h).
//
// Where DNS fails and the configuration needs libc, getaddrinfo is the last resort for addresses.
// It blocks one of libuv's threads, which nothing else uses.
#pragma once
#include "base/io/dns/dns_exchange.h"

#define DNS_LIBC_MAX 2              // calls of getaddrinfo at once
#define DNS_TTL_LIBC DUR_SECONDS(5) // getaddrinfo reports none

// What lookups share.
struct dns_resolver {
    struct env_uv *env;
    uint32_t rotation;   // for "options rotate"
    uint32_t libc_count; // while it is above 0, no lookup may be cancelled
};

struct dns_result {
    struct dns_response response; // addresses are in the order in which to try them
    str fqdn;                     // the candidate that has the records; empty: not from DNS
    // With records: 4 or 16 if the question for that family failed; `why` and `server` are its own.
    uint8_t failed_ip_bytes;
};

// The lookup is freed after the call.
typedef void dns_result_fn(void *owner, const struct dns_result *result);

// known_fqdn is dns_result.fqdn of an earlier lookup, or empty. If no candidate has records, the
// response for that one is the result: a name is not gone because a later candidate does not exist.
struct dns_lookup *dns_lookup_start(struct dns_resolver *r, str name, enum dns_kind kind,
                                    str known_fqdn, dns_result_fn *on_result, void *owner);
void dns_lookup_cancel(struct dns_lookup *l); // NULL is fine

// Addresses of both families: routable ones first, and IPv6 before IPv4 where RFC 6724 says so.
void dns_sort_addresses(struct dns_record *records, size_t count);
