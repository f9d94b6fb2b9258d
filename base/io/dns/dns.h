// SPDX-License-Identifier: Apache-2.0
// dns.h: the cache in front of DNS lookups, which keeps addresses through an outage (RFC 8767).
//
// Equal queries share one lookup (dns_lookup.h). Addresses are cached for their TTL, clamped to
// [DNS_TTL_MIN, DNS_TTL_MAX], and their errors for DNS_TTL_MIN. SRV and MX are not cached.
//
// Discovery gets each lookup's result. What a DNS_HOST query gets depends on the name's state:
//
//   state     last lookup              the query gets
//   unknown   none has succeeded       the error
//   fresh     succeeded                the addresses
//   stale     failed or timed out      the last good addresses, however old
//   gone      NXDOMAIN or no records   ERR_NOT_FOUND, with the addresses for open connections
//
// If a name has expired addresses, a DNS_HOST query waits a limited time for the lookup and then
// uses them. The wait grows with their age, and is skipped if the last lookup was slow to fail.
// Such a name is also refreshed in the background.
#pragma once
#include "base/env/dns.h"
#include "base/io/loop/io.h"

#define DNS_TTL_MIN DUR_SECONDS(1)
// Docker's TTL is ten minutes, but it reassigns addresses sooner.
#define DNS_TTL_MAX DUR_SECONDS(30)

#define DNS_WAIT_MIN DUR_MS(500)    // the wait for a lookup is this plus the last one's duration
#define DNS_WAIT_MAX DUR_SECONDS(2) // RFC 8767 §5 suggests 1.8 s
// The longest wait if the addresses are old and may have been reassigned. It outlasts the timeout
// of a dead name server.
#define DNS_WAIT_OLD_MAX     DUR_SECONDS(8)
#define DNS_WAIT_OLD_DIVISOR 4 // the wait is the time since expiry divided by this

#define DNS_REFRESH       DUR_MINUTES(5)
#define DNS_REFRESH_STALE DUR_SECONDS(30)
#define DNS_KEEP_HOST     DUR_DAYS(30) // how long addresses are kept after the last DNS_HOST query
#define DNS_KEEP_OTHER    DUR_HOURS(1)

// Go keeps an idle connection for up to 5 minutes, and Tocsin's HTTP client for 55 s. After an idle
// time between the two, Go would still use its connection to a name that no longer exists. To match
// that, the old address may be dialled until a request fails, but for at most DNS_REDIAL_FOR,
// because it may be reassigned.
#define DNS_REDIAL_IDLE_MIN DUR_SECONDS(55)
#define DNS_REDIAL_IDLE_MAX DUR_MINUTES(5)
#define DNS_REDIAL_WINDOW   DUR_SECONDS(10) // for requests that start together
#define DNS_REDIAL_FOR      DUR_HOURS(1)

#define DNS_LOOKUPS_MAX 64   // concurrent lookups; each has up to two c-ares channels
#define DNS_ENTRIES_MAX 4096 // names with addresses to connect to are evicted last

struct dns *dns_new(struct env_uv *e);
void dns_free(struct dns *dns);          // queries are dropped without callbacks
bool dns_is_busy(const struct dns *dns); // getaddrinfo is running: dns_free has to wait

struct dns_query *dns_resolve(struct env *env, str name, enum dns_kind kind, dur_ns timeout,
                              dns_fn *fn, void *owner);
void dns_cancel(struct dns_query *query);
// A request to this name's addresses has failed: the next query starts a lookup.
void dns_expire(struct env *env, str name);
