// SPDX-License-Identifier: Apache-2.0
// dns_exchange.h: one query to one name server, over UDP and, after truncation, over TCP.
//
// c-ares does the transport. Retries and timeouts are the caller's, because those of c-ares differ
// from Go's and between its versions. Each exchange has its own socket and source port, so a NAT
// entry that points at a dead server is not kept alive.
#pragma once
#include "base/io/dns/dns_config.h"

// The outcomes are listed in order of precedence: if the A and AAAA queries end differently, the
// outcome listed first applies to the name.
enum dns_outcome { DNS_ANSWERED, DNS_FAILED, DNS_TIMED_OUT, DNS_NO_RECORDS, DNS_NO_SUCH_NAME };

static inline bool dns_is_failure(enum dns_outcome outcome) // true if DNS gave no answer
{
    return outcome == DNS_FAILED || outcome == DNS_TIMED_OUT;
}

struct dns_response {
    enum dns_outcome outcome;
    const char *why;    // a static error text in Go's wording; unset for DNS_ANSWERED
    struct addr server; // ip_bytes is 0 if no server was queried
    struct dns_record *records;
    size_t count; // nonzero exactly for DNS_ANSWERED
    dur_ns ttl;
};

struct dns_question {
    const char *name;   // fully qualified
    enum dns_kind kind; // a single record type: not DNS_HOST or DNS_ADDR
    struct addr server;
    dur_ns timeout;
    bool is_tcp_only;
    struct arena *mem; // for the response's records
};

// The exchange is already freed when this callback runs.
typedef void dns_response_fn(void *owner, const struct dns_response *response);

struct dns_exchange *dns_exchange_start(struct env_uv *e, const struct dns_question *question,
                                        dns_response_fn *on_response, void *owner);
void dns_exchange_cancel(struct dns_exchange *x); // NULL is fine

// Parses a response. Like Go, it accepts every record of the wanted type without following the
// CNAME chain.
struct dns_response dns_response_parse(str message, enum dns_kind kind, struct arena *mem);
