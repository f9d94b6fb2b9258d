// SPDX-License-Identifier: Apache-2.0
#include "base/text/web/shown_url.h"

#include "base/text/web/url.h"

#define HEADER_NAME_SHOWN_MAX 20

bool is_secret_name(str name)
{
    static const char *const WORDS[] = {"auth", "pass", "key", "secret", "token"};
    defer(buf_done) struct buf lower = {0};
    bool is_secret = false;
    buf_put_lower(&lower, name);
    for (size_t i = 0; i < ARRAY_LEN(WORDS); i++)
        is_secret |= str_contains(buf_str(&lower), str_c(WORDS[i]));
    return is_secret;
}

// Copies a query string, replacing the values of secret parameters. Returns false if there are
// none.
static bool hide_params(str query, struct buf *out)
{
    bool has_secret = false;
    while (query.n) {
        str piece, name, value;
        bool has_more = str_cut(query, '&', &piece, &query);
        str_cut(piece, '=', &name, &value);
        defer(buf_done) struct buf decoded = {0};
        bool is_secret =
            value.n && url_query_unescape(name, &decoded) && is_secret_name(buf_str(&decoded));
        buf_put(out, is_secret ? name : piece);
        buf_put(out, is_secret ? S("=secret") : S(""));
        buf_put(out, has_more ? S("&") : S(""));
        has_secret |= is_secret;
    }
    return has_secret;
}

void buf_put_shown_url(struct buf *b, str text)
{
    defer(arena_done) struct arena mem = {0};
    defer(buf_done) struct buf query = {0};
    struct url url;
    bool is_url = url_parse(text, &mem, &url, NULL) && url.opaque.n == 0;
    if (!is_url)
        text = url_mask_malformed(text, &mem);
    bool has_secret = is_url && hide_params(url.raw_query, &query);
    if (has_secret)
        url.raw_query = buf_str(&query);
    size_t scheme = str_find_str(text, S("://")), at = str_find_last(text, '@');
    if (has_secret || (is_url && url.has_password))
        buf_put_url_redacted(b, &url);
    else if (!is_url && at != STR_NONE && scheme < at)
        buf_printf(b, "%.*s://xxxxx%.*s", STR(str_slice(text, 0, scheme)), STR(str_skip(text, at)));
    else
        buf_put(b, text);
}

str shown_target(str text, struct arena *mem)
{
    str scheme = !str_contains(text, S("://")) ? S("http://") : S("");
    struct buf shown = {.mem = mem};
    buf_put_shown_url(&shown, arena_printf(mem, "%.*s%.*s", STR(scheme), STR(text)));
    return str_skip(buf_str(&shown), scheme.n);
}

static bool is_name_byte(char c)
{
    return char_is_letter(c) || c == '-';
}

str path_without_secret(str path, bool may_be_url)
{
    bool is_secret =
        str_contains(path, S("PRIVATE KEY-----")) || (!may_be_url && str_contains(path, S("://")));
    return is_secret ? S("<secret instead of a path>") : path;
}

// In a header line without a colon, a secret value may begin anywhere after the first word. So the
// error shows only that word, and only if it looks like a header name and not like a token.
bool err_malformed_header(struct err *err, str line)
{
    size_t n = 0;
    while (n < line.n && is_name_byte(line.p[n]))
        n++;
    bool is_name =
        n <= HEADER_NAME_SHOWN_MAX && (n == line.n || line.p[n] == ' ' || line.p[n] == '=');
    str name = str_slice(line, 0, is_name ? n + 1 : 0);
    defer(buf_done) struct buf shown = {0};
    buf_printf(&shown, "%.*s%s", STR(name), name.n < line.n ? "<secret>" : "");
    return err_set(err, ERR_SYNTAX,
                   "missing ':' in header \"%.*s\"; expecting \"key: value\" format",
                   STR(buf_str(&shown)));
}
