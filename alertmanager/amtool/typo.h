// SPDX-License-Identifier: Apache-2.0
// typo.h: suggests a command for a mistyped word.
#pragma once
#include "base/flags/flags.h"

// Returns the command closest to `word` among those that may follow the first `depth` chosen ones,
// as a full command line: "amtool silence expire". Returns "" if none is close.
str typo_proposal(const struct flags *f, const struct flags_chosen *chosen, size_t depth, str word,
                  struct arena *mem);
