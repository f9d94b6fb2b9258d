// SPDX-License-Identifier: Apache-2.0
// http_url.h: the URL of a call, split into what the client needs.
#pragma once
#include "base/core/err.h"

struct http_url {
    char *text;
    str host; // without brackets
    uint16_t port;
    bool is_https;
};

// Sets the other fields from url->text. Errors: ERR_INVALID, with Go's text.
bool http_url_split(struct http_url *url, struct err *err);
