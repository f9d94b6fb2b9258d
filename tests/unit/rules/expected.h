// SPDX-License-Identifier: Apache-2.0
// expected.h: helpers for the tables in the directories `expected`. They have the format of
// recorded.h, but no reference implementation: edit their results along with the code.
#pragma once
#include "tests/support/recorded.h"
#include "tests/support/script.h"

#define RULES_EXPECTED "tests/unit/rules/expected/"

// Cuts *text at `separator`, and returns what follows it, or an empty text.
static inline str expected_split(str *text, str separator)
{
    str rest;
    return script_cut(*text, separator, text, &rest) ? rest : S("");
}

// Turns each ⏎ into a newline.
static inline str expected_lines(str input, struct arena *mem)
{
    struct buf text = {.mem = mem};
    for (str line; input.n;) {
        script_cut(input, S("⏎"), &line, &input);
        buf_printf(&text, "%.*s\n", STR(line));
    }
    return buf_str(&text);
}

// Appends the lines of `text` as result lines, without trailing spaces and empty lines.
static inline void expected_put(struct buf *out, str text)
{
    for (str line; text.n;) {
        str_cut(text, '\n', &line, &text);
        if (line.n)
            buf_printf(out, "  %.*s\n", STR(str_trim_right(line, ' ')));
    }
}

// Appends " name=value" unless the value is empty.
static inline void expected_put_field(struct buf *out, const char *name, str value)
{
    if (value.n)
        buf_printf(out, " %s=%.*s", name, STR(value));
}
