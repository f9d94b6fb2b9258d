// SPDX-License-Identifier: Apache-2.0
#include "vmalert/web/web_listing.h"

static void put_count(struct json_writer *w, const char *key, size_t count)
{
    if (count)
        json_member_u64(w, key, count);
}

bool web_listing_begin(struct web_listing *l, struct json_writer *w, struct err *err)
{
    size_t pages = l->limit ? MAX((l->count + l->limit - 1) / l->limit, 1) : 0;
    if (l->page > pages)
        return err_set(err, ERR_INVALID, "page_num=%zu exceeds total amount of pages in result=%zu",
                       l->page, pages);
    l->from = l->page ? (l->page - 1) * l->limit : 0;
    l->to = l->limit ? MIN(l->from + l->limit, l->count) : l->count;
    json_object_begin(w);
    json_member_str(w, "status", S("success"));
    put_count(w, "page", l->page);
    put_count(w, "total_pages", pages);
    put_count(w, "total_groups", l->limit ? l->count : 0);
    put_count(w, "total_rules", l->limit ? l->rule_count : 0);
    if (l->warnings.n) {
        json_member_array(w, "warnings");
        json_put_raw(w, l->warnings);
        json_array_end(w);
    }
    json_member_object(w, "data");
    json_put_key(w, l->name);
    json_array_begin(w);
    return true;
}

void web_listing_end(struct json_writer *w)
{
    json_array_end(w);
    json_object_end(w);
    json_object_end(w);
}
