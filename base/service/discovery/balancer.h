// SPDX-License-Identifier: Apache-2.0
// balancer.h: spreads requests over the servers behind a URL's host dns+NAME or srv+NAME.
//
// dns+ stands for every address of NAME, srv+ for every SRV record. The name is looked up at the
// start and then regularly; after a lookup without records the last servers stay. A request goes to
// the server with the fewest requests in flight, and equals take turns. After a failure below HTTP
// the server is skipped for a while, and the request goes to the next one.
//
// The Host header is NAME. Unless a server name is configured, a certificate may be for NAME
// (without the "_service._proto." of srv+) or for the server's own address or SRV target.
#pragma once
#include "base/env/http_client.h"
#include "base/text/web/url.h"

#define BALANCER_LOOKUP_INTERVAL DUR_SECONDS(10)
#define BALANCER_SKIP_FAILED_FOR DUR_SECONDS(5)

struct balancer;

struct balancer_options {
    const struct url *url;
    const struct httpconf *conf; // of every request; borrowed
    bool uses_ipv6;              // also where the name has IPv4 addresses
};

// NULL: the URL's host has neither prefix.
struct balancer *balancer_new(struct env *env, const struct balancer_options *opt);
void balancer_free(struct balancer *b); // no request is in flight; NULL is fine

str balancer_host(const struct balancer *b); // the URL's host and port, without the prefix

// A request in flight, or zeros. Its owner zeroes it in on_done.
struct balancer_call {
    struct http_call *direct;
    struct balanced_request *balanced;
};

// env_http, with a server in place of the URL's host; b NULL: with the URL as it is. The request
// has neither long_body nor may_send.
struct balancer_call balancer_http(struct env *env, struct balancer *b,
                                   const struct http_request *request, http_done_fn *on_done,
                                   void *owner);
void balancer_cancel(struct env *env, struct balancer_call *call); // zeros are fine
