// SPDX-License-Identifier: Apache-2.0
// http_proxy.h: which proxy a call uses, by the rules of Go's httpproxy package.
//
// A configured proxy without no_proxy gets every request. With no_proxy, or if the proxy comes from
// the environment, requests to loopback addresses are direct.
#pragma once
#include "base/env/env.h"

struct call_proxy { // the proxy for the call's current URL
    bool is_used, is_socks;
    bool is_https; // the connection to the proxy itself uses TLS
    str host;      // without brackets
    uint16_t port;
    str user_info; // "user:password@", escaped; empty: none
};

struct http_proxy_env *http_proxy_env_new(void); // reads the environment
void http_proxy_env_free(struct http_proxy_env *e);

bool http_proxy_choose(struct http_call *call); // sets call->proxy, or call->err on failure
bool http_proxy_is_excluded(str no_proxy, str host, uint16_t port);
void http_proxy_setup(struct http_call *call); // sets curl's options for a transfer
