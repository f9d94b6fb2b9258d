// SPDX-License-Identifier: Apache-2.0
// http_response.h: collects the response of a transfer, within the limits of the request.
#pragma once
#include "base/env/env.h"
#include "base/env/http_header.h"

struct call_response {
    int status;                  // 0: the headers of the final response are not complete yet
    str reason;                  // the text of the last status line, such as "Not Found"
    struct http_header *headers; // in the call's arena
    size_t header_count, header_cap;
    size_t header_bytes;
    struct buf body;
    bool (*on_piece)(void *owner, str piece); // NULL: the whole body goes into `body`
    bool has_given_piece;
    bool is_body_optional; // as in struct http_request
};

void http_response_setup(struct http_call *call); // installs curl's callbacks
// Returns true if the headers have arrived and the call does not need the body.
bool http_response_suffices(const struct http_call *call);
void http_response_clear(struct call_response *r); // resets it for the next transfer
str http_response_header(const struct call_response *r, str name);
