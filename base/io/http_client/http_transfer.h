// SPDX-License-Identifier: Apache-2.0
// http_transfer.h: one curl transfer of a call. Each redirect and each retry is a new transfer.
#pragma once
#include <curl/curl.h>

#include "base/env/dns.h"

struct call_transfer {
    CURL *easy;
    struct curl_slist *header_list, *resolve_list, *connect_list, *proxy_list;
    const char *host_line; // a Host header that differs from curl's URL; NULL: none
    // Progress in a long_body: next piece, bytes sent of the current one.
    size_t next_piece, piece_sent;
    struct timer body_timer; // ends the wait for a response body that the call does not need
    // Headers received before this is set are a proxy's response to CONNECT.
    bool is_request_started;
    bool is_retry;
    bool is_decoding; // the client added Accept-Encoding: gzip, so it decodes the body
    bool was_cut_off; // a kept connection ended before any byte of the response
    CURLcode result;
    char error_text[CURL_ERROR_SIZE]; // curl's error buffer
};

void http_transfer_setup(struct http_call *call, const struct dns_record *records, size_t count);
void http_transfer_clear(struct http_call *call); // frees the lists and the response; keeps `easy`
bool http_transfer_is_uploading(const struct http_call *call);
bool http_transfer_may_retry(const struct http_call *call); // call after a failed transfer
void http_transfer_explain(struct http_call *call); // http_error.c: sets call->err from `result`

void http_list_add(struct curl_slist **list, const char *line);
