// SPDX-License-Identifier: Apache-2.0
#include "rules/query/expr_remark.h"

#include "base/text/unicode.h"

#define NEAR_BYTES 24

static bool starts_character(char c)
{
    return (c & 0xc0) != 0x80;
}

void buf_put_expr_remark(struct buf *b, str expr, const struct expr_remark *remark)
{
    if (remark->begin == 0 && remark->end == expr.n) {
        buf_put(b, remark->text);
        return;
    }
    size_t line = 1, column = 1;
    for (size_t i = 0; i < remark->begin; i++) {
        line += expr.p[i] == '\n';
        column = expr.p[i] == '\n' ? 1 : column + starts_character(expr.p[i]);
    }
    str near, later;
    str_cut(str_skip(expr, remark->begin), '\n', &near, &later);
    size_t bytes = MIN(near.n, NEAR_BYTES);
    while (bytes > 0 && bytes < near.n && !starts_character(near.p[bytes]))
        bytes--;
    buf_printf(b, "at %zu:%zu", line, column);
    if (bytes > 0) {
        buf_put(b, S(" near "));
        buf_put_quoted(b, str_slice(near, 0, bytes));
    }
    buf_printf(b, ": %.*s", STR(remark->text));
}
