// SPDX-License-Identifier: Apache-2.0
// connect.h: opens a connection to a host and port. A name is looked up, and its addresses are
// tried one after another until one accepts.
//
// Error texts are those of Go's net.Dial: "dial tcp: lookup x: no such host", "dial tcp
// 10.0.0.1:25: connect: connection refused". If all addresses fail, the first one's error is used.
#pragma once
#include "base/env/addr.h"
#include "base/env/env.h"

struct connecting {
    // Set by the caller. Exactly one of on_open and on_fail is called, once.
    struct env *env;
    struct tls *tls;    // borrowed; NULL: no TLS
    mono_ns give_up_at; // the deadline; the time left is divided among the addresses
    // Called when the stream is open, after any TLS handshake. The callee owns it, and must set its
    // events.
    void (*on_open)(void *owner, struct stream *stream);
    void (*on_fail)(void *owner, const struct err *why);
    void *owner;

    // Private to connect.c, and zeroed at the start.
    struct dns_query *query;
    struct addr *addrs;
    size_t addr_count, next;
    uint16_t port;
    struct stream *stream;
    struct timer timer; // one address's timeout, or a deferred error of connecting_start
    struct err why;     // the first failure
};

// `host` is a name, an address without brackets, or empty for the local host. `port` is a number or
// the name of a mail service. Never calls back before it returns.
void connecting_start(struct connecting *c, str host, str port);
void connecting_cancel(struct connecting *c); // does nothing if it has ended
