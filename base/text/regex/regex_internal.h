// SPDX-License-Identifier: Apache-2.0
// regex_internal.h: what regex.c and regex_set.c share.
#pragma once
#include "base/text/regex/regex_fast.h"
#include "base/text/regex/regex_re2.h"

// The wrapper around the pattern of a REGEX_WHOLE program.
#define REGEX_WHOLE_OPEN  S("^(?:")
#define REGEX_WHOLE_CLOSE S(")$")

struct regex {
    enum regex_anchor anchor;
    struct regex_fast fast;
    struct re2_program *program;
};
