// SPDX-License-Identifier: Apache-2.0
#include "base/text/web/url_escape.h"

// RFC 3986 §2.2 and §2.3, following Go where the RFC allows a choice.
static bool must_escape(char c, enum url_part part)
{
    static const char *const ALLOWED[] = {
        [URL_PART_HOST] = "!$&'()*+,;=:[]<>\"",
        [URL_PART_ZONE] = "!$&'()*+,;=:[]<>\"",
        [URL_PART_PATH] = "$&+,/:;=@",
        [URL_PART_PATH_SEGMENT] = "$&+:=@",
        [URL_PART_USER] = "$&+,;=",
        [URL_PART_QUERY] = "",
        [URL_PART_FRAGMENT] = "$&+,/:;=?@!()*",
    };
    return !char_is_alnum(c) && !char_is_one_of(c, "-_.~") && !char_is_one_of(c, ALLOWED[part]);
}

void buf_put_url_escaped(struct buf *b, str s, enum url_part part)
{
    static const char HEX[] = "0123456789ABCDEF";
    size_t plain_from = 0;
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        if (char_is_alnum(c) || !must_escape(c, part))
            continue;
        const char escape[] = {'%', HEX[(uint8_t)c >> 4], HEX[(uint8_t)c & 15]};
        buf_put(b, str_slice(s, plain_from, i));
        buf_put(b, c == ' ' && part == URL_PART_QUERY ? S("+") : str_from(escape, sizeof(escape)));
        plain_from = i + 1;
    }
    buf_put(b, str_skip(s, plain_from));
}

// A host may escape only non-ASCII bytes and '%'. A zone may escape only '%', a space, and bytes
// that are valid in a host.
static bool escape_is_allowed(str escape, uint32_t byte, enum url_part part)
{
    if (part == URL_PART_HOST)
        return byte >= 0x80 || str_eq(escape, S("%25"));
    if (part == URL_PART_ZONE)
        return str_eq(escape, S("%25")) || byte == ' ' ||
               !must_escape((char)(uint8_t)byte, URL_PART_HOST);
    return true;
}

bool url_unescape(str s, enum url_part part, struct buf *out, struct err *err)
{
    bool is_host = part == URL_PART_HOST || part == URL_PART_ZONE;
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        if (c == '%') {
            str escape = str_slice(s, i, i + 3);
            uint32_t byte;
            if (!str_read_digits(str_skip(escape, 1), 2, 16, &byte) ||
                !escape_is_allowed(escape, byte, part))
                return err_set(err, ERR_SYNTAX, "invalid URL escape \"%.*s\"", STR(escape));
            buf_put_c(out, (char)(uint8_t)byte);
            i += 2;
        } else if (c == '+' && part == URL_PART_QUERY) {
            buf_put_c(out, ' ');
        } else if (is_host && (uint8_t)c < 0x80 && must_escape(c, part)) {
            return err_set(err, ERR_SYNTAX, "invalid character \"%s%c\" in host name",
                           c == '\\' ? "\\" : "", c);
        } else {
            buf_put_c(out, c);
        }
    }
    return true;
}

bool url_is_encoded(str s, enum url_part part)
{
    for (size_t i = 0; i < s.n; i++) {
        if (!char_is_one_of(s.p[i], "!$&'()*+,;=:@[]%") && must_escape(s.p[i], part))
            return false;
    }
    return true;
}
