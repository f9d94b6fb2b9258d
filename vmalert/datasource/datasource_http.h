// SPDX-License-Identifier: Apache-2.0
// datasource_http.h: queries over HTTP: Prometheus' API, Graphite's render, VictoriaLogs' stats.
//
// Implements rules/query/datasource.h over env_http. One request per query (datasource_request.h),
// retried once and at once when the connection turns out to be broken. spec: vmalert eval §3, §4.
#pragma once
#include "rules/query/datasource.h"

// A query has a deadline: far above what slow ones need, so that one which will never be answered
// (a process that was stopped, a proxy that forgot it) ends its group's wait.
#define QUERY_TIMEOUT_MIN       DUR_MINUTES(5)
#define QUERY_TIMEOUT_INTERVALS 10 // of the group, where that is more

struct http_datasource;

struct http_datasource_options {
    str user_agent;          // borrowed; unless a header says otherwise. Empty: none
    str url;                 // base URL, maybe with a query string
    bool show_url;           // secrets in errors and curl lines
    bool append_type_prefix; // /prometheus, /graphite in front of the API path
    bool has_tenants;        // -clusterMode: the URL is vmselect's (rules/file/tenant.h)
    bool no_path_append;     // the URL is complete
    bool no_step;            // no `step` on instant queries
    dur_ns query_step;       // `step` of instant queries; 0: the group's interval
    dur_ns query_timeout;    // both tries together; 0: by the group's interval, see above
    int64_t round_digits;    // 0: not sent
    bool no_cache;           // replay: nocache=1
    bool uses_ipv6;          // balancer_options.uses_ipv6
    const struct http_header *headers;
    size_t header_count;
    const struct httpconf *conf;
};

// Texts are copied. Errors: a URL that cannot be parsed.
struct http_datasource *
http_datasource_new(struct env *env, const struct http_datasource_options *opt, struct err *err);
void http_datasource_free(struct http_datasource *d); // no query is under way
struct datasource http_datasource_interface(struct http_datasource *d);
