// SPDX-License-Identifier: Apache-2.0
// Times and URIs as the API's schema accepts them.
#include "alertmanager/api/api.h"

#include "alertmanager/api/schema.h"
#include "base/text/bytes16.h"

// RFC 3339, which almost every sender uses, has a fast path.
bool api_parse_time(str text, struct zoned_time *ret, struct err *err)
{
    struct gotime t;
    if (time_parse_rfc3339(text, ret))
        return true;
    if (!schema_time_parse(text, &t, err))
        return false;
    time_ns clamped = add_saturated(mul_saturated(t.unix_s, DUR_SECONDS(1)), t.nanos);
    *ret = (struct zoned_time){MAX(TIME_MIN, clamped), t.offset_s};
    if (gotime_is_zero(&t))
        ret->t = TIME_UNSET;
    return true;
}

static bool has_control(str s) // s must have at least eight bytes
{
    for (size_t i = 0; i < s.n; i += sizeof(bytes16)) {
        bytes16 b = bytes16_at(s.p + MIN(i, s.n - 8), s.p + MIN(i + 8, s.n - 8));
        if (bytes16_first(((b >= 0) & (b < ' ')) | (b == 0x7f)) < sizeof(b))
            return true;
    }
    return false;
}

// Returns the http(s)://host[:port] at the start of s, or an empty string.
static str plain_origin(str s)
{
    size_t i = str_starts(s, S("http://")) ? 7 : str_starts(s, S("https://")) ? 8 : 0, from = i;
    if (i == 0)
        return S("");
    while (i < s.n && (char_is_alnum(s.p[i]) || s.p[i] == '.' || s.p[i] == '-'))
        i++;
    if (i == from)
        return S("");
    if (i < s.n && s.p[i] == ':')
        for (i++; i < s.n && char_is_digit(s.p[i]);)
            i++;
    return str_slice(s, 0, i);
}

// Recognizes origin[/path without escapes][?query], which almost every sender uses and any parser
// accepts.
static bool is_plain_uri(str s, str origin)
{
    if (origin.n == 0 || !str_starts(s, origin) ||
        (s.n > origin.n && s.p[origin.n] != '/' && s.p[origin.n] != '?'))
        return false;
    str path = str_slice(s, origin.n, str_find(s, '?'));
    return str_find(path, '%') == STR_NONE && !has_control(s);
}

bool api_uri_is_valid(str text, str *last_origin)
{
    defer(arena_done) struct arena mem = {0};
    struct url url;
    if (is_plain_uri(text, *last_origin))
        return true;
    *last_origin = plain_origin(text);
    if (is_plain_uri(text, *last_origin) || str_eq(text, S("*")))
        return true;
    // Cut off a fragment. Go's parser for request URIs does not, but the result is the same, since
    // a fragment cannot make a URL invalid.
    str before, fragment;
    str_cut(text, '#', &before, &fragment);
    bool ok =
        url_parse(before, &mem, &url, NULL) && (url.scheme.n || (before.n && before.p[0] == '/'));
    return ok;
}
