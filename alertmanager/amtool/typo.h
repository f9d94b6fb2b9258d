// SPDX-License-Identifier: Apache-2.0
// typo.h: the command that a mistyped word may have meant.
#pragma once
#include "base/flags/flags.h"

// The nearest of the commands that may follow the first `depth` chosen ones, as one would type it:
// "amtool silence expire". Empty: none is near.
str typo_proposal(const struct flags *f, const struct flags_chosen *chosen, size_t depth, str word,
                  struct arena *mem);
