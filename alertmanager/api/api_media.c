// SPDX-License-Identifier: Apache-2.0
// Checks a request's Content-Type and Accept headers. The API only reads and writes
// application/json.
#include "alertmanager/api/api.h"
#include "base/text/unicode.h"

static bool check_content_type(struct web_request *r)
{
    str type, parameters;
    str_cut(web_header(r, S("Content-Type")), ';', &type, &parameters);
    type = str_trim(type);
    if (str_eq_nocase(type, S("application/json")))
        return true;
    struct buf text = {.mem = r->x->mem};
    buf_put(&text, S("unsupported media type "));
    buf_put_quoted(&text, type.n ? type : S("application/octet-stream"));
    buf_put(&text, S(", only [application/json] are allowed"));
    api_reply_code(r, 415, buf_str(&text));
    return false;
}

// Takes one item of an Accept header, such as "*/*; q=0.1".
static bool accepts_json(str item)
{
    str type, parameter, name, value;
    double quality;
    str_cut(item, ';', &type, &item);
    while (item.n > 0) {
        str_cut(item, ';', &parameter, &item);
        str_cut(parameter, '=', &name, &value);
        if (str_eq_nocase(str_trim(name), S("q")) && str_to_f64(str_trim(value), &quality) &&
            quality <= 0)
            return false;
    }
    type = str_trim(type);
    return str_starts(type, S("*/")) || str_eq_nocase(type, S("application/*")) ||
           str_eq_nocase(type, S("application/json"));
}

// Several Accept headers form one list.
static bool check_accept(struct web_request *r)
{
    bool is_there = false;
    for (size_t i = 0; i < r->x->header_count; i++) {
        const struct http_header *h = &r->x->headers[i];
        if (!str_eq_nocase(h->name, S("Accept")))
            continue;
        is_there = true;
        for (str rest = h->value, item; rest.n > 0;) {
            str_cut(rest, ',', &item, &rest);
            if (accepts_json(item))
                return true;
        }
    }
    if (is_there)
        api_reply_code(
            r, 406, S("unsupported media type requested, only [application/json] are available"));
    return !is_there;
}

bool api_check_media(struct web_request *r)
{
    return r->x->has_body ? check_content_type(r) : check_accept(r);
}
