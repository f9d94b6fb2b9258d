// SPDX-License-Identifier: Apache-2.0
#include "tests/fuzz/rig.h"

#include <sanitizer/asan_interface.h>

#include "base/env/http_client.h"
#include "base/text/codec/gzip.h"
#include "base/text/json/json_reader.h"
#include "tests/support/request_body.h"

#define WAIT_MAX       DUR_MINUTES(10)
#define BODY_BYTES_MAX ((size_t)64 << 20)

static struct rig *rig_of(const struct env *env)
{
    return env->log.sink->owner;
}

static void check_no_secret(const struct rig *r, str text)
{
    if (!r->may_reveal_secret && script_contains(text, S(RIG_SECRET)))
        panic("a secret is revealed: %.*s", STR(text));
}

// ---- the program's requests --------------------------------------------------------------------

struct http_call {
    struct rig *rig;
    struct timer timer;
    http_done_fn *on_done;
    bool (*on_piece)(void *owner, str piece);
    void *owner;
};

static void call_cancel(struct http_call *call)
{
    env_timer_cancel(call->rig->env, &call->timer);
    mem_free(call);
}

static void call_respond(void *owner)
{
    defer(arena_done) struct arena mem = {0};
    struct http_call *call = owner;
    struct script_message m = script_take_message(&call->rig->responses, &mem);
    struct http_response response = {
        .headers = m.headers, .header_count = m.header_count, .body = m.body};
    struct err err = ERR_INIT;
    uint64_t status;
    if (str_to_u64(m.line, &status) && status >= 200 && status <= 999)
        response.status = (int)status;
    else
        err_set(&err, ERR_NETWORK, "connection refused");
    if (response.status == 200 && call->on_piece) {
        response.body = S("");
        if (!call->on_piece(call->owner, m.body))
            err_set(&err, ERR_CANCELED, "the response is no longer needed");
    }
    call->on_done(call->owner, err.code == ERR_NONE ? &response : NULL, &err);
    mem_free(call);
}

static struct http_call *call_start(struct env *env, const struct http_request *request,
                                    http_done_fn *on_done, void *owner)
{
    defer(arena_done) struct arena mem = {0};
    struct http_call *call = mem_new(struct http_call);
    *call = (struct http_call){
        .rig = rig_of(env), .on_done = on_done, .on_piece = request->on_piece, .owner = owner};

    // The sanitizer checks that all parts of the request can be read.
    arena_str(&mem, request->url);
    arena_str(&mem, http_request_body(request, owner, &mem));
    for (size_t i = 0; i < request->header_count; i++)
        arena_str(&mem, request->headers[i].value);

    timer_init(&call->timer, call_respond, call);
    env_timer_after(env, &call->timer, DUR_MS(1));
    return call;
}

// ---- requests to the program -------------------------------------------------------------------

struct exchange {
    struct http_exchange x;
    struct rig *rig;
    struct http_reply reply;
    struct buf body;
    bool is_replied, is_json, is_gzip;
};

static struct http_server *start_server(struct env *env, const struct http_server_options *options,
                                        struct addr *ret_bound, struct err *err)
{
    struct rig *r = rig_of(env);
    r->server = *options;
    return r->sim_ops->http_listen(env, options, ret_bound, err);
}

static void on_reply(struct http_exchange *http, const struct http_reply *reply)
{
    struct exchange *x = container_of(http, struct exchange, x);
    assert(!x->is_replied && reply->status >= 200 && reply->status <= 599);
    for (size_t i = 0; i < reply->header_count; i++) {
        struct http_header h = reply->headers[i];
        assert(str_find(h.value, '\n') == STR_NONE);
        x->is_json |=
            str_eq(h.name, S("Content-Type")) && str_starts(h.value, S("application/json"));
        x->is_gzip |= str_eq(h.name, S("Content-Encoding")) && str_eq(h.value, S("gzip"));
    }
    x->is_replied = true;
    x->reply = *reply;
    buf_put(&x->body, reply->body);
}

