// SPDX-License-Identifier: Apache-2.0
#include "base/io/http_client.h"

#include "base/core/alloc.h"
#include "base/io/dns.h"
#include "base/io/http_auth.h"
#include "base/io/http_lines.h"

#define EASY_POOL_MAX  256
#define CALLS_PER_TURN 32 // begin: curl looks at all new ones in one go, 25 µs each
// While answers wait for us. Beginning more than end would open thousands of connections, each of
// which makes all calls dearer, until hardly any gets done.
#define CALLS_PER_TURN_BEHIND 2

struct http_client {
    struct env_uv *env;
    struct http_auth *auth;
    struct http_silences silences;
    CURLM *multi;
    struct timer timer;      // curl's own
    struct timer pump_timer; // the next turn, for calls that may begin
    uint32_t begun;          // since the last one
    struct turn_hook hook;
    mono_ns sockets_end; // of this turn's time for answers; 0: none has come
    bool is_behind;      // an answer was put off since the last pump_timer
    bool has_plain_answer;
    struct buf sockets; // enum socket_state, a byte for each descriptor
    struct http_lines lines;
    struct list calls;    // every struct http_call
    struct list finished; // collected from curl, owners not yet told
    uint32_t call_count;
    CURL *pool[EASY_POOL_MAX];
    size_t pool_count;
    bool is_closing;
};

static void client_pump(struct http_client *c);
static void call_enqueue(struct http_call *call);

// ---- sockets -------------------------------------------------------------------------------

// A socket is known once it has carried a request. curl says when it closes such a one; those that
// are still connecting it may close in silence (7.88).
enum socket_state { SOCKET_UNKNOWN, SOCKET_OPEN, SOCKET_METERED };

static enum socket_state socket_state(const struct http_client *c, int fd)
{
    return fd >= 0 && (size_t)fd < c->sockets.n ? (enum socket_state)c->sockets.p[fd]
                                                : SOCKET_UNKNOWN;
}

static void socket_become(struct http_client *c, int fd, enum socket_state state)
{
    c->env->env.metered.connections -= socket_state(c, fd) == SOCKET_METERED;
    c->env->env.metered.connections += state == SOCKET_METERED;
    if ((size_t)fd >= c->sockets.n)
        buf_put_fill(&c->sockets, SOCKET_UNKNOWN, (size_t)fd + 1 - c->sockets.n);
    c->sockets.p[fd] = (char)state;
}

void http_client_socket_closed(struct http_client *c, int fd)
{
    socket_become(c, fd, SOCKET_UNKNOWN);
}

static void note_socket(const struct http_call *call, int fd)
{
    curl_off_t began_us = 0;
    long sent = 0;
    curl_easy_getinfo(call->easy, CURLINFO_PRETRANSFER_TIME_T, &began_us);
    curl_easy_getinfo(call->easy, CURLINFO_REQUEST_SIZE, &sent);
    if (fd >= 0 && began_us > 0 && sent > 0 && socket_state(call->client, fd) != SOCKET_METERED)
        socket_become(call->client, fd, call->is_metered ? SOCKET_METERED : SOCKET_OPEN);
}

// Whether the request's size includes the body depends on that one's size and on curl's version.
static void meter_transfer(struct http_call *call)
{
    curl_socket_t fd = CURL_SOCKET_BAD;
    curl_off_t body = 0;
    long request = 0;
    curl_easy_getinfo(call->easy, CURLINFO_ACTIVESOCKET, &fd);
    curl_easy_getinfo(call->easy, CURLINFO_SIZE_UPLOAD_T, &body);
    curl_easy_getinfo(call->easy, CURLINFO_REQUEST_SIZE, &request);
    call->env->env.metered.bytes_written += (uint64_t)MAX(request, body);
    note_socket(call, fd);
}

// ---- calls ---------------------------------------------------------------------------------

static void call_hang_up(struct http_call *call)
{
    struct http_client *c = call->client;
    timer_queue_cancel(&c->env->timers, &call->dial_timer);
    if (!call->easy)
        return;
    if (call->state == CALL_TRANSFER) // a deadline, or the requester's
        http_dial_learn(call);
    if (call->is_metered)
        meter_transfer(call);
    curl_multi_remove_handle(c->multi, call->easy);
    curl_easy_reset(call->easy);
    if (c->pool_count < EASY_POOL_MAX)
        c->pool[c->pool_count++] = take(&call->easy);
    else
        curl_easy_cleanup(take(&call->easy));
}

