// SPDX-License-Identifier: Apache-2.0
#include "base/io/http_url.h"

bool http_url_split(struct http_url *url, struct err *err)
{
    str text = str_c(url->text);
    size_t colon = str_find_str(text, S("://"));
    if (colon == STR_NONE)
        return err_set(err, ERR_INVALID, "unsupported protocol scheme \"\"");
    str scheme = str_slice(text, 0, colon);
    bool is_https = str_eq_nocase(scheme, S("https"));
    if (!is_https && !str_eq_nocase(scheme, S("http")))
        return err_set(err, ERR_INVALID, "unsupported protocol scheme \"%.*s\"", STR(scheme));
    str authority = str_skip(text, colon + 3);
    for (size_t i = 0; i < authority.n; i++) {
        if (strchr("/?#", authority.p[i]))
            authority.n = i;
    }
    size_t at = str_find_last(authority, '@');
    if (at != STR_NONE)
        authority = str_skip(authority, at + 1);
    str host = authority;
    str port = S("");
    size_t bracket = str_find_last(authority, ']');
    size_t last_colon = str_find_last(authority, ':');
    if (last_colon != STR_NONE && (bracket == STR_NONE || last_colon > bracket)) {
        host = str_slice(authority, 0, last_colon);
        port = str_skip(authority, last_colon + 1);
    }
    if (str_starts(host, S("[")) && str_ends(host, S("]")))
        host = str_slice(host, 1, host.n - 1);
    if (host.n == 0)
        return err_set(err, ERR_INVALID, "http: no Host in request URL");
    uint64_t number = is_https ? 443 : 80;
    if (port.n && (!str_to_u64(port, &number) || number > UINT16_MAX))
        return err_set(err, ERR_INVALID, "dial tcp: address %.*s: invalid port", STR(port));
    url->host = host;
    url->port = (uint16_t)number;
    url->is_https = is_https;
    return true;
}
