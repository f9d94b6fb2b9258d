// SPDX-License-Identifier: Apache-2.0
// web_listing.h: what stands around the items of a list in the API, and which of them a page has.
#pragma once
#include "base/core/err.h"
#include "base/text/json/json_writer.h"

struct web_listing {
    str name;                 // "groups"
    size_t count, rule_count; // on all pages
    size_t limit, page;       // group_limit and page_num; 0: not given
    str warnings;             // JSON strings, with commas
    size_t from, to;          // web_listing_begin: the items to write
};

// Errors: there is no such page.
bool web_listing_begin(struct web_listing *l, struct json_writer *w, struct err *err);
void web_listing_end(struct json_writer *w);
