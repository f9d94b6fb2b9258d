// SPDX-License-Identifier: Apache-2.0
#include "vmalert/web/web_auth.h"

#include "base/text/encode.h"
#include "vmalert/web/web_api.h"

#define CREDENTIALS_BYTES_MAX 4096 // the longest Authorization header accepted

// ---- Basic authentication ----------------------------------------------------------------------

// Decodes a header such as "Basic bmFtZTpwYXNzd29yZA==". The name and password point into `out`,
// which the caller must wipe. Returns false if the header is missing or malformed.
static bool read_credentials(const struct http_exchange *x, struct buf *out, str *ret_name,
                             str *ret_password)
{
    str value = http_header_find(x->headers, x->header_count, S("Authorization"));
    str scheme, rest;
    if (value.n > CREDENTIALS_BYTES_MAX || !str_cut(value, ' ', &scheme, &rest) ||
        !str_eq_nocase(scheme, S("Basic")))
        return false;
    buf_reserve(out, rest.n);
    return base64_decode(rest, out) && str_cut(buf_str(out), ':', ret_name, ret_password);
}

static bool admit_basic(struct vmalert *v, struct http_exchange *x)
{
    str name = S(""), password = S(""), wanted = v->opt->server.auth_username;
    if (wanted.n == 0)
        return true;
    defer(buf_wipe) struct buf secret = {0};
    if (read_credentials(x, &secret, &name, &password)) {
        bool is_name = secret_matches(wanted, name);
        bool is_password = password_matches(&v->web.passwords[WEB_BASIC], password);
        if (is_name && is_password)
            return true;
        v->web.stats.wrong_basic_auth++;
    }
    web_respond_unauthorized(v, x);
    return false;
}

// ---- keys --------------------------------------------------------------------------------------

static bool admit_key(struct vmalert *v, struct http_exchange *x, struct password *key)
{
    struct url_params params;
    web_read_params(x, &params);
    str given = url_param_first(&params, S("authKey"), NULL);
    if (given.n && password_matches(key, given))
        return true;
    v->web.stats.wrong_auth_key++;
    str message =
        given.n ? arena_printf(x->mem, "The provided authKey doesn't match -%s", key->flag)
                : arena_printf(x->mem, "Expected to receive non-empty authKey when -%s is set",
                               key->flag);
    web_respond_error(v, x, 401, message);
    return false;
}

// ---- admission ---------------------------------------------------------------------------------

static str login_mistake(struct vmalert *v)
{
    if (v->web.login_mistake.n == 0 && password_is_empty(&v->web.passwords[WEB_BASIC]))
        return S("the file or URL of -httpAuth.password is empty");
    return v->web.login_mistake;
}

bool web_admit(struct vmalert *v, struct http_exchange *x, enum web_access access)
{
    if (access == WEB_FREE)
        return true;
    str mistake = login_mistake(v);
    if (mistake.n) {
        web_respond_error(
            v, x, 403, arena_printf(x->mem, "vmalert serves only its probes: %.*s", STR(mistake)));
        return false;
    }
    if (access == WEB_BASIC)
        return admit_basic(v, x);
    struct password *key = &v->web.passwords[access];
    return password_is_required(key) ? admit_key(v, x, key) : admit_basic(v, x);
}
