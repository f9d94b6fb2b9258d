// SPDX-License-Identifier: Apache-2.0
// allowance.h: how much of the memory budget gossip uses.
//
// A large message gets a part of the memory that is free when it begins, so those that are under
// way together cannot use up the rest. Small ones always pass: membership does not depend on
// memory. Thread: any.
#pragma once
#include "base/core/budget.h"

// That part of what BUDGET_WORK has left, within the bounds. The upper one prevails.
static inline size_t allowance(struct budget *b, unsigned divisor, size_t bytes_min,
                               size_t bytes_max)
{
    uint64_t part = budget_available(b, BUDGET_WORK) / divisor;
    return (size_t)MIN(MAX(part, bytes_min), bytes_max);
}

// May a buffer that holds `held` bytes grow by `more`? Up to `granted` it does not ask.
static inline bool allowance_admits(struct budget *b, size_t held, size_t more, size_t granted)
{
    return held + more <= granted || budget_take(b, BUDGET_WORK, more);
}
