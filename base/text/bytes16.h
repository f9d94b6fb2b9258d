// SPDX-License-Identifier: Apache-2.0
// bytes16.h: scans sixteen bytes of text at once, with the compiler's vector types (SSE2, NEON).
//
//   bytes16 b = bytes16_at(p, p + 8);
//   size_t quote = bytes16_first(b == '"');
#pragma once
#include "base/core/defs.h"

typedef int8_t bytes16 __attribute__((vector_size(16))); // signed, so non-ASCII bytes are negative
typedef uint64_t bytes16_halves __attribute__((vector_size(16)));

// Loads eight bytes from each pointer. The two may overlap, to avoid reading past the end of a
// text.
static inline bytes16 bytes16_at(const char *first, const char *second)
{
    uint64_t low, high;
    memcpy(&low, first, sizeof(low));
    memcpy(&high, second, sizeof(high));
    return (bytes16)(bytes16_halves){low, high};
}

// Returns the index of the first byte for which a comparison was true, or 16.
static inline size_t bytes16_first(bytes16 hits)
{
#ifdef __SSE2__ // branch-free
    typedef char chars16 __attribute__((vector_size(16)));
    return (size_t)__builtin_ctz((unsigned)__builtin_ia32_pmovmskb128((chars16)hits) | 1u << 16);
#else
    bytes16_halves h = (bytes16_halves)hits;
    if (h[0])
        return (size_t)__builtin_ctzll(h[0]) / 8;
    return h[1] ? 8 + (size_t)__builtin_ctzll(h[1]) / 8 : sizeof(hits);
#endif
}
