// SPDX-License-Identifier: Apache-2.0
#include "base/io/http_request.h"

#include "base/io/http_client_internal.h"

bool http_request_copy(struct http_call *call, const struct http_request *from)
{
    struct arena *mem = &call->mem;
    struct call_request *r = &call->request;
    if (str_find(from->url, '\0') != STR_NONE)
        return err_set(&call->err, ERR_INVALID, "net/url: invalid control character in URL");
    *r = (struct call_request){
        .method = arena_c(mem, from->method.n ? from->method : S("GET")),
        .url = {.text = arena_c(mem, from->url)},
        .headers = arena_array(mem, struct http_header, MAX(from->header_count, 1)),
        .header_count = from->header_count,
        .long_body = from->long_body,
        .requester = from->requester,
        .may_send = from->may_send,
        .new_connection = from->new_connection,
        .credentials_only = from->credentials_only,
        .is_paced = from->is_paced,
        .is_metered = from->is_metered,
    };
    for (size_t i = 0; i < from->header_count; i++) {
        const struct http_header *h = &from->headers[i];
        if (!http_header_validate(h->name, h->value, &call->err))
            return false;
        r->headers[i] = (struct http_header){arena_str(mem, h->name), arena_str(mem, h->value)};
    }
    buf_put(&r->body, from->body);
    call->conf = from->conf;
    call->credentials.wanted_since = (mono_ns)uv_hrtime();
    call->redirects = (struct call_redirects){
        .is_disabled = from->no_redirects || (from->conf && from->conf->no_redirects),
        .has_own_referer = http_header_find(r->headers, r->header_count, S("Referer")).n > 0,
    };
    call->response = (struct call_response){
        .body = {.max =
                     from->response_bytes_max ? from->response_bytes_max : HTTP_RESPONSE_BYTES_MAX},
        .on_piece = from->on_piece,
    };
    return true;
}

bool http_request_is(const struct call_request *r, const char *method)
{
    return strcmp(r->method, method) == 0;
}

bool http_request_has_header(const struct call_request *r, str name)
{
    for (size_t i = 0; i < r->header_count; i++) {
        if (str_eq_nocase(r->headers[i].name, name))
            return true;
    }
    return false;
}

void http_request_drop_header(struct call_request *r, str name)
{
    size_t kept = 0;
    for (size_t i = 0; i < r->header_count; i++) {
        if (!str_eq_nocase(r->headers[i].name, name))
            r->headers[kept++] = r->headers[i];
    }
    r->header_count = kept;
}

bool http_header_validate(str name, str value, struct err *err)
{
    if (name.n == 0 || str_find(name, '\n') != STR_NONE || str_find(name, ':') != STR_NONE)
        return err_set(err, ERR_INVALID, "net/http: invalid header field name \"%.*s\"", STR(name));
    if (str_find(value, '\n') != STR_NONE || str_find(value, '\r') != STR_NONE ||
        str_find(value, '\0') != STR_NONE)
        return err_set(err, ERR_INVALID, "net/http: invalid header field value for \"%.*s\"",
                       STR(name));
    return true;
}
