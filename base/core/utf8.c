// SPDX-License-Identifier: Apache-2.0
#include "base/core/utf8.h"

static bool is_continuation(str s, size_t at)
{
    return at < s.n && ((uint8_t)s.p[at] & 0xc0) == 0x80;
}

uint32_t utf8_decode(str s, size_t *ret_width)
{
    if (s.n == 0) {
        *ret_width = 0;
        return 0;
    }
    uint8_t lead = (uint8_t)s.p[0];
    *ret_width = 1;
    if (lead < 0x80)
        return lead;

    size_t width = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
    static const uint32_t SMALLEST[] = {0, 0, 0x80, 0x800, 0x10000};
    if (lead < 0xc2 || lead > 0xf4)
        return RUNE_ERROR;
    uint32_t rune = lead & (0x7fu >> width);
    for (size_t i = 1; i < width; i++) {
        if (!is_continuation(s, i))
            return RUNE_ERROR;
        rune = rune << 6 | ((uint8_t)s.p[i] & 0x3f);
    }
    if (rune < SMALLEST[width] || rune > 0x10ffff || (rune >= 0xd800 && rune < 0xe000))
        return RUNE_ERROR;
    *ret_width = width;
    return rune;
}

uint32_t utf8_decode_last(str s, size_t *ret_width)
{
    for (size_t back = 2; back <= 4 && back <= s.n; back++) {
        size_t width;
        uint32_t rune = utf8_decode(str_skip(s, s.n - back), &width);
        if (width == back) {
            *ret_width = width;
            return rune;
        }
    }
    return utf8_decode(s.n ? str_skip(s, s.n - 1) : s, ret_width);
}

static bool is_ascii(str s)
{
    uint64_t bits = 0, word;
    for (size_t i = 0; s.n < sizeof(word) && i < s.n; i++)
        bits |= (uint8_t)s.p[i];
    for (size_t i = 0; s.n >= sizeof(word) && i < s.n; i += sizeof(word)) {
        // The last word may overlap the one before.
        memcpy(&word, s.p + MIN(i, s.n - sizeof(word)), sizeof(word));
        bits |= word;
    }
    return !(bits & 0x8080808080808080ULL);
}

bool utf8_is_valid(str s)
{
    if (is_ascii(s))
        return true;
    while (s.n) {
        size_t width;
        if (utf8_decode(s, &width) == RUNE_ERROR && width == 1)
            return false;
        s = str_skip(s, width);
    }
    return true;
}

size_t utf8_count(str s)
{
    size_t count = 0;
    for (size_t width; s.n; s = str_skip(s, width), count++)
        utf8_decode(s, &width);
    return count;
}

void buf_put_rune(struct buf *b, uint32_t rune)
{
    if (rune > 0x10ffff || (rune >= 0xd800 && rune < 0xe000))
        rune = RUNE_ERROR;
    if (rune < 0x80) {
        buf_put_c(b, (char)rune);
    } else if (rune < 0x800) {
        buf_put_c(b, (char)(0xc0 | rune >> 6));
        buf_put_c(b, (char)(0x80 | (rune & 0x3f)));
    } else if (rune < 0x10000) {
        buf_put_c(b, (char)(0xe0 | rune >> 12));
        buf_put_c(b, (char)(0x80 | (rune >> 6 & 0x3f)));
        buf_put_c(b, (char)(0x80 | (rune & 0x3f)));
    } else {
        buf_put_c(b, (char)(0xf0 | rune >> 18));
        buf_put_c(b, (char)(0x80 | (rune >> 12 & 0x3f)));
        buf_put_c(b, (char)(0x80 | (rune >> 6 & 0x3f)));
        buf_put_c(b, (char)(0x80 | (rune & 0x3f)));
    }
}

void buf_put_repaired(struct buf *b, str s)
{
    if (utf8_is_valid(s)) {
        buf_put(b, s);
        return;
    }
    for (size_t width; s.n; s = str_skip(s, width))
        buf_put_rune(b, utf8_decode(s, &width));
}

// ---- text files --------------------------------------------------------------------------------

static uint32_t utf16_unit(str s, size_t at, bool is_little)
{
    uint32_t first = (uint8_t)s.p[at], second = (uint8_t)s.p[at + 1];
    return is_little ? second << 8 | first : first << 8 | second;
}

static bool put_utf16(struct buf *b, str s, bool is_little) // false if s is not UTF-16
{
    if (s.n % 2)
        return false;
    for (size_t i = 0; i < s.n; i += 2) {
        uint32_t rune = utf16_unit(s, i, is_little);
        if (rune >= 0xd800 && rune < 0xdc00 && i + 2 < s.n) {
            uint32_t low = utf16_unit(s, i + 2, is_little);
            if (low < 0xdc00 || low > 0xdfff)
                return false;
            rune = 0x10000 + ((rune & 0x3ff) << 10 | (low & 0x3ff));
            i += 2;
        }
        if (rune >= 0xd800 && rune < 0xe000)
            return false;
        buf_put_rune(b, rune);
    }
    return true;
}

void buf_make_utf8(struct buf *b)
{
    str s = buf_str(b);
    if (str_starts(s, S("\xef\xbb\xbf"))) {
        buf_remove_front(b, 3);
        return;
    }
    bool is_little = str_starts(s, S("\xff\xfe"));
    bool has_mark = is_little || str_starts(s, S("\xfe\xff"));
    if (!has_mark) {
        if (s.n < 2 || !s.p[0] == !s.p[1])
            return;
        is_little = s.p[0];
    }
    struct buf text = {.mem = b->mem};
    // Reserve once, because reallocation would leave copies of a secret in freed memory.
    buf_reserve(&text, s.n / 2 * 3);
    if (!put_utf16(&text, str_skip(s, has_mark ? 2 : 0), is_little)) {
        buf_wipe(&text);
        return;
    }
    text.max = b->max;
    buf_wipe(b);
    *b = text;
}
