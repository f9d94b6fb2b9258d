// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/periods.h"

struct period period_widen(struct period p, dur_ns by)
{
    return (struct period){p.from - by, p.until + by};
}

bool period_has(struct period p, mono_ns at)
{
    return p.from <= at && at < p.until;
}

bool period_overlaps(struct period a, struct period b)
{
    return a.from < b.until && b.from < a.until;
}

static void append(struct periods *set, mono_ns from, mono_ns until)
{
    if (from >= until)
        return;
    assert(set->count < PERIODS_MAX);
    set->items[set->count++] = (struct period){from, until};
}

void periods_add(struct periods *set, struct period p)
{
    if (p.from >= p.until)
        return;
    struct periods sum = {0};
    size_t i = 0;
    for (; i < set->count && set->items[i].until < p.from; i++)
        append(&sum, set->items[i].from, set->items[i].until);
    for (; i < set->count && set->items[i].from <= p.until; i++)
        p = (struct period){MIN(p.from, set->items[i].from), MAX(p.until, set->items[i].until)};
    append(&sum, p.from, p.until);
    for (; i < set->count; i++)
        append(&sum, set->items[i].from, set->items[i].until);
    *set = sum;
}

void periods_add_all(struct periods *set, const struct periods *more)
{
    for (size_t i = 0; i < more->count; i++)
        periods_add(set, more->items[i]);
}

void periods_remove(struct periods *set, struct period p)
{
    if (p.from >= p.until)
        return;
    struct periods rest = {0};
    for (size_t i = 0; i < set->count; i++) {
        append(&rest, set->items[i].from, MIN(set->items[i].until, p.from));
        append(&rest, MAX(set->items[i].from, p.until), set->items[i].until);
    }
    *set = rest;
}

void periods_remove_all(struct periods *set, const struct periods *less)
{
    for (size_t i = 0; i < less->count; i++)
        periods_remove(set, less->items[i]);
}

struct periods periods_within(const struct periods *set, struct period p)
{
    struct periods part = {0};
    for (size_t i = 0; i < set->count; i++)
        append(&part, MAX(set->items[i].from, p.from), MIN(set->items[i].until, p.until));
    return part;
}

struct periods periods_intersect(const struct periods *a, const struct periods *b)
{
    struct periods only_a = *a, both = *a;
    periods_remove_all(&only_a, b);
    periods_remove_all(&both, &only_a);
    return both;
}

const struct period *periods_find(const struct periods *set, mono_ns at)
{
    for (size_t i = 0; i < set->count; i++) {
        if (period_has(set->items[i], at))
            return &set->items[i];
    }
    return NULL;
}

bool periods_cover(const struct periods *set, struct period p)
{
    const struct period *found = periods_find(set, p.from);
    return found && p.until <= found->until;
}

bool periods_overlap(const struct periods *set, struct period p)
{
    for (size_t i = 0; i < set->count; i++) {
        if (period_overlaps(set->items[i], p))
            return true;
    }
    return false;
}
