// SPDX-License-Identifier: Apache-2.0
// datasource_request.h: the HTTP request for a query: method, URL, headers and body.
//
// An expression is sent as a POST with all parameters in the URL. If it is too long for a URL, it
// goes into a form body. A listing is a GET, the only method that all servers accept for it.
//
// With a tenant, the path begins with /select/<tenant>/prometheus or /select/<tenant>/graphite.
// VictoriaLogs gets the headers AccountID and ProjectID instead, unless either is configured. The
// parameter tocsin_datasource is never sent.
#pragma once
#include "vmalert/datasource/datasource_http.h"

struct datasource_target {
    struct http_datasource_options opt;
    struct url base; // its path has no trailing slash
    struct url_params base_params;
};

struct datasource_request {
    str method, url;
    str form;                    // the body, or empty
    struct http_header *headers; // has room for one more header
    size_t header_count;
};

// Errors: ERR_UNSUPPORTED for a range query or listing that this target cannot serve.
bool datasource_request_check(const struct datasource_target *t, const struct query_request *r,
                              struct err *err);
// The result is in mem, or borrowed from the target.
struct datasource_request datasource_request_of(struct env *env, const struct datasource_target *t,
                                                const struct query_request *r, struct arena *mem);
struct query_settings datasource_request_settings(struct env *env,
                                                  const struct datasource_target *t,
                                                  const struct query_request *r);
