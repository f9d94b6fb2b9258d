// SPDX-License-Identifier: Apache-2.0
// http_redirect.h: whether a call follows a redirect, and what the next request carries.
#pragma once
#include "base/env.h"

struct call_redirects {
    bool is_disabled;
    int count;
    str first_host;
    bool is_off_host;     // a redirect has left first_host; stays set if a later one returns
    bool has_own_referer; // the requester's
};

// True: the response is a redirect, and call->request is now the next request. False: the response
// is final, or call->err is set.
bool http_redirect_follow(struct http_call *call);
