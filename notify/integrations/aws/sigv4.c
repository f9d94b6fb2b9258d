// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/aws/sigv4.h"

#include <stdlib.h>

#include "base/text/codec/digest.h"

#define ALGORITHM   "AWS4-HMAC-SHA256"
#define TERMINATION "aws4_request"

// ---- the canonical request ---------------------------------------------------------------------

static bool is_unreserved(char c) // RFC 3986 §2.3
{
    return char_is_alnum(c) || str_find(S("-._~"), c) != STR_NONE;
}

static void put_path(struct buf *out, str path)
{
    if (path.n == 0)
        buf_put_c(out, '/');
    for (size_t i = 0; i < path.n; i++) {
        if (is_unreserved(path.p[i]) || path.p[i] == '/')
            buf_put_c(out, path.p[i]);
        else
            buf_printf(out, "%%%02X", (unsigned char)path.p[i]);
    }
}

// Writes the parameters sorted by name and value, each with its '='. Their encoding is kept, except
// that '+' becomes %20.
static void put_query(struct buf *out, str query, struct arena *mem)
{
    size_t count = 0, max = 1;
    for (size_t i = 0; i < query.n; i++)
        max += query.p[i] == '&';
    str *params = arena_array(mem, str, max), param;
    while (query.n) {
        str_cut(query, '&', &param, &query);
        if (param.n)
            params[count++] =
                str_find(param, '=') == STR_NONE ? arena_printf(mem, "%.*s=", STR(param)) : param;
    }
    qsort(params, count, sizeof(*params), str_cmp_items);
    for (size_t i = 0; i < count; i++) {
        if (i)
            buf_put_c(out, '&');
        for (size_t k = 0; k < params[i].n; k++)
            buf_put(out, params[i].p[k] == '+' ? S("%20") : str_slice(params[i], k, k + 1));
    }
}

// Appends a header to the canonical request, and its name to the list of signed headers.
static void put_header(struct buf *out, struct buf *names, str name, str value)
{
    buf_printf(out, "%.*s:%.*s\n", STR(name), STR(str_trim(value)));
    buf_put(names, names->n ? S(";") : S(""));
    buf_put(names, name);
}

static void put_hex_sha256(struct buf *out, str bytes)
{
    uint8_t digest[SHA256_BYTES];
    sha256(bytes, digest);
    buf_put_hex(out, str_from(digest, sizeof(digest)));
}

static str canonical_request(const struct sigv4_request *r, str date, str token, struct buf *names,
                             struct arena *mem)
{
    struct buf out = {.mem = mem};
    buf_put(&out, r->method);
    buf_put_c(&out, '\n');
    put_path(&out, r->path);
    buf_put_c(&out, '\n');
    put_query(&out, r->query, mem);
    buf_put_c(&out, '\n');
    for (size_t i = 0; i < r->header_count; i++)
        put_header(&out, names, r->headers[i].name, r->headers[i].value);
    put_header(&out, names, S("host"), r->host);
    put_header(&out, names, S("x-amz-date"), date);
    if (token.n)
        put_header(&out, names, S("x-amz-security-token"), token);
    buf_printf(&out, "\n%.*s\n", STR(buf_str(names)));
    put_hex_sha256(&out, r->body);
    return buf_str(&out);
}

// ---- the signature -----------------------------------------------------------------------------

static str format_date(time_ns now, struct arena *mem) // 20150830T123600Z
{
    struct civil c = civil_from_time(now, 0);
    return arena_printf(mem, "%04d%02d%02dT%02d%02d%02dZ", (int)c.year, c.month, c.day, c.hour,
                        c.minute, c.second);
}

static void put_signature(struct buf *out, const struct sigv4_credentials *c, str day, str region,
                          str service, str text)
{
    defer(buf_wipe) struct buf secret = {0};
    uint8_t key[SHA256_BYTES];
    buf_put(&secret, S("AWS4"));
    buf_put(&secret, c->secret_key);
    hmac_sha256(buf_str(&secret), day, key);
    const str steps[] = {region, service, S(TERMINATION), text};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        uint8_t next[SHA256_BYTES];
        hmac_sha256(str_from(key, sizeof(key)), steps[i], next);
        memcpy(key, next, sizeof(key));
    }
    buf_put_hex(out, str_from(key, sizeof(key)));
}

size_t sigv4_sign(const struct sigv4_request *r, const struct sigv4_credentials *c, str region,
                  str service, time_ns now, struct arena *mem,
                  struct http_header ret[SIGV4_HEADERS])
{
    str date = format_date(now, mem), day = str_slice(date, 0, 8);
    struct buf names = {.mem = mem};
    str scope =
        arena_printf(mem, "%.*s/%.*s/%.*s/" TERMINATION, STR(day), STR(region), STR(service));

    struct buf text = {.mem = mem};
    buf_printf(&text, ALGORITHM "\n%.*s\n%.*s\n", STR(date), STR(scope));
    put_hex_sha256(&text, canonical_request(r, date, c->session_token, &names, mem));

    struct buf authorization = {.mem = mem};
    buf_printf(&authorization, ALGORITHM " Credential=%.*s/%.*s, SignedHeaders=%.*s, Signature=",
               STR(c->access_key), STR(scope), STR(buf_str(&names)));
    put_signature(&authorization, c, day, region, service, buf_str(&text));

    size_t count = 0;
    ret[count++] = (struct http_header){S("Authorization"), buf_str(&authorization)};
    ret[count++] = (struct http_header){S("X-Amz-Date"), date};
    if (c->session_token.n)
        ret[count++] = (struct http_header){S("X-Amz-Security-Token"), c->session_token};
    return count;
}
