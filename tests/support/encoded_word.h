// SPDX-License-Identifier: Apache-2.0
// encoded_word.h: decodes the encoded words (RFC 2047) that Tocsin writes into mail headers.
#pragma once
#include "base/text/encode.h"

// Appends the text of one word. Returns false if the word is malformed or too long.
static inline bool encoded_word_decode(str word, struct buf *out)
{
    const str open = S("=?utf-8?q?"), close = S("?=");
    if (word.n > 75 || word.n < open.n + close.n || !str_starts(word, open) ||
        !str_ends(word, close))
        return false;
    str text = str_slice(word, open.n, word.n - close.n);
    for (size_t i = 0; i < text.n; i++) {
        char c = text.p[i];
        if (c <= ' ' || c > '~' || c == '?')
            return false;
        if (c != '=') {
            buf_put_c(out, (char)(c == '_' ? ' ' : c));
            continue;
        }
        if (text.n - i < 3 || !base16_decode(str_slice(text, i + 1, i + 3), out))
            return false;
        i += 2;
    }
    return true;
}