// Takes the call out of whatever it is in; its place in the line becomes free.
static void call_withdraw(struct http_call *call)
{
    struct http_client *c = call->client;
    list_remove(&call->link);
    http_auth_leave(call);
    if (call->query)
        dns_cancel(take(&call->query));
    call_hang_up(call);
    http_lines_leave(&c->lines, call);
}

static void call_free(struct http_call *call)
{
    call_withdraw(call);
    transfer_clear(call);
    http_auth_clear(call);
    timer_queue_cancel(&call->client->env->timers, &call->timer);
    list_remove(&call->all);
    call->client->call_count--;
    buf_done(&call->body);
    arena_done(&call->mem);
    mem_free(call);
}

// The call's end; its owner is told. Only from the loop, never from inside curl or an owner's call.
static void call_end(struct http_call *call)
{
    struct http_client *c = call->client;
    call_withdraw(call);
    timer_queue_cancel(&c->env->timers, &call->timer);
    client_pump(c);
    call->response.body = buf_str(&call->response_body);
    call->response.text = &call->response_body;
    call->fn(call->owner, call->err.code == ERR_NONE ? &call->response : NULL, &call->err);
    call_free(call);
}

static void call_fail_later(struct http_call *call)
{
    call->state = CALL_FAILED;
    timer_queue_set(&call->client->env->timers, &call->timer, (mono_ns)uv_hrtime());
}

static str dialled_host(const struct http_call *call)
{
    return call->proxy.is_used ? call->proxy.host : call->hostname;
}

static void on_call_timer(void *owner)
{
    struct http_call *call = owner;
    if (call->state != CALL_FAILED) {
        err_set(&call->err, ERR_TIMEOUT, "context deadline exceeded");
        dns_forget(&call->env->env, dialled_host(call));
    }
    call_end(call);
}

static void call_transfer(struct http_call *call, const struct dns_record *records, size_t count)
{
    struct http_client *c = call->client;
    call->state = CALL_TRANSFER;
    call->easy = c->pool_count ? c->pool[--c->pool_count] : curl_easy_init();
    if (!call->easy)
        panic("out of memory: a curl handle");
    transfer_setup(call, records, count);
    curl_multi_add_handle(c->multi, call->easy);
}

static void on_resolved(void *owner, const struct dns_record *records, size_t count,
                        const struct err *err)
{
    struct http_call *call = owner;
    call->query = NULL;
    if (err->code == ERR_NONE && count > 0) {
        call_transfer(call, records, count);
        return;
    }
    call->err.code = err->code == ERR_NONE ? ERR_NOT_FOUND : err->code;
    if (err->code == ERR_NONE)
        err_set(&call->err, ERR_NOT_FOUND, "dial tcp: lookup %.*s: no such host",
                STR(dialled_host(call)));
    else
        err_set(&call->err, err->code, "dial tcp: %.*s", STR(err_str(err)));
    if (call->proxy.is_used)
        err_wrap(&call->err, "proxyconnect tcp");
    call_end(call);
}

static void call_dial(struct http_call *call)
{
    struct http_client *c = call->client;
    struct dns_record literal = {0};
    if (addr_parse_ip(dialled_host(call), &literal.addr)) {
        call_transfer(call, &literal, 1);
        return;
    }
    call->state = CALL_RESOLVING;
    call->query = dns_resolve(&c->env->env, dialled_host(call), DNS_ADDR, HTTP_CONNECT_TIMEOUT,
                              on_resolved, call);
}

static void call_dial_first(struct http_call *call)
{
    call->connect_by = 0;
    call->dials = 0;
    call_dial(call);
}

static void on_dial_timer(void *owner)
{
    struct http_call *call = owner;
    if (!http_dial_is_silent(call))
        return;
    call_hang_up(call);
    transfer_clear(call);
    call_dial(call);
}

