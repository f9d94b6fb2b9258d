// SPDX-License-Identifier: Apache-2.0
// json_oracle.h: json_reader.h is held against json.h, by unit tests and the fuzzer.
#pragma once
#include "base/text/json/json.h"
#include "base/text/json/json_reader.h"

// Reads a value. Is it v, as far as structure and strings go?
static inline bool json_reads_as(struct json_reader *r, const json *v, size_t depth)
{
    char first = json_peek(r);
    if (first == '"')
        return str_eq(json_read_str(r), json_str(v));
    if (first != '{' && first != '[')
        return json_read_null(r) ? json_is_null(v) : json_read_raw(r).n > 0;
    if (depth == JSON_DEPTH_MAX)
        json_reader_fail(r);
    bool is_same = true;
    str key = {0};
    (first == '{' ? json_read_object : json_read_array)(r);
    for (v = json_first(v); first == '{' ? json_read_member(r, &key) : json_read_item(r);) {
        is_same &= json_reads_as(r, v, depth + 1) && v && str_eq(key, json_key(v));
        v = v ? json_next(v) : NULL;
    }
    return is_same && !v;
}

static inline bool json_readers_agree(str text)
{
    defer(arena_done) struct arena mem = {0};
    const json *v = json_parse(text, false, &mem, NULL);
    struct json_reader r = json_reader_of(text, &mem);
    bool is_same = json_reads_as(&r, v, 0);
    // cJSON also accepts some texts that the reader rejects.
    return json_read_end(&r) ? v && is_same : !json_check(text, NULL);
}
