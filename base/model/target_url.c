// SPDX-License-Identifier: Apache-2.0
#include "base/model/target_url.h"

void target_take_apart(str *address, str *scheme, str *path)
{
    if (str_take_prefix(address, S("http://")))
        *scheme = S("http");
    else if (str_take_prefix(address, S("https://")))
        *scheme = S("https");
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