static void check_body(struct exchange *x)
{
    struct buf plain = {.mem = x->x.mem};
    str body = buf_str(&x->body);
    if (x->is_gzip && body.n > 0) {
        if (!buf_put_gunzipped(&plain, body, BODY_BYTES_MAX))
            panic("a reply is not gzip");
        body = buf_str(&plain);
    }
    check_no_secret(x->rig, body);
    if (!x->is_json || body.n == 0)
        return;
    if (!json_check(body, NULL))
        panic("a reply is not JSON: %.*s", STR(body));
    buf_insert(&x->rig->replies, 0, body);
}

static str with_values(const struct rig *r, str request, struct arena *mem)
{
    struct buf out = {.mem = mem};
    for (str text, key; request.n;) {
        str_cut(request, '`', &text, &request);
        str_cut(request, '`', &key, &request);
        key = arena_printf(mem, "\"%.*s\":\"", STR(key));
        str value = str_skip(buf_str(&r->replies), str_find_str(buf_str(&r->replies), key));
        str_cut(str_skip(value, key.n), '"', &value, &(str){0});
        buf_put(&out, text);
        buf_put(&out, value);
    }
    return buf_str(&out);
}

int rig_request(struct rig *r, str *script)
{
    defer(arena_done) struct arena mem = {0};
    str request = with_values(r, script_take_part(script), &mem);
    struct script_message m = script_take_message(&request, &mem);
    struct exchange x = {.rig = r,
                         .x = {.headers = m.headers,
                               .header_count = m.header_count,
                               .body = m.body,
                               .has_body = m.body.n > 0,
                               .peer = sim_node_addr(r->node, 40000),
                               .mem = &mem,
                               .reply = on_reply}};
    str_cut(m.line, ' ', &x.x.method, &x.x.target);
    str_cut(x.x.target, '?', &x.x.path, &x.x.query);
    if (r->server.prepare)
        r->server.prepare(r->server.owner, &x.x);
    r->server.handle(r->server.owner, &x.x);
    rig_wait(r, &x.is_replied);
    while (x.reply.next && x.reply.next(x.reply.owner, &x.body))
        sim_run(r->world, 0);
    if (x.reply.done)
        x.reply.done(x.reply.owner);
    check_body(&x);
    buf_done(&x.body);
    return x.reply.status;
}

// ---- the machine -------------------------------------------------------------------------------

static time_ns log_now(void *owner)
{
    return env_now(((struct rig *)owner)->env);
}

static void check_log_line(void *owner, UNUSED enum log_level level, str line)
{
    check_no_secret(owner, line);
}

void rig_init(struct rig *r, str input)
{
    *r = (struct rig){
        .world = sim_world_new(&(struct sim_options){.seed = 1}),
        .may_reveal_secret = script_contains(input, S(RIG_SECRET)),
        .sink = {.level = LOG_DEBUG, .now = log_now, .write = check_log_line, .owner = r},
    };
    r->node = sim_node_new(r->world, "program", RIG_IP);
    r->env = sim_node_env(r->node);
    r->sim_ops = r->env->ops;
    r->ops = *r->sim_ops;
    r->ops.http = call_start;
    r->ops.http_cancel = call_cancel;
    r->ops.http_listen = start_server;
    r->env->ops = &r->ops;
    r->env->log = log_root(&r->sink);
}

void rig_done(struct rig *r)
{
    sim_run(r->world, DUR_SECONDS(1));
    assert(sim_node_open_count(r->node) == 0);
    sim_world_free(r->world);
    buf_done(&r->replies);
    arena_done(&r->mem);
}

void rig_set(void *flag)
{
    *(bool *)flag = true;
}

static bool is_set(void *flag)
{
    return *(bool *)flag;
}

void rig_wait(struct rig *r, bool *flag)
{
    if (!sim_run_until(r->world, is_set, flag, WAIT_MAX))
        panic("the program does not finish");
}

// A program may keep a pointer to a local variable until a later callback.
const char *__asan_default_options(void)
{
    return "detect_stack_use_after_return=1";
}
