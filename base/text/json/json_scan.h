// SPDX-License-Identifier: Apache-2.0
// json_scan.h: validates JSON before cJSON parses it. It applies Go's grammar and error texts,
// limits the nesting, and finds the end of the first value. Private to json*.c.
#pragma once
#include "base/text/json/json.h"

// json_rewrite's stand-in for \u0000: an overlong encoding, which valid UTF-8 never contains.
#define JSON_NUL S("\xc0\x80")

#define JSON_NUMBER_BYTES_MAX 60 // the longest number that cJSON reads completely

struct json_scan {
    str value;          // the first value; slice of the text
    bool needs_rewrite; // cJSON would reject or truncate it, so call json_rewrite first
    bool has_nul;       // has a \u0000
};

bool json_scan(str text, bool rest_is_fine, struct json_scan *ret, struct err *err);

// Returns a copy of the value in `mem`, with invalid UTF-8 and lone surrogates replaced by U+FFFD,
// \u0000 by JSON_NUL, and long numbers rounded.
str json_rewrite(str value, struct arena *mem);