static void client_pump(struct http_client *c)
{
    while (!c->is_closing && http_lines_have_next(&c->lines)) {
        if (c->begun == CALLS_PER_TURN) {
            if (!timer_is_set(&c->pump_timer))
                timer_queue_set(&c->env->timers, &c->pump_timer, (mono_ns)uv_hrtime());
            return;
        }
        struct http_call *call = http_lines_take_next(&c->lines);
        if (!call)
            return;
        c->begun++;
        call_dial_first(call);
    }
}

static void on_pump_timer(void *owner)
{
    struct http_client *c = owner;
    c->begun = c->is_behind ? CALLS_PER_TURN - CALLS_PER_TURN_BEHIND : 0;
    c->is_behind = false;
    client_pump(c);
}

static void call_enqueue(struct http_call *call)
{
    struct http_client *c = call->client;
    str scheme;
    bool ok = url_split(call->url, &scheme, &call->hostname, &call->port, &call->err);
    call->is_https = ok && str_eq_nocase(scheme, S("https"));
    if (!ok || !http_proxy_choose(call, call->is_https)) {
        call_fail_later(call);
        return;
    }
    if (call->first_hostname.n == 0)
        call->first_hostname = call->hostname;
    http_lines_join(&c->lines, call, scheme);
    client_pump(c);
}

// ---- curl ----------------------------------------------------------------------------------

// Owners are told when curl has been left: a callback may start and cancel calls.
static void call_finish(struct http_call *call)
{
    struct http_client *c = call->client;
    call->state = CALL_FINISHED;
    if (call->result == CURLE_OK && call->err.code == ERR_NONE) {
        transfer_complete(call);
        if (!transfer_redirect(call)) {
            call_end(call);
            return;
        }
        call_withdraw(call);
        transfer_clear(call);
        call_enqueue(call);
        client_pump(c);
        return;
    }
    http_dial_learn(call);
    dns_forget(&call->env->env, dialled_host(call));
    if (transfer_may_retry(call)) {
        call->is_retry = true;
        c->env->counts.http_retries++;
        call_hang_up(call);
        transfer_clear(call);
        call_dial_first(call);
    } else {
        transfer_explain(call);
        call_end(call);
    }
}

static void client_drain(struct http_client *c)
{
    int left;
    for (CURLMsg *message; (message = curl_multi_info_read(c->multi, &left)) != NULL;) {
        if (message->msg != CURLMSG_DONE)
            continue;
        struct http_call *call = NULL;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &call);
        call->result = message->data.result;
        list_append(&c->finished, &call->link);
    }
    for (struct list *node; (node = list_take_first(&c->finished)) != NULL;)
        call_finish(list_item(node, struct http_call, link));
}

static void client_act(struct http_client *c, int fd, int flags)
{
    int running;
    c->has_plain_answer = false;
    curl_multi_socket_action(c->multi, fd, flags, &running);
    client_drain(c);
}

static void on_turn(void *owner)
{
    struct http_client *c = owner;
    c->sockets_end = 0;
}

// An answer has consequences, most often the next message. A socket that comes when the turn's time
// for them is used up is told of again in the next one.
static void on_socket(void *owner, int fd, int events)
{
    struct http_client *c = owner;
    mono_ns now = (mono_ns)uv_hrtime();
    if (c->sockets_end == 0)
        c->sockets_end = now + SLICE_TIME;
    if (now >= c->sockets_end) {
        c->is_behind = true;
        return;
    }
    int flags = (events & POLL_READ ? CURL_CSELECT_IN : 0) |
                (events & POLL_WRITE ? CURL_CSELECT_OUT : 0) |
                (events & POLL_ERROR ? CURL_CSELECT_ERR | CURL_CSELECT_IN : 0); // to read which one
    client_act(c, fd, flags);
}

static void on_curl_timer_fired(void *owner)
{
    client_act(owner, CURL_SOCKET_TIMEOUT, 0);
}

// A kept connection stays watched until it has something to say: most often the next request comes
// first, and ending and beginning a watch are seven system calls.
static void on_kept_socket(void *owner, int fd, int events)
{
    const struct http_client *c = owner;
    (void)events;
    poll_drop(c->env, fd);
}

