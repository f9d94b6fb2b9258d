// SPDX-License-Identifier: Apache-2.0
// dns_exchange.h: one question to one name server, over UDP and, if that is truncated, over TCP.
//
// c-ares does the transport. Retries and timeouts are the caller's, because those of c-ares differ
// from Go's and between its versions. Each exchange has its own socket and source port, so a NAT
// entry that points at a dead server is not kept alive.
#pragma once
#include "base/io/dns/dns_config.h"

// Of the responses for A and AAAA, the one that comes first here describes the name.
enum dns_outcome { DNS_ANSWERED, DNS_FAILED, DNS_TIMED_OUT, DNS_NO_RECORDS, DNS_NO_SUCH_NAME };

static inline bool dns_is_failure(enum dns_outcome outcome) // says nothing about the name
{
    return outcome == DNS_FAILED || outcome == DNS_TIMED_OUT;
}

struct dns_response {
    enum dns_outcome outcome;
    const char *why;    // a literal, in Go's words; unless answered
    struct addr server; // ip_bytes 0: none was asked
    struct dns_record *records;
    size_t count; // above 0 exactly if answered
    dur_ns ttl;
};

struct dns_question {
    const char *name;   // fully qualified
    enum dns_kind kind; // of one record type
    struct addr server;
    dur_ns timeout;
    bool is_tcp_only;
    struct arena *mem; // for the response's records
};

// The exchange is freed before the call.
typedef void dns_response_fn(void *owner, const struct dns_response *response);

struct dns_exchange *dns_exchange_start(struct env_uv *e, const struct dns_question *question,
                                        dns_response_fn *on_response, void *owner);
void dns_exchange_cancel(struct dns_exchange *x); // NULL is fine

// Like Go, takes every record of the wanted type, in whatever order the aliases come.
struct dns_response dns_response_parse(str message, enum dns_kind kind, struct arena *mem);
