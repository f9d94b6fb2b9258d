// SPDX-License-Identifier: Apache-2.0
// search.h: plain words, looked for in all texts of a thing, in any case of letters.
//
//   search_begin(&s); search_read(&s, name); search_read(&s, comment); search_has_all(&s)
#pragma once
#include "base/text/web/url.h"

#define SEARCH_WORDS_MAX 32 // further ones are ignored

struct search {
    str words[SEARCH_WORDS_MAX]; // in lower case
    size_t count;
    uint32_t found;   // a bit for each
    struct buf lower; // scratch
};

// The words are the values of the parameters with that name. Everything lives in mem.
void search_init(struct search *s, const struct url_params *p, str name, struct arena *mem);

static inline void search_begin(struct search *s)
{
    s->found = 0;
}

static inline bool search_has_all(const struct search *s) // no words: true
{
    return s->found == ((uint64_t)1 << s->count) - 1;
}

void search_read(struct search *s, str text);
