// SPDX-License-Identifier: Apache-2.0
// ignored_flags.h: flags that are accepted only so that upstream's command lines work. They tune
// features that do not exist here, or belong to upstream's paid edition.
#pragma once
#include "base/core/log.h"
#include "base/flags/flags.h"

struct ignored_flags {
    bool switches[8];
    int64_t numbers[8];
    dur_ns durations[8];
    str texts[4];
};

size_t ignored_flags_count(void); // the number of flags that ignored_flags_put writes
void ignored_flags_put(struct flag *to, struct ignored_flags *f);

// Logs a warning for each license flag that was set.
void ignored_flags_warn(const struct flags *flags, const struct log *log);
