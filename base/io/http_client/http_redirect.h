// SPDX-License-Identifier: Apache-2.0
// http_redirect.h: whether a call follows a redirect, and what the next request carries.
//
// enum http_redirect_policy (base/env/env.h) decides about the method and the body. Once a redirect
// has left the first host, the call has no client certificate and only the headers that are known
// not to be credentials. A subdomain is another host; another port or scheme is not.
#pragma once
#include "base/env/http_client.h"

struct call_redirects {
    enum http_redirect_policy policy;
    bool is_disabled;
    int count;
    str first_host;
    bool is_off_host;     // a redirect has left first_host; stays set if a later one returns
    bool has_own_referer; // the requester's
    str refusal;          // of a redirect that is followed only to see whether it leads to a 5xx
};

bool http_redirect_is_due(const struct http_call *call); // by the response's status and headers

// For a redirect that is due. True: call->request is now the next request. False: the call has
// ended, with call->err or with call->response.
bool http_redirect_follow(struct http_call *call);
void http_redirect_conclude(struct http_call *call); // when the call ends; may set call->err
