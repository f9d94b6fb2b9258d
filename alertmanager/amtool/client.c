// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/client.h"

#include "base/env/http_client.h"

#define JSON_TYPE        S("application/json")
#define REASON_BYTES_MAX 500

// ---- operations --------------------------------------------------------------------------------

// A failure that the API declares for an operation.
struct failure {
    int status; // 0: unused entry
    bool has_text;
};

struct operation {
    const char *method, *path, *name;
    const struct model *model; // the response's model; NULL: the body is ignored
    bool is_list;
    struct failure failures[2];
    const char *feature; // Set if upstream lacks the operation; errors then use Tocsin's wording.
};

static const struct operation OPERATIONS[] = {
    [CLIENT_GET_ALERTS] = {"GET", "/alerts", "getAlerts", MODEL_ALERT, true,
                           .failures = {{400, true}, {500, true}}},
    [CLIENT_POST_ALERTS] = {"POST", "/alerts", "postAlerts", NULL, false,
                            .failures = {{400, true}, {500, true}}},
    [CLIENT_GET_SILENCES] = {"GET", "/silences", "getSilences", MODEL_SILENCE, true,
                             .failures = {{400, true}, {500, true}}},
    [CLIENT_POST_SILENCES] = {"POST", "/silences", "postSilences", MODEL_SILENCE_ID, false,
                              .failures = {{400, true}, {404, true}}},
    [CLIENT_GET_SILENCE] = {"GET", "/silence/{silenceID}", "getSilence", MODEL_SILENCE, false,
                            .failures = {{404, false}, {500, true}}},
    [CLIENT_DELETE_SILENCE] = {"DELETE", "/silence/{silenceID}", "deleteSilence", NULL, false,
                               .failures = {{404, false}, {500, true}}},
    [CLIENT_GET_STATUS] = {"GET", "/status", "getStatus", MODEL_STATUS, false, .failures = {{0}}},
    [CLIENT_GET_DECISIONS] = {"GET", "/decisions", "getDecisions", MODEL_DECIDED, true,
                              .failures = {{400, true}, {404, false}}},
    [CLIENT_GET_WHY] = {"GET", "/why", "getWhy", MODEL_WHY, .feature = "answers for alerts"},
    [CLIENT_GET_SHADOW] = {"GET", "/shadow", "getShadowReport", MODEL_SHADOW,
                           .feature = "shadow mode"},
    [CLIENT_POST_SHADOW] = {"POST", "/shadow", "postShadowEvents", MODEL_SHADOW,
                            .feature = "shadow mode"},
    [CLIENT_TEST_RECEIVER] = {"POST", "/receivers/test", "testReceiver", MODEL_TRIAL, true,
                              .failures = {{400, true}, {503, true}}},
    [CLIENT_GET_ACKS] = {"GET", "/acknowledgements", "getAcknowledgements", MODEL_ACK, true,
                         .feature = "acknowledgements"},
    [CLIENT_POST_ACKS] = {"POST", "/acknowledgements", "postAcknowledgements", MODEL_ACK_RESULT,
                          .feature = "acknowledgements"},
    [CLIENT_DELETE_ACK] = {"DELETE", "/acknowledgement/{id}", "deleteAcknowledgement",
                           .feature = "acknowledgements"},
    [CLIENT_GET_HISTORY] = {"GET", "/history", "getHistory", MODEL_HISTORY_PAGE,
                            .feature = "history"},
    [CLIENT_GET_SUMMARY] = {"GET", "/history/summary", "getHistorySummary", MODEL_HISTORY_SUMMARY,
                            .feature = "history"},
    [CLIENT_GET_PAST_ALERTS] = {"GET", "/history/alerts", "getHistoryAlerts", MODEL_HISTORY_ALERTS,
                                .feature = "history"},
    [CLIENT_GET_MEMBERS] = {"GET", "/pages/members", "getMembers", MODEL_MEMBERS,
                            .feature = "comparison of peers"},
};

// ---- responses ----------------------------------------------------------------------------------

