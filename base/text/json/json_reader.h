// SPDX-License-Identifier: Apache-2.0
// json_reader.h: JSON read in one pass, without a tree: for texts that are long or come often.
//
//   struct json_reader r = json_reader_of(text, mem);
//   str key;
//   for (json_read_object(&r); json_read_member(&r, &key);)
//       put(key, json_read_str(&r));
//   if (r.has_failed) …
//
// The caller says what he expects, and reads or skips each value once. Anything else, be it JSON
// or not, fails the reader: from then on loops end and values are empty, so one look at the end
// decides. It says no more than that; json.h has the words for what is wrong with a text.
// Grammar and strings are those of json.h. A reader may be copied, and kept between slices.
#pragma once
#include "base/core/arena.h"

struct json_reader {
    const char *p, *end; // what is left
    struct arena *mem;   // for strings that differ from how they are written; may be exchanged
    bool is_at_first;    // item or member
    bool has_failed;
};

struct json_reader json_reader_of(str text, struct arena *mem);
void json_reader_fail(struct json_reader *r); // for what the caller objects to
char json_peek(struct json_reader *r);        // the next value's first byte; at the end NUL
bool json_read_end(struct json_reader *r);    // is all read, and nothing has failed?

void json_read_object(struct json_reader *r);
bool json_read_member(struct json_reader *r, str *ret_key); // false: the object is over
void json_read_array(struct json_reader *r);
bool json_read_item(struct json_reader *r); // false: the array is over

str json_read_str(struct json_reader *r);   // valid UTF-8, in the text or in mem
bool json_read_null(struct json_reader *r); // false: something else comes, and is not read
str json_read_raw(struct json_reader *r);   // any value as it is written: numbers, or to skip it
