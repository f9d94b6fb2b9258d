// SPDX-License-Identifier: Apache-2.0
// lint_load_error.h: the loader's text about an invalid file, as entries of a report. The text
// names the file and the line in its sentences; a report has them in front.
#pragma once
#include "base/core/arena.h"

struct load_error {
    uint32_t line; // 0: none is named
    str message;   // one line, in mem
};

// Removes the first problem from *text, which is an invalid_file.error and not empty.
struct load_error load_error_take(str *text, str file, struct arena *mem);
