// SPDX-License-Identifier: Apache-2.0
// http_server.h: incoming HTTP requests.
#pragma once
#include "base/env/addr.h"
#include "base/env/env.h"
#include "base/env/http_header.h"

struct web_config;

struct http_reply {
    int status;
    const struct http_header *headers; // Content-Length and Date are added
    size_t header_count;
    str body;
    // A large body in pieces instead of `body`: next() appends the following piece to `out` and
    // returns false after the last; it is called as the client takes them. done() is called once.
    bool (*next)(void *owner, struct buf *out);
    void (*done)(void *owner);
    void *owner;
};

// One request being answered. Filled by the server; valid until it has been replied to.
struct http_exchange {
    str method;
    str target; // as sent: "/a%20b?x=1"
    str path;   // target up to '?', still percent-encoded
    str query;  // behind '?'
    const struct http_header *headers;
    size_t header_count;
    str body;
    bool has_body; // a Content-Length above 0, or chunked data came
    struct addr peer;
    str user; // by basic authentication, or else by a verified client certificate; may be empty
    mono_ns connected_at; // when its connection was accepted; 0: not known
    mono_ns arrived_at;   // when a request with a body began to wait for this process; 0: not known
    struct arena *mem;    // lives as long as the exchange
    void *prepared;       // what the server's prepare() has made; NULL: nothing
    void (*reply)(struct http_exchange *, const struct http_reply *); // exactly once, any time
};

struct http_server_counts {
    uint64_t accepted, open; // connections: all of them, those of now
    uint64_t accept_errors;  // mostly: no descriptor was left
    uint64_t displaced;      // idle ones closed for new ones
};

struct http_server_options {
    str listen;            // "host:port", ":port"; port 0 picks one
    str unix_path;         // of a Unix socket, in place of `listen`; "@name" is an abstract one
    int socket;            // one that listens already, in place of `listen`; 0: none
    size_t body_bytes_max; // a longer body is answered with 413 and not read
    // Work on a request that needs no state, on the thread that has read it, which may be any. It
    // reads of the owner only what never changes, and leaves its result in `prepared` and `mem`.
    // Whoever sent it is not known yet to be let in. Not called after the stop. May be NULL.
    void (*prepare)(const void *owner, struct http_exchange *);
    // Requests of different connections come in any order.
    void (*handle)(void *owner, struct http_exchange *);
    void *owner;
    const struct web_config *web_config; // TLS, users, headers; NULL: plain
    bool is_ipv4_only;
    bool has_proxy_header; // connections begin with one of the PROXY protocol, version 2
    dur_ns idle_timeout;   // of a connection; 0: five minutes
    struct http_server_counts *counts; // kept up to date until the stop; NULL: nobody asks
};

static inline struct http_server *env_http_listen(struct env *e,
                                                  const struct http_server_options *options,
                                                  struct addr *ret_bound, struct err *err)
{
    return e->ops->http_listen(e, options, ret_bound, err);
}

// Stops accepting, lets open requests end for at most `grace`, then calls back. The server is gone.
static inline void env_http_server_stop(struct env *e, struct http_server *server, dur_ns grace,
                                        void (*on_stopped)(void *), void *owner)
{
    e->ops->http_server_stop(server, grace, on_stopped, owner);
}
