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

// A page can make Accept-Language empty, but cannot remove it.
static bool has_language(const struct http_exchange *x)
{
    for (size_t i = 0; i < x->header_count; i++) {
        if (str_eq_nocase(x->headers[i].name, S("Accept-Language")))
            return true;
    }
    return false;
}

// Scripts such as PowerShell's also call themselves Mozilla, but name no language.
static bool is_browser(const struct http_exchange *x)
{
    return has_language(x) && str_starts(header(x, S("User-Agent")), S("Mozilla/"));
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

static bool is_loopback(struct addr a)
{
    a = addr_normal(a);
    return addr_is_loopback(&a);
}

// Behind a proxy or a forwarded port, Host has the port that the browser has connected to.
static bool has_port_of(const struct url *asked, const struct addr *listener)
{
    uint64_t port = 80;
    str text = url_port(asked);
    return (text.n == 0 || str_to_u64(text, &port)) && port == listener->port;
}

// Another site can own neither an address nor a name without a dot.
static bool is_foreign(str name, str external_url)
{
    struct url own = {.host = url_cut(external_url).host};
    return str_find(name, '.') != STR_NONE && !addr_parse_ip(name, &(struct addr){0}) &&
           !str_eq_nocase(name, url_hostname(&own));
}

bool browser_is_rebound(const struct http_exchange *x, struct addr listener, str external_url)
{
    if (!is_loopback(listener) || !is_loopback(x->peer))
        return false;
    // User-Agent is no evidence here, because a page may set it in requests to its own origin.
    if (!has_language(x))
        return false;
    // A browser keeps the server's login for the server's own name.
    if (x->user.n)
        return false;
    // Browsers send these headers only to localhost, and over HTTPS, where they verify the name.
    // Node.js sends the second, and a language too.
    if (header(x, S("Sec-Fetch-Site")).n || header(x, S("Sec-Fetch-Mode")).n)
        return false;
    // A browser's POST always has an Origin, so this is a sender whose library names a language.
    if (str_eq(x->method, S("POST")) && header(x, S("Origin")).n == 0)
        return false;
    struct url asked = {.host = header(x, S("Host"))};
    return has_port_of(&asked, &listener) && is_foreign(url_hostname(&asked), external_url);
}
