// SPDX-License-Identifier: Apache-2.0
// Finds the existing name that the author of a rule most likely meant.
#include "base/text/typo_distance.h"
#include "rules/lint/lint_live_internal.h"

// Suffixes that metrics gain or lose when they are renamed, and that authors forget.
#define SUFFIXES                                                                                   \
    "_total _count _sum _bucket _seconds _bytes _info _ratio _seconds_total _bytes_total"

static bool differs_by_suffix(str shorter, str longer)
{
    return str_take_prefix(&longer, shorter) && str_is_one_of(longer, SUFFIXES);
}

void nearest_consider(struct nearest *n, str candidate)
{
    str wanted = n->wanted;
    size_t max = wanted.n < 3 ? 0 : wanted.n < 8 ? 1 : wanted.n < 24 ? 2 : 3;
    size_t distance = differs_by_suffix(wanted, candidate) || differs_by_suffix(candidate, wanted)
                          ? 2
                          : typo_distance(wanted, candidate, max);
    if (distance == TYPO_TOO_FAR || str_eq(wanted, candidate) ||
        (n->name.n && distance >= n->distance))
        return;
    n->name = candidate;
    n->distance = distance;
}
