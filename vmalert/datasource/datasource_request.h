// SPDX-License-Identifier: Apache-2.0
// datasource_request.h: the HTTP request for a query: method, URL, headers and body.
//
// An expression is a POST with everything in the URL, unless it is too long for one: then it is a
// form. A listing is a GET, the only method that all servers accept for it.
#pragma once
#include "vmalert/datasource/datasource_http.h"

struct datasource_target {
    struct http_datasource_options opt;
    struct url base; // without a slash at the end of its path
    struct url_params base_params;
};

struct datasource_request {
    str method, url;
    str form;                    // the body, or empty
    struct http_header *headers; // with room for one more
    size_t header_count;
};

// Errors: ERR_UNSUPPORTED, for a range or a listing that cannot be asked of this target.
bool datasource_request_check(const struct datasource_target *t, const struct query_request *r,
                              struct err *err);
// The result is in mem, or borrowed from the target.
struct datasource_request datasource_request_of(struct env *env, const struct datasource_target *t,
                                                const struct query_request *r, struct arena *mem);
