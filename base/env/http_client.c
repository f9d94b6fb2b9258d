// SPDX-License-Identifier: Apache-2.0
#include "base/env/http_client.h"

str http_request_body(const struct http_request *r, void *owner, struct arena *mem)
{
    defer(buf_done) struct buf pieces = {0};
    for (size_t i = 0; i < r->long_body.piece_count; i++)
        r->long_body.put_piece(owner, i, &pieces);
    assert(pieces.n == r->long_body.bytes);
    return arena_str(mem, pieces.n ? buf_str(&pieces) : r->body);
}

bool http_was_cut_off(const struct err *why)
{
    static const char *const TEXTS[] = {"EOF", "broken pipe", "reset by peer",
                                        "connection timed out"};
    for (size_t i = 0; i < ARRAY_LEN(TEXTS); i++) {
        if (str_contains(err_str(why), str_c(TEXTS[i])))
            return true;
    }
    return false;
}
