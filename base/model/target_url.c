// SPDX-License-Identifier: Apache-2.0
#include "base/model/target_url.h"

void target_take_apart(str *address, str *scheme, str *path)
{
    static const char *const SCHEMES[] = {"http", "https"};
    for (size_t i = 0; i < ARRAY_LEN(SCHEMES); i++) {
        str name = str_c(SCHEMES[i]), rest = str_skip(*address, name.n);
        if (!str_starts(*address, name) || !str_starts(rest, S("://")))
            continue;
        *scheme = name;
        *address = str_skip(rest, 3);
        break;
    }
    size_t slash = str_find(*address, '/');
    if (slash == STR_NONE)
        return;
    *path = str_skip(*address, slash);
    *address = str_slice(*address, 0, slash);
}

str target_with_port(str address, bool is_tls, struct arena *mem)
{
    if (str_find(address, ':') != STR_NONE)
        return address;
    return arena_printf(mem, "%.*s:%s", STR(address), is_tls ? "443" : "80");
}
