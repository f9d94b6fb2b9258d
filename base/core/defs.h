// SPDX-License-Identifier: Apache-2.0
// defs.h: definitions that every file uses: attributes, scope-bound cleanup, checked arithmetic.
#pragma once
#include <assert.h>
#include <stdckdint.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define PRINTF(fmt, args) __attribute__((format(printf, fmt, args)))
#define UNUSED            __attribute__((unused))

// The release build zeroes local variables. This exempts a large buffer on a hot path.
#define UNZEROED __attribute__((uninitialized))

#define ARRAY_LEN(a)               (sizeof(a) / sizeof((a)[0]))
#define container_of(ptr, type, m) ((type *)(void *)((char *)(ptr) - offsetof(type, m)))
#undef MIN // many system headers include <sys/param.h>, which also defines MIN and MAX
#undef MAX
#define MIN(a, b)        ((a) < (b) ? (a) : (b))
#define MAX(a, b)        ((a) > (b) ? (a) : (b))
#define CLAMP(x, lo, hi) ((x) < (lo) ? (lo) : (x) > (hi) ? (hi) : (x))

// Runs fn(&variable) when the variable leaves its scope, in reverse order of declaration.
//   defer(buf_done) struct buf text = {0};
//   defer(nflog_free_p) struct nflog *log = nflog_new(…);   // see DEFER_PTR
#define defer(fn) __attribute__((cleanup(fn)))

// Defines fn_p(type **), which calls fn(type *): the form that defer() needs for pointers.
#define DEFER_PTR(type, fn)                                                                        \
    static inline UNUSED void fn##_p(type **p)                                                     \
    {                                                                                              \
        fn(*p);                                                                                    \
    }

// Moves a pointer, a struct or a flag out of its place: yields its value, and leaves zero behind.
#define take(pp)                                                                                   \
    ({                                                                                             \
        typeof(*(pp)) taken_ = *(pp);                                                              \
        *(pp) = (typeof(*(pp))){0};                                                                \
        taken_;                                                                                    \
    })

// Checked arithmetic: true when the exact result fits *ret.
[[nodiscard]] static inline bool add_fits(size_t a, size_t b, size_t *ret)
{
    return !ckd_add(ret, a, b);
}

[[nodiscard]] static inline bool mul_fits(size_t a, size_t b, size_t *ret)
{
    return !ckd_mul(ret, a, b);
}

// a + b and a - b that stop at the ends of int64_t instead of wrapping.
static inline int64_t add_saturated(int64_t a, int64_t b)
{
    int64_t sum;
    if (!ckd_add(&sum, a, b))
        return sum;
    return b > 0 ? INT64_MAX : INT64_MIN;
}

static inline int64_t sub_saturated(int64_t a, int64_t b)
{
    int64_t diff;
    if (!ckd_sub(&diff, a, b))
        return diff;
    return b < 0 ? INT64_MAX : INT64_MIN;
}

static inline int64_t mul_saturated(int64_t a, int64_t b)
{
    int64_t product;
    if (!ckd_mul(&product, a, b))
        return product;
    return (a < 0) == (b < 0) ? INT64_MAX : INT64_MIN;
}

#include "base/core/banned.h"
