// SPDX-License-Identifier: Apache-2.0
#include "base/env/http_header.h"

str http_header_find(const struct http_header *headers, size_t count, str name)
{
    for (size_t i = 0; i < count; i++) {
        if (str_eq_nocase(headers[i].name, name))
            return headers[i].value;
    }
    return (str){0};
}

size_t http_header_drop(struct http_header *headers, size_t count, str name)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (!str_eq_nocase(headers[i].name, name))
            headers[kept++] = headers[i];
    }
    return kept;
}

struct http_header *http_headers_copy(const struct http_header *headers, size_t count,
                                      struct arena *mem)
{
    struct http_header *copy = arena_array(mem, struct http_header, count + 1);
    for (size_t i = 0; i < count; i++)
        copy[i] =
            (struct http_header){arena_str(mem, headers[i].name), arena_str(mem, headers[i].value)};
    return copy;
}