// Never fails: a negative answer would leave every transfer in limbo.
static int on_curl_socket(CURL *easy, curl_socket_t fd, int what, void *owner, void *socket_data)
{
    (void)socket_data;
    struct http_client *c = owner;
    struct http_call *call = NULL; // none for a kept connection
    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &call);
    if (call)
        call->fd = what == CURL_POLL_REMOVE ? -1 : fd;
    if (call)
        note_socket(call, call->fd);
    int events = (what == CURL_POLL_IN || what == CURL_POLL_INOUT ? POLL_READ : 0) |
                 (what == CURL_POLL_OUT || what == CURL_POLL_INOUT ? POLL_WRITE : 0);
    if (events && !c->is_closing)
        poll_set(c->env, fd, events, on_socket, c);
    else if (socket_state(c, fd) != SOCKET_UNKNOWN && !c->is_closing)
        poll_set(c->env, fd, POLL_READ, on_kept_socket, c);
    else
        poll_drop(c->env, fd);
    return 0;
}

// 0 means "soon, but not from in here": the queue runs it next turn. -1 deletes the timer.
static int on_curl_timer(CURLM *multi, long timeout_ms, void *owner)
{
    (void)multi;
    struct http_client *c = owner;
    if (timeout_ms < 0)
        timer_queue_cancel(&c->env->timers, &c->timer);
    else if (!c->is_closing)
        timer_queue_set(&c->env->timers, &c->timer,
                        add_saturated((mono_ns)uv_hrtime(), DUR_MS((int64_t)timeout_ms)));
    return 0;
}

// ---- the calls -----------------------------------------------------------------------------

static void copy_request(struct http_call *call, const struct http_request *r)
{
    struct arena *mem = &call->mem;
    call->method = arena_c(mem, r->method.n ? r->method : S("GET"));
    call->url = arena_c(mem, r->url);
    call->headers = arena_array(mem, struct http_header, MAX(r->header_count, 1));
    call->header_count = r->header_count;
    for (size_t i = 0; i < r->header_count; i++)
        call->headers[i] = (struct http_header){arena_str(mem, r->headers[i].name),
                                                arena_str(mem, r->headers[i].value)};
    buf_put(&call->body, r->body);
    call->long_body = r->long_body;
    call->conf = r->conf;
    call->requester = r->requester;
    call->began_at = (mono_ns)uv_hrtime();
    call->no_redirects = r->no_redirects || (r->conf && r->conf->no_redirects);
    call->new_connection = r->new_connection;
    call->credentials_only = r->credentials_only;
    call->is_paced = r->is_paced;
    call->is_metered = r->is_metered;
    call->may_leave = r->may_leave;
    call->on_piece = r->on_piece;
    call->has_referer = http_header_find(r->headers, r->header_count, S("Referer")).n > 0;
    call->response_body.max =
        r->response_bytes_max ? r->response_bytes_max : HTTP_RESPONSE_BYTES_MAX;
}

bool http_header_is_fine(str name, str value, struct err *err)
{
    if (name.n == 0 || str_find(name, '\n') != STR_NONE || str_find(name, ':') != STR_NONE)
        return err_set(err, ERR_INVALID, "net/http: invalid header field name \"%.*s\"", STR(name));
    if (str_find(value, '\n') != STR_NONE || str_find(value, '\r') != STR_NONE ||
        str_find(value, '\0') != STR_NONE)
        return err_set(err, ERR_INVALID, "net/http: invalid header field value for \"%.*s\"",
                       STR(name));
    return true;
}

static bool request_is_fine(const struct http_client *c, const struct http_request *r,
                            struct err *err)
{
    if (c->call_count > HTTP_CALLS_MAX)
        return err_set(err, ERR_LIMIT, "too many HTTP requests at once");
    if (str_find(r->url, '\0') != STR_NONE)
        return err_set(err, ERR_INVALID, "net/url: invalid control character in URL");
    for (size_t i = 0; i < r->header_count; i++) {
        if (!http_header_is_fine(r->headers[i].name, r->headers[i].value, err))
            return false;
    }
    return true;
}

