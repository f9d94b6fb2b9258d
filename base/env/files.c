// SPDX-License-Identifier: Apache-2.0
#include "base/env/files.h"

bool env_is_temporary(str name, str path)
{
    str rest = str_skip(name, MIN(path.n, name.n)), before, digits;
    bool has_letter = false;
    if (!str_starts(name, path) || !str_starts(rest, S(".")) ||
        !str_cut_last(rest, '.', &before, &digits) || digits.n != 16)
        return false;
    for (size_t i = 0; i < digits.n; i++) {
        if (char_hex(digits.p[i]) < 0)
            return false;
        has_letter |= !char_is_digit(digits.p[i]);
    }
    return has_letter;
}
