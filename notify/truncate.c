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

str truncate_middle(str s, size_t max, struct arena *mem)
{
    bool is_cut;
    truncate_runes(s, max, &is_cut, mem);
    if (!is_cut)
        return s;
    size_t end = s.n - max / 3;
    while (((uint8_t)str_at(s, end) & 0xC0) == 0x80)
        end++;
    str head = truncate_runes(s, max - max / 3, &is_cut, mem), tail = str_skip(s, end);
    return arena_printf(mem, "%.*s%.*s", STR(head), STR(tail));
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

// Ten parts, which is the most that AWS delivers.
#define SMS_SEPTETS_MAX 1530
#define SMS_UTF16_MAX   630

// Returns more than a message can have for a character outside the alphabet.
static size_t septets_of(uint32_t rune, str bytes)
{
    if (str_contains(S("^{}\\[~]|€"), bytes))
        return 2;
    bool is_basic = (rune >= ' ' && rune <= 'z' && rune != '`') ||
                    str_contains(S("\n\r£¥èéùìòÇØøÅåΔΦΓΛΩΠΨΣΘΞÆæßÉ¤¡ÄÖÑÜ§¿äöñüà"), bytes);
    return is_basic ? 1 : SMS_SEPTETS_MAX + 1;
}

str truncate_to_sms(str s)
{
    for (size_t end = 0, width, septets = 0, units = 0; end < s.n; end += width) {
        uint32_t rune = utf8_decode(str_skip(s, end), &width);
        septets += septets_of(rune, str_slice(s, end, end + width));
        units += rune > 0xffff ? 2 : 1;
        if (septets > SMS_SEPTETS_MAX && units > SMS_UTF16_MAX)
            return str_slice(s, 0, end);
    }
    return s;
}
