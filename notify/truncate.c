// SPDX-License-Identifier: Apache-2.0
#include "notify/truncate.h"

#include "base/text/unicode.h"

#define MARK S("…")

// Appends up to `count` code points within `bytes_max`. Invalid bytes become U+FFFD.
static void put_runes(struct buf *out, str s, size_t count, size_t bytes_max)
{
    size_t width;
    for (size_t i = 0; i < count && s.n; i++, s = str_skip(s, width)) {
        size_t end = out->n;
        buf_put_rune(out, utf8_decode(s, &width));
        if (out->n > bytes_max) {
            out->n = end;
            return;
        }
    }
}

str truncate_runes(str s, size_t max, bool *ret_is_cut, struct arena *mem)
{
    *ret_is_cut = s.n > max && utf8_count(s) > max;
    if (!*ret_is_cut)
        return s;
    struct buf out = {.mem = mem};
    put_runes(&out, s, max > 3 ? max - 1 : max, SIZE_MAX);
    if (max > 3)
        buf_put(&out, MARK);
    return out.n ? buf_str(&out) : S("");
}

str truncate_bytes(str s, size_t max, bool *ret_is_cut, struct arena *mem)
{
    *ret_is_cut = s.n > max;
    if (!*ret_is_cut)
        return s;
    if (max < MARK.n)
        return str_slice(S(".."), 0, max);
    struct buf out = {.mem = mem};
    put_runes(&out, s, max - MARK.n, max - MARK.n);
    buf_put(&out, MARK);
    return buf_str(&out);
}

static bool is_control(uint32_t rune) // U+2028 and U+2029 are line ends, too
{
    return rune < ' ' || (rune >= 0x7F && rune < 0xA0) || rune == 0x2028 || rune == 0x2029;
}

str truncate_to_line(str s, struct arena *mem)
{
    struct buf out = {.mem = mem};
    size_t width, found = 0;
    for (str rest = s; rest.n; rest = str_skip(rest, width)) {
        uint32_t rune = utf8_decode(rest, &width);
        found += is_control(rune);
        buf_put_rune(&out, is_control(rune) ? ' ' : rune);
    }
    return found ? str_trim_unicode(buf_str(&out)) : s;
}
