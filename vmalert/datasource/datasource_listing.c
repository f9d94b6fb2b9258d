// SPDX-License-Identifier: Apache-2.0
#include "vmalert/datasource/datasource_listing.h"

#include "base/text/json/json_reader.h"

static void add_name(struct json_reader *r, struct buf *names)
{
    str name = json_read_str(r);
    if (names->n / sizeof(name) == LISTING_NAMES_MAX)
        return;
    name = arena_str(r->mem, name);
    buf_put(names, str_from(&name, sizeof(name)));
}

// Collects the types from {"metric": [{"type": "gauge", "help": …}, …]}.
static void read_types(struct json_reader *r, struct buf *names)
{
    str key;
    for (json_read_object(r); json_read_member(r, &key);) {
        for (json_read_array(r); json_read_item(r);) {
            for (json_read_object(r); json_read_member(r, &key);) {
                if (str_eq(key, S("type")))
                    add_name(r, names);
                else
                    json_read_raw(r);
            }
        }
    }
}

static void read_data(struct json_reader *r, struct buf *names)
{
    if (json_peek(r) == '{') {
        read_types(r, names);
    } else if (!json_read_null(r)) {
        for (json_read_array(r); json_read_item(r);)
            add_name(r, names);
    }
}

bool datasource_listing_parse(str body, struct arena *mem, struct query_listing *ret,
                              struct err *err)
{
    struct json_reader r = json_reader_of(body, mem);
    struct buf names = {.mem = mem};
    str key, status = S(""), error = S("");
    bool is_partial = false;
    for (json_read_object(&r); json_read_member(&r, &key);) {
        if (str_eq(key, S("status")))
            status = json_read_str(&r);
        else if (str_eq(key, S("error")))
            error = json_read_raw(&r);
        else if (str_eq(key, S("isPartial")))
            is_partial = str_eq(json_read_raw(&r), S("true"));
        else if (str_eq(key, S("data")))
            read_data(&r, &names);
        else
            json_read_raw(&r);
    }
    if (!json_read_end(&r))
        return err_set(err, ERR_SYNTAX, "the response is not a JSON list of names");
    if (!str_eq(status, S("success")))
        return err_set(err, ERR_INVALID, "response status \"%.*s\": %.*s", STR(status), STR(error));
    *ret = (struct query_listing){(const str *)(void *)names.p, names.n / sizeof(str), is_partial};
    return true;
}
