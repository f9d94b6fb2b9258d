// SPDX-License-Identifier: Apache-2.0
#include "base/text/json/json_reader.h"

#include "base/core/utf8.h"
#include "base/text/bytes16.h"
#include "base/text/json/json_scan.h"

struct json_reader json_reader_of(str text, struct arena *mem)
{
    const char *p = text.p ? text.p : "";
    return (struct json_reader){.p = p, .end = p + text.n, .mem = mem};
}

void json_reader_fail(struct json_reader *r)
{
    r->has_failed = true;
    r->p = r->end;
}

static str rest_of(const struct json_reader *r)
{
    return str_from(r->p, (size_t)(r->end - r->p));
}

static inline char peek(struct json_reader *r)
{
    for (; r->p < r->end; r->p++) {
        char c = *r->p;
        if (c > ' ' || (c != ' ' && c != '\n' && c != '\t' && c != '\r'))
            return c;
    }
    return '\0';
}

char json_peek(struct json_reader *r)
{
    return peek(r);
}

bool json_read_end(struct json_reader *r)
{
    peek(r);
    return r->p == r->end && !r->has_failed;
}

static inline void expect(struct json_reader *r, char c)
{
    if ((r->p < r->end && *r->p == c) || peek(r) == c)
        r->p++;
    else
        json_reader_fail(r);
}

// ---- objects and arrays -------------------------------------------------------------------------

static inline bool has_more(struct json_reader *r, char close)
{
    bool is_at_first = r->is_at_first;
    r->is_at_first = false;
    if (peek(r) == close) {
        r->p++;
        return false;
    }
    if (!is_at_first)
        expect(r, ',');
    return !r->has_failed;
}

void json_read_object(struct json_reader *r)
{
    expect(r, '{');
    r->is_at_first = true;
}

bool json_read_member(struct json_reader *r, str *ret_key)
{
    if (!has_more(r, '}'))
        return false;
    *ret_key = json_read_str(r);
    expect(r, ':');
    return !r->has_failed;
}

void json_read_array(struct json_reader *r)
{
    expect(r, '[');
    r->is_at_first = true;
}

bool json_read_item(struct json_reader *r)
{
    return has_more(r, ']');
}

// ---- strings ------------------------------------------------------------------------------------

// Reads up to the next quote, backslash, control character or non-ASCII byte.
static inline str read_plain(struct json_reader *r)
{
    const char *from = r->p, *p = from;
    for (bytes16 b; (size_t)(r->end - p) >= sizeof(b); p += sizeof(b)) {
        memcpy(&b, p, sizeof(b));
        size_t n = bytes16_first((b < ' ') | (b == '"') | (b == '\\'));
        if (n < sizeof(b)) {
            r->p = p + n;
            return str_from(from, (size_t)(r->p - from));
        }
    }
    while (p < r->end && (int8_t)*p >= ' ' && *p != '"' && *p != '\\')
        p++;
    r->p = p;
    return str_from(from, (size_t)(p - from));
}

static int32_t utf16_unit(str s) // the value of a leading \uXXXX, or -1
{
    int32_t unit = s.n >= 6 && str_starts(s, S("\\u")) ? 0 : -1;
    for (size_t i = 2; i < 6 && unit >= 0; i++)
        unit = char_hex(s.p[i]) < 0 ? -1 : unit * 16 + char_hex(s.p[i]);
    return unit;
}

// Decodes the escape at the start of s. *ret_width is 0 if it is invalid.
static uint32_t decode_escape(str s, size_t *ret_width)
{
    int32_t unit = utf16_unit(s), low = utf16_unit(str_skip(s, 6));
    if (unit >= 0xd800 && unit < 0xdc00 && low >= 0xdc00 && low < 0xe000) {
        *ret_width = 12;
        return (uint32_t)(0x10000 + ((unit & 0x3ff) << 10 | (low & 0x3ff)));
    }
    if (unit >= 0) {
        *ret_width = 6;
        return (uint32_t)unit;
    }
    size_t at = s.n > 1 ? str_find(S("\"\\/bfnrt"), s.p[1]) : STR_NONE;
    *ret_width = at == STR_NONE ? 0 : 2;
    return at == STR_NONE ? 0 : (uint8_t) "\"\\/\b\f\n\r\t"[at];
}

// The slow path: decodes the rest of a string that has escapes or non-ASCII bytes.
static __attribute__((noinline)) str read_unusual(struct json_reader *r, str beginning)
{
    struct buf out = {.mem = r->mem};
    buf_put(&out, beginning);
    while (r->p < r->end && (uint8_t)*r->p >= ' ') {
        if (*r->p == '"') {
            r->p++;
            return buf_str(&out);
        }
        size_t width;
        buf_put_rune(&out, (*r->p == '\\' ? decode_escape : utf8_decode)(rest_of(r), &width));
        if (width == 0)
            break;
        r->p += width;
        buf_put(&out, read_plain(r));
    }
    json_reader_fail(r);
    return S("");
}

str json_read_str(struct json_reader *r)
{
    expect(r, '"');
    str plain = read_plain(r);
    if (r->p == r->end || *r->p != '"')
        return read_unusual(r, plain);
    r->p++;
    return plain;
}

// ---- other values -------------------------------------------------------------------------------

bool json_read_null(struct json_reader *r)
{
    if (peek(r) != 'n' || !str_starts(rest_of(r), S("null")))
        return false;
    r->p += S("null").n;
    return true;
}

str json_read_raw(struct json_reader *r)
{
    struct json_scan scan;
    if (!json_scan(rest_of(r), true, &scan, NULL)) {
        json_reader_fail(r);
        return S("");
    }
    r->p = scan.value.p + scan.value.n;
    return scan.value;
}
