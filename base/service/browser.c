// SPDX-License-Identifier: Apache-2.0
#include "base/service/browser.h"

#include "base/text/web/url.h"

// ---- frames ------------------------------------------------------------------------------------

bool browser_check_ancestors(const struct flag_strs *sites, struct err *err)
{
    for (size_t i = 0; i < sites->count; i++) {
        str site = sites->items[i];
        if (site.n == 0 || url_has_control_byte(site) || str_find(site, ';') != STR_NONE ||
            str_find(site, ',') != STR_NONE)
            return err_set(err, ERR_INVALID,
                           "\"%.*s\" is not a site such as https://grafana.example.org", STR(site));
    }
    return true;
}

struct http_header browser_frame_policy(const struct flag_strs *sites, struct arena *mem)
{
    struct buf value = {.mem = mem};
    buf_put(&value, S("frame-ancestors 'self'"));
    for (size_t i = 0; i < sites->count; i++)
        buf_printf(&value, " %.*s", STR(sites->items[i]));
    return (struct http_header){S("Content-Security-Policy"), buf_str(&value)};
}

// ---- requests ----------------------------------------------------------------------------------

static str header(const struct http_exchange *x, str name)
{
    return http_header_find(x->headers, x->header_count, name);
}

// Scripts such as PowerShell's also call themselves Mozilla, but name no language. A page can make
// that header empty, but cannot remove it.
static bool is_browser(const struct http_exchange *x)
{
    for (size_t i = 0; i < x->header_count; i++) {
        if (str_eq_nocase(x->headers[i].name, S("Accept-Language")))
            return str_starts(header(x, S("User-Agent")), S("Mozilla/"));
    }
    return false;
}

static bool is_own_host(const struct http_exchange *x, str host, str external_url)
{
    return host.n > 0 && (str_eq_nocase(host, header(x, S("Host"))) ||
                          str_eq_nocase(host, header(x, S("X-Forwarded-Host"))) ||
                          str_eq_nocase(host, url_cut(external_url).host));
}

bool browser_is_cross_site(const struct http_exchange *x, str external_url)
{
    str site = header(x, S("Sec-Fetch-Site")), page = header(x, S("Origin"));
    if (site.n) // "none": the user has typed the URL
        return !str_eq(site, S("same-origin")) && !str_eq(site, S("none"));
    if (header(x, S("X-Requested-With")).n)
        return false;
    if (page.n == 0)
        page = header(x, S("Referer"));
    return page.n ? !is_own_host(x, url_cut(page).host, external_url) : is_browser(x);
}
