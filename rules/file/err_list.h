// SPDX-License-Identifier: Apache-2.0
// err_list.h: several problems as one error: "errors(2): \nfirst\nsecond".
#pragma once
#include "base/core/buf.h"
#include "base/core/err.h"

// Zero-initialised it is empty. Problems that do not fit whole behind the first are only counted.
struct err_list {
    struct buf lines;
    size_t count, omitted_count;
};

void err_list_add(struct err_list *l, str problem);
// Ends the list. True: there was nothing in it. Otherwise *err holds all of it, with that code.
bool err_list_end(struct err_list *l, enum err_code code, struct err *err);

// An error has little room, and its cause must fit in behind the input that it quotes. These two
// put "..." in place of the middle of a long text.
#define ERR_EXCERPT_BYTES 600
void buf_put_excerpt(struct buf *b, str text);
void buf_put_quoted_excerpt(struct buf *b, str text);
