// SPDX-License-Identifier: Apache-2.0
#include "tests/fuzz/script.h"

#define SEPARATOR S("\n---\n")

uint8_t script_take_byte(str *script)
{
    uint8_t byte = script->n ? (uint8_t)script->p[0] : 0;
    *script = str_skip(*script, 1);
    return byte;
}

str script_take_part(str *script)
{
    str part = str_slice(*script, 0, str_find_str(*script, SEPARATOR));
    *script = str_skip(*script, part.n + SEPARATOR.n);
    return part;
}

struct script_message script_take_message(str *script, struct arena *mem)
{
    struct script_message m = {0};
    str rest = script_take_part(script), line, name, value;
    str_cut(rest, '\n', &line, &rest);
    m.line = script_copy(line, mem);
    while (str_cut(rest, '\n', &line, &rest), line.n > 0) {
        if (m.header_count < SCRIPT_HEADERS_MAX && str_cut(line, ':', &name, &value))
            m.headers[m.header_count++] =
                (struct http_header){script_copy(name, mem), script_copy(str_trim(value), mem)};
    }
    m.body = script_copy(rest, mem);
    return m;
}

str script_copy(str text, struct arena *mem)
{
    char *copy = arena_alloc_raw(mem, text.n);
    return str_from(text.n ? memcpy(copy, text.p, text.n) : copy, text.n);
}
