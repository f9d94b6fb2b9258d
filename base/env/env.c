// SPDX-License-Identifier: Apache-2.0
// What both implementations of the seam share: address texts and small helpers.
#include "base/env/env.h"

#include <arpa/inet.h>

#include "base/core/hash.h"

bool addr_eq(const struct addr *a, const struct addr *b)
{
    return a->ip_bytes == b->ip_bytes && a->port == b->port &&
           memcmp(a->ip, b->ip, a->ip_bytes) == 0;
}

uint64_t addr_hash(uint64_t seed, const struct addr *a)
{
    uint8_t bytes[sizeof(a->ip) + sizeof(a->port)];
    memcpy(bytes, a->ip, a->ip_bytes);
    memcpy(bytes + a->ip_bytes, &a->port, sizeof(a->port));
    return hash_seeded(seed, str_from(bytes, a->ip_bytes + sizeof(a->port)));
}

bool addr_parse_ip(str text, struct addr *ret)
{
    char c[INET6_ADDRSTRLEN];
    struct addr a = {0};
    if (text.n >= sizeof(c))
        return false;
    memcpy(c, text.p, text.n);
    c[text.n] = '\0';
    if (inet_pton(AF_INET, c, a.ip) == 1)
        a.ip_bytes = 4;
    else if (inet_pton(AF_INET6, c, a.ip) == 1)
        a.ip_bytes = 16;
    else
        return false;
    *ret = a;
    return true;
}

bool addr_parse(str text, struct addr *ret)
{
    str host, port_text;
    uint64_t port;
    struct addr a;
    if (!str_cut_last(text, ':', &host, &port_text) || !str_to_u64(port_text, &port) ||
        port > UINT16_MAX)
        return false;
    bool is_bracketed = str_starts(host, S("[")) && str_ends(host, S("]"));
    if (is_bracketed)
        host = str_slice(host, 1, host.n - 1);
    if (!addr_parse_ip(host, &a) || (a.ip_bytes == 16 && !is_bracketed))
        return false;
    a.port = (uint16_t)port;
    *ret = a;
    return true;
}

void buf_put_ip(struct buf *b, const struct addr *a)
{
    char text[INET6_ADDRSTRLEN] = "";
    if (a->ip_bytes)
        inet_ntop(a->ip_bytes == 4 ? AF_INET : AF_INET6, a->ip, text, sizeof(text));
    buf_put(b, str_c(text));
}

void buf_put_addr(struct buf *b, const struct addr *a)
{
    bool is_ipv6 = a->ip_bytes == 16;
    if (is_ipv6)
        buf_put_c(b, '[');
    buf_put_ip(b, a);
    if (is_ipv6)
        buf_put_c(b, ']');
    buf_put_c(b, ':');
    buf_put_u64(b, a->port);
}

bool addr_is_unspecified(const struct addr *a)
{
    static const uint8_t ZERO[16];
    return memcmp(a->ip, ZERO, a->ip_bytes) == 0;
}

struct addr addr_normal(struct addr a)
{
    static const uint8_t MAPPED[12] = {[10] = 0xff, [11] = 0xff}; // RFC 4291 §2.5.5.2
    if (a.ip_bytes != 16 || memcmp(a.ip, MAPPED, sizeof(MAPPED)) != 0)
        return a;
    struct addr v4 = {.ip_bytes = 4, .port = a.port};
    memcpy(v4.ip, a.ip + sizeof(MAPPED), 4);
    return v4;
}

bool addr_is_loopback(const struct addr *a)
{
    static const uint8_t LOOPBACK6[16] = {[15] = 1};
    return (a->ip_bytes == 4 && a->ip[0] == 127) ||
           (a->ip_bytes == 16 && memcmp(a->ip, LOOPBACK6, sizeof(LOOPBACK6)) == 0);
}

uint64_t env_random_below(struct env *e, uint64_t n)
{
    assert(n > 0);
    uint64_t threshold = (0 - n) % n;
    for (;;) {
        uint64_t x = env_random(e);
        if (x >= threshold)
            return x % n;
    }
}

str http_request_body(const struct http_request *r, void *owner, struct arena *mem)
{
    defer(buf_done) struct buf pieces = {0};
    for (size_t i = 0; i < r->long_body.piece_count; i++)
        r->long_body.put_piece(owner, i, &pieces);
    assert(pieces.n == r->long_body.bytes);
    return arena_str(mem, pieces.n ? buf_str(&pieces) : r->body);
}

bool http_was_cut_off(const struct err *why)
{
    static const char *const TEXTS[] = {"EOF", "broken pipe", "reset by peer",
                                        "connection timed out"};
    for (size_t i = 0; i < ARRAY_LEN(TEXTS); i++) {
        if (str_find_str(err_str(why), str_c(TEXTS[i])) != STR_NONE)
            return true;
    }
    return false;
}

str http_header_find(const struct http_header *headers, size_t count, str name)
{
    for (size_t i = 0; i < count; i++) {
        if (str_eq_nocase(headers[i].name, name))
            return headers[i].value;
    }
    return (str){0};
}

bool env_is_temporary(str name, str path)
{
    str rest = str_skip(name, MIN(path.n, name.n)), before, digits;
    bool has_letter = false;
    if (!str_starts(name, path) || !str_starts(rest, S(".")) ||
        !str_cut_last(rest, '.', &before, &digits) || digits.n != 16)
        return false;
    for (size_t i = 0; i < digits.n; i++) {
        if (char_hex(digits.p[i]) < 0)
            return false;
        has_letter |= !char_is_digit(digits.p[i]);
    }
    return has_letter;
}

str env_uuid(struct env *env, char text[UUID_BYTES])
{
    uint64_t high = env_random(env), low = env_random(env);
    high = (high & ~0xf000ULL) | 0x4000;
    low = (low & ~(3ULL << 62)) | 1ULL << 63;
    char digits[32];
    struct buf b = {.p = digits, .cap = sizeof(digits), .max = sizeof(digits)};
    buf_put_hex64(&b, high);
    buf_put_hex64(&b, low);
    size_t n = 0;
    for (size_t i = 0; i < sizeof(digits); i++) {
        if (i == 8 || i == 12 || i == 16 || i == 20)
            text[n++] = '-';
        text[n++] = digits[i];
    }
    return str_from(text, n);
}
