// SPDX-License-Identifier: Apache-2.0
#include "base/io/http_redirect.h"

#include "base/io/http_client_internal.h"

// Resolves the Location against the call's URL; NULL: malformed.
static char *resolve_location(struct http_call *call, str location)
{
    CURLU *u = curl_url();
    char *absolute = NULL;
    char *copy = NULL;
    if (u &&
        curl_url_set(u, CURLUPART_URL, call->request.url.text, CURLU_PATH_AS_IS) == CURLUE_OK &&
        curl_url_set(u, CURLUPART_URL, arena_c(&call->mem, location),
                     CURLU_URLENCODE | CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_URL, &absolute, 0) == CURLUE_OK)
        copy = arena_c(&call->mem, str_c(absolute));
    curl_free(absolute);
    curl_url_cleanup(u);
    return copy;
}

static bool is_same_or_below(str host, str domain)
{
    struct addr ip;
    if (str_eq_nocase(host, domain))
        return true;
    return host.n > domain.n && host.p[host.n - domain.n - 1] == '.' &&
           str_eq_nocase(str_skip(host, host.n - domain.n), domain) && !addr_parse_ip(domain, &ip);
}

static void drop_credentials(struct http_call *call)
{
    static const char *const NAMES[] = {
        "Authorization",       "Cookie",          "Cookie2", "Proxy-Authenticate",
        "Proxy-Authorization", "WWW-Authenticate"};
    for (size_t i = 0; i < ARRAY_LEN(NAMES); i++)
        http_request_drop_header(&call->request, str_c(NAMES[i]));
}

// The previous URL without its user info; none from https to http.
static void set_referer(struct http_call *call, const char *from, bool is_to_https)
{
    if (call->redirects.has_own_referer)
        return;
    http_request_drop_header(&call->request, S("Referer"));
    if (call->request.url.is_https && !is_to_https)
        return;
    str text = str_c(from);
    size_t start = str_find_str(text, S("://")) + 3;
    size_t end = start;
    while (end < text.n && !strchr("/?#", text.p[end]))
        end++;
    size_t at = str_find_last(str_slice(text, 0, end), '@');
    str value = at == STR_NONE || at < start
                    ? text
                    : arena_printf(&call->mem, "%.*s%.*s", STR(str_slice(text, 0, start)),
                                   STR(str_skip(text, at + 1)));
    struct http_header *more =
        arena_array(&call->mem, struct http_header, call->request.header_count + 1);
    if (call->request.header_count)
        memcpy(more, call->request.headers, call->request.header_count * sizeof(*more));
    more[call->request.header_count++] = (struct http_header){S("Referer"), value};
    call->request.headers = more;
}

bool http_redirect_follow(struct http_call *call)
{
    const struct call_response *r = &call->response;
    int status = r->status;
    bool keeps_method = status == 307 || status == 308;
    if (call->redirects.is_disabled || !(keeps_method || (status >= 301 && status <= 303)))
        return false;
    str location = http_response_header(r, S("Location"));
    if (location.n == 0)
        return false;
    if (call->redirects.count++ >= HTTP_REDIRECTS_MAX)
        return err_set(&call->err, ERR_LIMIT, "stopped after %d redirects", HTTP_REDIRECTS_MAX);
    struct http_url url = {.text = resolve_location(call, location)};
    if (!url.text)
        return err_set(&call->err, ERR_INVALID, "failed to parse Location header \"%.*s\"",
                       STR(location));
    if (!http_url_split(&url, &call->err))
        return false;
    call->redirects.is_off_host |= !is_same_or_below(url.host, call->redirects.first_host);
    if (call->redirects.is_off_host)
        drop_credentials(call);
    set_referer(call, call->request.url.text, url.is_https);
    if (str_find_str(location, S("://")) != STR_NONE)
        http_request_drop_header(&call->request,
                                 S("Host")); // the requester's was for the first server
    call->request.url = url;
    if (!keeps_method && !http_request_is(&call->request, "HEAD")) {
        call->request.method = arena_c(&call->mem, S("GET"));
        buf_done(&call->request.body);
        call->request.long_body = (struct http_long_body){0};
        http_request_drop_header(&call->request, S("Content-Type"));
        http_request_drop_header(&call->request, S("Content-Encoding"));
    }
    return true;
}
