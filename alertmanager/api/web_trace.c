// SPDX-License-Identifier: Apache-2.0
// The tracing spans of a request, with upstream's names.
#include "alertmanager/api/web.h"
#include "alertmanager/wiring/am_traces.h"

static const struct {
    const char *method, *handler; // `handler` is a prefix of the route's pattern
    const char *spans[WEB_SPANS_MAX - 1];
} OPERATIONS[] = {
    {"GET", "/api/v2/alerts/groups", {"api.getAlertGroupsHandler"}},
    {"GET", "/api/v2/alerts", {"api.getAlertsHandler"}},
    {"POST", "/api/v2/alerts", {"api.postAlertsHandler"}},
    {"GET", "/api/v2/status", {"api.getStatusHandler"}},
    {"GET", "/api/v2/receivers", {"api.getReceiversHandler"}},
    {"GET", "/api/v2/silences", {"api.getSilencesHandler"}},
    {"POST", "/api/v2/silences", {"api.postSilencesHandler", "silences.Set"}},
    {"GET", "/api/v2/silence/", {"api.getSilenceHandler"}},
    {"DELETE", "/api/v2/silence/", {"api.deleteSilenceHandler", "silences.Expire"}},
};

void web_trace_begin(struct web_request *r)
{
    if (!r->am->traces)
        return;
    struct span *s =
        span_begin(r->am->traces->tracer, web_header(r, S("Traceparent")), SPAN_SERVER, "");
    if (!s)
        return;
    span_rename(s, arena_printf(r->x->mem, "%.*s %.*s", STR(r->x->method), STR(r->x->path)));
    span_set_text(s, "http.request.method", r->x->method);
    span_set_text(s, "url.path", r->x->path);
    r->spans[0] = s;
}

void web_trace_operation(struct web_request *r)
{
    for (size_t i = 0; r->spans[0] && i < ARRAY_LEN(OPERATIONS); i++) {
        if (!str_eq(r->x->method, str_c(OPERATIONS[i].method)) ||
            !str_starts(str_c(r->handler), str_c(OPERATIONS[i].handler)))
            continue;
        for (size_t k = 1; k < WEB_SPANS_MAX && OPERATIONS[i].spans[k - 1]; k++)
            r->spans[k] = span_child(r->spans[k - 1], SPAN_INTERNAL, OPERATIONS[i].spans[k - 1]);
        return;
    }
}

void web_trace_end(struct web_request *r, int status)
{
    if (!r->spans[0])
        return;
    span_set_int(r->spans[0], "http.response.status_code", (uint64_t)status);
    if (status >= 500)
        span_fail(r->spans[0], S("server error"));
    for (size_t i = WEB_SPANS_MAX; i-- > 0;)
        span_end(take(&r->spans[i]));
}