// Parses a JSON body. An empty body is no error, and sets *ret to NULL.
static bool read_json(struct client_call *call, str body, const json **ret)
{
    *ret = NULL;
    if (str_trim(body).n == 0)
        return true;
    *ret = json_parse(body, true, call->mem, &call->err);
    return *ret != NULL;
}

static bool find_media(struct client_call *call, const struct http_response *r, bool *ret_is_text)
{
    str header = http_header_find(r->headers, r->header_count, S("Content-Type")), type, rest;
    str_cut(header, ';', &type, &rest);
    type = str_trim(type);
    *ret_is_text = str_eq_nocase(type, S("text/plain")) || str_eq_nocase(type, S("text/html"));
    return *ret_is_text || type.n == 0 || str_eq_nocase(type, JSON_TYPE) ||
           err_set(&call->err, ERR_INVALID, "no consumer: \"%.*s\"", STR(header));
}

// Extracts the error message from a body: the API's JSON, a proxy's HTML page, or plain text.
static str find_reason(str body, struct arena *mem)
{
    const json *v = json_parse(body, false, mem, NULL);
    if (json_is_object(v)) {
        const json *message = json_get(v, S("message"));
        return json_str(message ? message : json_get(v, S("error")));
    }
    if (v)
        return json_str(v);
    size_t title = str_find_str(body, S("<title>"));
    if (title != STR_NONE)
        str_cut(str_skip(body, title + strlen("<title>")), '<', &body, &(str){0});
    return body;
}

// Scripts look for upstream's error text, which may lack the server's message. This appends the
// message on a separate line.
static void add_reason(struct client_call *call, const struct http_response *r)
{
    str reason = str_slice(str_trim(find_reason(r->body, call->mem)), 0, REASON_BYTES_MAX);
    if (reason.n)
        err_set(&call->err, call->err.code, "%s\nthe server says: \"%.*s\"",
                arena_c(call->mem, err_str(&call->err)), STR(reason));
}

static const char *status_name(int status)
{
    return status == 400 ? "BadRequest" : status == 404 ? "NotFound" : "InternalServerError";
}

// Sets call->err for a declared failure. Returns false if the error does not include the body.
static bool read_failure(struct client_call *call, const struct http_response *r,
                         const struct operation *op, const struct failure *f)
{
    defer(buf_done) struct buf text = {.max = ERR_TEXT_BYTES};
    if (f->has_text) {
        const json *v = NULL;
        bool is_text;
        if (!find_media(call, r, &is_text) || (!is_text && !read_json(call, r->body, &v)))
            return false;
        if (!json_is_null(v) && !json_is_string(v))
            return err_set(&call->err, ERR_INVALID, "the body of status %d is not a JSON string",
                           r->status);
        buf_put_c(&text, ' ');
        buf_put_json_str(&text, JSON_ESCAPE_HTML, is_text ? r->body : json_str(v));
    }
    enum err_code code = r->status == 404 ? ERR_NOT_FOUND : ERR_INVALID;
    err_set(&call->err, code, "[%s %s][%d] %s%s%.*s", op->method, op->path, r->status, op->name,
            status_name(r->status), STR(buf_str(&text)));
    // amtool 0.25 reports this 404 with another text, which is included for scripts that look for
    // it.
    if (call->op == CLIENT_DELETE_SILENCE && r->status == 404)
        err_set(&call->err, code,
                "[%s %s][404] %sNotFound (0.25: response status code does not match any response "
                "statuses defined for this endpoint in the swagger spec (status 404): {})",
                op->method, op->path, op->name);
    return f->has_text;
}

// Sets call->err for a failed operation that only Tocsin has. Tocsin explains a failure in a JSON
// string, and a 404 without such a string means that the server lacks the feature. Returns false
// for any other response.
static bool read_feature_failure(struct client_call *call, const struct http_response *r,
                                 const struct operation *op)
{
    const json *v = json_parse(r->body, false, call->mem, NULL);
    if (json_is_string(v))
        err_set(&call->err, r->status == 404 ? ERR_NOT_FOUND : ERR_INVALID, "%.*s",
                STR(json_str(v)));
    else if (r->status == 404)
        err_set(&call->err, ERR_UNSUPPORTED,
                "this Alertmanager has no %s: upstream lacks the feature", op->feature);
    return call->err.code != ERR_NONE;
}

