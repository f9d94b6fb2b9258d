// SPDX-License-Identifier: Apache-2.0
// regex_fast.h: matches simple patterns without an automaton. They are alternations of literals,
// each optionally with a leading or trailing ".*" or ".+", or with single dots as in host names.
// Nearly all matchers in configurations and silences have this form.
#pragma once
#include "base/text/regex/regex.h"

// One alternative: an optional ".*" or ".+", a literal, and another optional ".*" or ".+".
struct regex_branch {
    str literal; // points into regex_fast.bytes
    bool dots_before, dots_after;
    bool has_dot;                              // the literal contains a single-character wildcard
    uint8_t before_bytes_min, after_bytes_min; // 1 for ".+"
};

struct regex_fast {
    struct regex_branch *branches; // sorted if is_literals
    size_t count;                  // 0: the pattern needs libre2
    bool is_literals;
    char *bytes;
};

void regex_fast_init(struct regex_fast *f, str pattern, enum regex_anchor anchor);
void regex_fast_done(struct regex_fast *f);
bool regex_fast_matches(const struct regex_fast *f, enum regex_anchor anchor, str text);
