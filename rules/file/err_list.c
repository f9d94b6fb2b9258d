// SPDX-License-Identifier: Apache-2.0
#include "rules/file/err_list.h"

#include "base/text/unicode.h"

#define LINES_BYTES_MAX (ERR_TEXT_BYTES - 300) // leaves room for the callers' prefixes

void err_list_add(struct err_list *l, str problem)
{
    l->lines.max = ERR_TEXT_BYTES; // more does not fit into an error
    if (l->count++ && (l->omitted_count || l->lines.n + problem.n > LINES_BYTES_MAX)) {
        l->omitted_count++;
        return;
    }
    if (l->count > 1)
        buf_put_c(&l->lines, '\n');
    buf_put(&l->lines, problem);
}

bool err_list_end(struct err_list *l, enum err_code code, struct err *err)
{
    bool is_empty = l->count == 0;
    if (l->omitted_count)
        buf_printf(&l->lines, "\nand %zu more", l->omitted_count);
    if (!is_empty)
        err_set(err, code, "errors(%zu): \n%.*s", l->count, STR(buf_str(&l->lines)));
    buf_done(&l->lines);
    *l = (struct err_list){0};
    return is_empty;
}

static size_t character_start(str text, size_t at)
{
    while (at > 0 && (text.p[at] & 0xc0) == 0x80)
        at--;
    return at;
}

static void put_ends(struct buf *b, str text, size_t bytes)
{
    if (text.n <= bytes) {
        buf_put(b, text);
        return;
    }
    size_t tail_bytes = bytes / 3;
    buf_put(b, str_slice(text, 0, character_start(text, bytes - tail_bytes)));
    buf_put(b, S("..."));
    buf_put(b, str_skip(text, character_start(text, text.n - tail_bytes)));
}

void buf_put_excerpt(struct buf *b, str text)
{
    put_ends(b, text, ERR_EXCERPT_BYTES);
}

void buf_put_quoted_excerpt(struct buf *b, str text)
{
    defer(buf_done) struct buf ends = {0}, quoted = {0};
    put_ends(&ends, text, (size_t)2 * ERR_EXCERPT_BYTES);
    buf_put_quoted(&quoted, buf_str(&ends));
    buf_put_excerpt(b, buf_str(&quoted));
}
