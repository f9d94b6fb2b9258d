// SPDX-License-Identifier: Apache-2.0
#include "base/env/env.h"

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

str env_uuid(struct env *env, char text[UUID_BYTES])
{
    uint64_t high = env_random(env), low = env_random(env);
    return uuid_from_bits(high, low, text);
}

str uuid_from_bits(uint64_t high, uint64_t low, char text[UUID_BYTES])
{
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
