// SPDX-License-Identifier: Apache-2.0
#include "base/text/typo_distance.h"

// The longest names that are compared, not counting their common prefix and suffix.
#define DIFFERING_BYTES_MAX 64

// Returns the case-insensitive edit distance with swaps of neighbors (optimal string alignment), or
// TYPO_TOO_FAR if it exceeds `max`.
static size_t align(str a, str b, size_t max)
{
    size_t rows[3][DIFFERING_BYTES_MAX + 1] = {{0}};
    for (size_t i = 0; i <= a.n; i++) {
        size_t *row = rows[i % 3], least = row[0] = i;
        const size_t *above = rows[(i + 2) % 3], *two_above = rows[(i + 1) % 3];
        for (size_t k = 1; k <= b.n; k++) {
            row[k] = k;
            if (i == 0)
                continue;
            char x = char_to_lower(a.p[i - 1]), y = char_to_lower(b.p[k - 1]);
            row[k] = MIN(MIN(above[k], row[k - 1]) + 1, above[k - 1] + (x != y));
            if (i > 1 && k > 1 && x == char_to_lower(b.p[k - 2]) && y == char_to_lower(a.p[i - 2]))
                row[k] = MIN(row[k], two_above[k - 2] + 1);
            least = MIN(least, row[k]);
        }
        if (least > max)
            return TYPO_TOO_FAR;
    }
    return rows[a.n % 3][b.n] > max ? TYPO_TOO_FAR : rows[a.n % 3][b.n];
}

static bool is_number(str s)
{
    return s.n > 0 && str_count_digits(s, 0) == s.n;
}

size_t typo_distance(str a, str b, size_t max)
{
    if (MAX(a.n, b.n) - MIN(a.n, b.n) > max)
        return TYPO_TOO_FAR;
    while (a.n && b.n && char_to_lower(a.p[0]) == char_to_lower(b.p[0])) {
        a = str_skip(a, 1);
        b = str_skip(b, 1);
    }
    for (; a.n && b.n && char_to_lower(a.p[a.n - 1]) == char_to_lower(b.p[b.n - 1]); b.n--)
        a.n--;
    // Names that differ only in a number are not typos: 500 and 200, or node-2 and node-1.
    if (MAX(a.n, b.n) > DIFFERING_BYTES_MAX || (is_number(a) && is_number(b)))
        return TYPO_TOO_FAR;
    return align(a, b, max);
}