// Into its line as soon as its credentials are there.
static void call_authorize(struct http_call *call)
{
    enum auth_verdict verdict = call->conf ? http_auth_begin(call) : AUTH_READY;
    switch (verdict) {
    case AUTH_READY:
        if (!call->credentials_only) {
            call_enqueue(call);
            return;
        }
        call->response.headers = call->headers;
        call->response.header_count = call->header_count;
        call_fail_later(call);
        return;
    case AUTH_WAITING:
        call->state = CALL_AUTH;
        return;
    case AUTH_FAILED:
        call_fail_later(call);
        return;
    }
}

void http_call_resume(struct http_call *call)
{
    call_authorize(call);
}

struct http_auth *http_client_auth(struct http_client *c)
{
    return c->auth;
}

struct http_silences *http_client_silences(struct http_client *c)
{
    return &c->silences;
}

bool *http_client_has_plain_answer(struct http_client *c)
{
    return &c->has_plain_answer;
}

struct http_call *http_client_start(struct env *env, const struct http_request *request,
                                    http_done_fn *fn, void *owner)
{
    struct env_uv *e = env_uv_of(env);
    if (!e->http)
        e->http = http_client_new(e);
    struct http_client *c = e->http;
    struct http_call *call = mem_new(struct http_call);
    call->client = c;
    call->env = c->env;
    call->fn = fn;
    call->owner = owner;
    timer_init(&call->timer, on_call_timer, call);
    timer_init(&call->dial_timer, on_dial_timer, call);
    list_append(&c->calls, &call->all);
    c->call_count++;
    c->env->counts.http_requests++;
    copy_request(call, request);
    if (!request_is_fine(c, request, &call->err)) {
        call_fail_later(call);
        return call;
    }
    if (request->timeout > 0)
        timer_queue_set(&c->env->timers, &call->timer,
                        add_saturated((mono_ns)uv_hrtime(), request->timeout));
    call_authorize(call);
    return call;
}

void http_client_cancel(struct http_call *call)
{
    struct http_client *c = call->client;
    call_free(call);
    client_pump(c);
}

// ---- life ----------------------------------------------------------------------------------

struct http_client *http_client_new(struct env_uv *e)
{
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        panic("cannot initialise libcurl");
    struct http_client *c = mem_new(struct http_client);
    c->env = e;
    http_lines_init(&c->lines, e);
    list_init(&c->calls);
    list_init(&c->finished);
    timer_init(&c->timer, on_curl_timer_fired, c);
    timer_init(&c->pump_timer, on_pump_timer, c);
    c->hook = (struct turn_hook){.fn = on_turn, .owner = c};
    list_append(&e->turn_hooks, &c->hook.link);
    c->auth = http_auth_new(e);
    c->multi = curl_multi_init();
    if (!c->multi)
        panic("out of memory: a curl multi handle");
    curl_multi_setopt(c->multi, CURLMOPT_SOCKETFUNCTION, on_curl_socket);
    curl_multi_setopt(c->multi, CURLMOPT_SOCKETDATA, c);
    curl_multi_setopt(c->multi, CURLMOPT_TIMERFUNCTION, on_curl_timer);
    curl_multi_setopt(c->multi, CURLMOPT_TIMERDATA, c);
    // By default four times the transfers, shrinking with them and closing warm connections.
    uint64_t affordable = budget_share(e->env.budget, BUDGET_WORK) / 8 / HTTP_CONNECTION_BYTES;
    curl_multi_setopt(c->multi, CURLMOPT_MAXCONNECTS,
                      (long)CLAMP(affordable, HTTP_UNBUDGETED, HTTP_CONNECTIONS_KEPT));
    return c;
}

void http_client_free(struct http_client *c)
{
    if (!c)
        return;
    c->is_closing = true;
    http_auth_close(c->auth);
    while (!list_is_empty(&c->calls))
        call_free(list_item(c->calls.next, struct http_call, all));
    while (c->pool_count)
        curl_easy_cleanup(c->pool[--c->pool_count]);
    curl_multi_cleanup(c->multi);
    curl_global_cleanup();
    http_auth_free(c->auth);
    timer_queue_cancel(&c->env->timers, &c->timer);
    timer_queue_cancel(&c->env->timers, &c->pump_timer);
    list_remove(&c->hook.link);
    map_done(&c->lines.by_key);
    buf_done(&c->sockets);
    mem_free(c);
}
