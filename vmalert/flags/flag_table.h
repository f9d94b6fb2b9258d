// SPDX-License-Identifier: Apache-2.0
// flag_table.h: a constant table of the flags whose values are the members of one struct.
#pragma once
#include "base/flags/flags.h"

struct flag_row {
    size_t offset;    // of the value, in the struct
    struct flag flag; // without `to`
};

struct flag_table {
    const struct flag_row *rows;
    size_t count;
};

#define FLAG_ROW(values_type, name_, type_, member, default_, ...)                                 \
    {                                                                                              \
        offsetof(values_type, member),                                                             \
        {                                                                                          \
            .name = (name_), .type = (type_), .default_text = (default_), .help = __VA_ARGS__      \
        }                                                                                          \
    }