static void read_success(struct client_call *call, const struct http_response *r,
                         const struct operation *op)
{
    bool is_text;
    if (!op->model || !find_media(call, r, &is_text))
        return;
    if (is_text) {
        err_set(&call->err, ERR_INVALID, "%s %s was answered with a text, not with JSON",
                op->method, op->path);
        return;
    }
    const json *v;
    if (!read_json(call, r->body, &v))
        return;
    if (!(op->is_list ? model_check_list : model_check)(op->model, v, &call->err))
        err_wrap(&call->err, "invalid response to %s %s", op->method, op->path);
    else if (!op->is_list && json_is_null(v))
        err_set(&call->err, ERR_INVALID, "%s %s was answered with nothing", op->method, op->path);
    else
        call->value = v;
}

static void read_response(struct client_call *call, const struct http_response *r)
{
    const struct operation *op = &OPERATIONS[call->op];
    call->status = r->status;
    if (r->status == 200) {
        read_success(call, r, op);
        return;
    }
    bool is_refused_expiry = call->op == CLIENT_DELETE_SILENCE && r->status == 400;
    if ((op->feature || is_refused_expiry) && read_feature_failure(call, r, op))
        return;
    for (size_t i = 0; i < ARRAY_LEN(op->failures); i++) {
        if (op->failures[i].status == r->status) {
            if (!read_failure(call, r, op, &op->failures[i]))
                add_reason(call, r);
            return;
        }
    }
    err_set(&call->err, ERR_INVALID, "[%s %s] %s (status %d): {}", op->method, op->path, op->name,
            r->status);
    add_reason(call, r);
}

// ---- requests ----------------------------------------------------------------------------------

static void on_response(void *owner, const struct http_response *response, const struct err *err)
{
    struct client_call *call = owner;
    const char *method = OPERATIONS[call->op].method;
    if (response) {
        read_response(call, response);
    } else {
        call->err = *err;
        defer(buf_done) struct buf verb = {0};
        buf_put_lower(&verb, str_c(method + 1));
        err_wrap(&call->err, "%c%.*s \"%.*s\"", method[0], STR(buf_str(&verb)), STR(call->url));
    }
    call->is_done = true;
    call->on_done(call);
}

static str make_url(const struct client_call *call)
{
    struct buf url = {.mem = call->mem};
    str before, after;
    buf_put(&url, call->client->base);
    bool has_id = str_cut(str_c(OPERATIONS[call->op].path), '{', &before, &after);
    buf_put(&url, before);
    if (has_id)
        buf_put_path_escaped(&url, call->id);
    if (call->query.count) {
        buf_put_c(&url, '?');
        buf_put_params(&url, &call->query);
    }
    return buf_str(&url);
}

void client_start(struct client *c, struct client_call *call)
{
    const struct http_header headers[] = {{S("Accept"), JSON_TYPE}, {S("Content-Type"), JSON_TYPE}};
    struct env *env = c->t->env;
    call->client = c;
    call->url = make_url(call);
    struct http_request request = {
        .method = str_c(OPERATIONS[call->op].method),
        .url = call->url,
        .headers = headers,
        .header_count = call->body.n ? 2 : 1,
        .body = call->body,
        .timeout = MAX(1, sub_saturated(c->deadline, env_mono(env))),
        .response_bytes_max = CLIENT_RESPONSE_BYTES_MAX,
        .conf = c->conf,
    };
    env_http(env, &request, on_response, call);
}

static void on_awaited(struct client_call *call)
{
    call->client->t->world->wake(call->client->t->env);
}

void client_do_all(struct client *c, struct client_call *calls, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        calls[i].mem = &c->t->mem;
        calls[i].on_done = on_awaited;
        client_start(c, &calls[i]);
    }
    for (size_t i = 0; i < count; i++) {
        while (!calls[i].is_done)
            c->t->world->wait(c->t->env);
    }
}

bool client_do(struct client *c, struct client_call *call, struct err *err)
{
    client_do_all(c, call, 1);
    if (call->err.code != ERR_NONE && err)
        *err = call->err;
    return call->err.code == ERR_NONE;
}
