// SPDX-License-Identifier: Apache-2.0
#include "base/io/http_client/http_client.h"

#include <poll.h>

#include "base/io/http_client/http_url.h"
#include "tests/support/test_budget.h"
#include "tests/unit/base/io/web.h"

static void run_until_readable(struct loop *l, int fd)
{
    mono_ns deadline = env_mono(l->env) + LOOP_TIMEOUT;
    while (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) != 1) {
        assert_true(env_mono(l->env) < deadline);
        loop_run_for(l, DUR_MS(1));
    }
}

// ---- noting answers ------------------------------------------------------------------------

void on_answer(void *owner, const struct http_response *response, const struct err *err)
{
    struct answer *a = owner;
    a->count++;
    a->err = *err;
    a->status = response ? response->status : 0;
    buf_clear(&a->body);
    buf_clear(&a->headers);
    assert_true((response == NULL) == (err->code != ERR_NONE));
    if (!response)
        return;
    buf_put(&a->body, response->body);
    for (size_t i = 0; i < response->header_count; i++)
        buf_printf(&a->headers, "%.*s: %.*s\n", STR(response->headers[i].name),
                   STR(response->headers[i].value));
}

void answer_done(struct answer *a)
{
    buf_done(&a->body);
    buf_done(&a->headers);
}

static str web_url(const struct web *w, const char *path)
{
    static char url[512];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u%s", w->addr.port, path);
    return str_c(url);
}

struct http_call *web_call(struct web *w, const char *method, const char *path, str body,
                           struct answer *a)
{
    struct http_request request = {
        .method = str_c(method), .url = web_url(w, path), .body = body, .timeout = DUR_SECONDS(50)};
    int before = a->count;
    struct http_call *call = env_http(w->l->env, &request, on_answer, a);
    assert_non_null(call);
    assert_int_equal(a->count, before); // never inside of the call
    return call;
}

static void call_and_wait(struct web *w, struct http_request *request, struct answer *a)
{
    int before = a->count;
    env_http(w->l->env, request, on_answer, a);
    loop_wait(w->l, &a->count, before + 1);
}

// ---- a server that speaks bytes ------------------------------------------------------------

struct script {
    struct loop *l;
    struct listener *listener;
    struct addr addr;
    struct stream *stream; // the newest
    int accepted;
    int requests; // headers that came to an end
    struct buf got;
    const char *answer; // to each request; NULL: silence
    bool closes;        // behind the answer
    int closes_after;   // requests on one connection, then it is closed without an answer
    int on_connection;
};

static void script_on_data(void *owner, str data)
{
    struct script *s = owner;
    buf_put(&s->got, data);
    if (!str_ends(buf_str(&s->got), S("\r\n\r\n")))
        return;
    s->requests++;
    if (s->closes_after && s->on_connection++ == s->closes_after) {
        env_stream_close(s->l->env, take(&s->stream));
        return;
    }
    if (s->answer)
        env_stream_write(s->l->env, s->stream, str_c(s->answer));
    if (s->closes)
        env_stream_close(s->l->env, take(&s->stream));
}

static void script_on_close(void *owner, const struct err *why)
{
    (void)why;
    ((struct script *)owner)->stream = NULL;
}

static const struct stream_events SCRIPT_EVENTS = {NULL, script_on_data, script_on_close};

static void script_on_accept(void *owner, struct stream *stream, const struct addr *from)
{
    (void)from;
    struct script *s = owner;
    s->accepted++;
    s->on_connection = 0;
    s->stream = stream;
    env_stream_events(s->l->env, stream, &SCRIPT_EVENTS, s);
}

static void script_init(struct script *s, struct loop *l, const char *answer)
{
    *s = (struct script){.l = l, .answer = answer};
    struct addr any = loop_addr();
    struct err err = ERR_INIT;
    s->listener = env_listen(l->env, &any, script_on_accept, s, &s->addr, &err);
    assert_non_null(s->listener);
}

static void script_done(struct script *s)
{
    env_stream_close(s->l->env, s->stream);
    env_listener_close(s->l->env, s->listener);
    buf_done(&s->got);
}

static void script_call(struct script *s, struct http_request request, struct answer *a)
{
    char url[64];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/x", s->addr.port);
    request.url = str_c(url);
    int before = a->count;
    env_http(s->l->env, &request, on_answer, a);
    loop_wait(s->l, &a->count, before + 1);
}

// ---- tests ---------------------------------------------------------------------------------

static void requests_look_like_gos(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct script s;
    script_init(&s, &l, "HTTP/1.1 200 OK\r\nX-A: 1\r\nContent-Length: 2\r\n\r\nok");
    struct answer a = {0};
    const struct http_header headers[] = {{S("User-Agent"), S("Tocsin")}, {S("X-Empty"), S("")}};
    script_call(&s, (struct http_request){.headers = headers, .header_count = 2}, &a);
    assert_int_equal(a.status, 200);
    check_str(buf_str(&a.body), S("ok"));
    check_str(buf_str(&a.headers), S("X-A: 1\nContent-Length: 2\n"));
    char want[256];
    snprintf(want, sizeof(want),
             "GET /x HTTP/1.1\r\nHost: 127.0.0.1:%u\r\nAccept-Encoding: gzip\r\n"
             "User-Agent: Tocsin\r\nX-Empty:\r\n\r\n",
             s.addr.port);
    check_str(buf_str(&s.got), str_c(want));

    buf_clear(&s.got);
    script_call(&s, (struct http_request){.method = S("POST")}, &a);
    assert_true(str_find_str(buf_str(&s.got), S("Content-Length: 0\r\n")) != STR_NONE);
    assert_true(str_find_str(buf_str(&s.got), S("Content-Type")) == STR_NONE);
    assert_int_equal(s.accepted, 1); // the connection is kept
    answer_done(&a);
    script_done(&s);
    loop_done(&l);
}

static void every_method_works_with_and_without_body(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct web w;
    web_init(&w, &l);
    static const char *const METHODS[] = {"GET", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"};
    struct answer a = {0};
    for (size_t i = 0; i < ARRAY_LEN(METHODS); i++) {
        struct http_request request = {.method = str_c(METHODS[i]), .url = web_url(&w, "/echo")};
        call_and_wait(&w, &request, &a);
        check_str(buf_str(&w.last_method), str_c(METHODS[i]));
        assert_int_equal(a.body.n, 0);
        assert_false(w.last_has_body);
        request.body = S("some body");
        call_and_wait(&w, &request, &a);
        check_str(buf_str(&w.last_method), str_c(METHODS[i]));
        check_str(buf_str(&a.body), S("some body"));
    }
    struct http_request head = {.method = S("HEAD"), .url = web_url(&w, "/")};
    call_and_wait(&w, &head, &a);
    assert_int_equal(a.status, 200);
    assert_int_equal(a.body.n, 0);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void connections_are_kept_and_many_calls_share_them(void **state)
{
    (void)state;
    struct loop l;
    loop_init_with(&l, &(struct env_uv_options){.http_per_queue_max = 4});
    struct web w;
    web_init(&w, &l);
    enum { COUNT = 300 };
    struct answer a = {0};
    for (int i = 0; i < COUNT; i++)
        web_call(&w, "POST", "/echo", S("body"), &a);
    loop_wait(&l, &a.count, COUNT);
    assert_int_equal(a.status, 200);
    assert_int_equal(w.handled, COUNT);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void fire_timers_of_next(struct loop *l, dur_ns time)
{
    struct timer_queue *timers = &env_uv_of(l->env)->timers;
    for (int round = 0; round < 10; round++) // a timer that sets another one ends its round
        timer_queue_run(timers, env_mono(l->env) + time);
}

static void idle_connections_close_without_a_further_request(UNUSED void **state)
{
    struct loop l;
    loop_init(&l);
    struct web w;
    web_init(&w, &l);
    struct answer a = {0};
    struct http_request request = {
        .method = S("POST"), .url = web_url(&w, "/echo"), .is_metered = true};
    for (int i = 0; i < 2; i++) {
        call_and_wait(&w, &request, &a);
        assert_int_equal(a.status, 200);
        fire_timers_of_next(&l, DUR_SECONDS(1));
        assert_int_equal(l.env->metered.connections, 1);
        fire_timers_of_next(&l, DUR_SECONDS(HTTP_CONNECTION_AGE_S));
        assert_int_equal(l.env->metered.connections, 0);
    }

    // A request that is under way keeps its connection.
    call_and_wait(&w, &request, &a);
    env_http(l.env, &request, on_answer, &a);
    fire_timers_of_next(&l, DUR_SECONDS(HTTP_CONNECTION_AGE_S));
    loop_wait(&l, &a.count, 4);
    assert_int_equal(a.status, 200);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

// The deadline counts from the moment of asking, also for a call that waits in the queue.
static void timeouts_count_from_the_call_on(void **state)
{
    (void)state;
    struct loop l;
    loop_init_with(&l, &(struct env_uv_options){.http_per_queue_max = 1});
    struct web w;
    web_init(&w, &l);
    struct answer first = {0}, queued = {0};
    struct http_request request = {.url = web_url(&w, "/hold"), .timeout = DUR_SECONDS(2)};
    env_http(l.env, &request, on_answer, &first);
    request.timeout = DUR_MS(50);
    mono_ns start = env_mono(l.env);
    env_http(l.env, &request, on_answer, &queued);
    loop_wait(&l, &queued.count, 1);
    assert_int_equal(first.count, 0);
    assert_true(env_mono(l.env) - start >= DUR_MS(50));
    assert_int_equal(queued.err.code, ERR_TIMEOUT);
    check_err(&queued.err, "context deadline exceeded");
    loop_wait(&l, &first.count, 1);
    assert_int_equal(first.err.code, ERR_TIMEOUT);
    assert_int_equal(w.held_count, 1);
    struct answer after = {0}; // the slot is free again
    web_call(&w, "GET", "/", S(""), &after);
    loop_wait(&l, &after.count, 1);
    assert_int_equal(after.status, 200);
    web_reply(w.held[0], 200, S(""));
    web_done(&w);
    answer_done(&first);
    answer_done(&queued);
    answer_done(&after);
    loop_done(&l);
}

static bool may_send_if_asked_twice(void *owner)
{
    struct answer *a = owner;
    return a->status++ > 0; // until the answer it counts the questions
}

// New and kept connections alike: the server never hears of a request that is not wanted any more.
static void a_request_is_asked_for_once_more_before_it_leaves(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct script s;
    script_init(&s, &l, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi");
    struct answer a = {0};
    struct http_request request = {.method = S("POST"), .may_send = may_send_if_asked_twice};
    script_call(&s, request, &a);
    assert_int_equal(a.err.code, ERR_CANCELED);
    assert_int_equal(s.requests, 0);
    a.status = 1;
    script_call(&s, request, &a);
    assert_int_equal(a.status, 200);
    a.status = 0;
    script_call(&s, request, &a);
    assert_int_equal(a.err.code, ERR_CANCELED);
    assert_int_equal(s.requests, 1);
    script_done(&s);
    answer_done(&a);
    loop_done(&l);
}

// Three requesters hold all they may have; one more is answered all the same, at the same host.
static void slow_answers_delay_only_whoever_asked(void **state)
{
    (void)state;
    struct loop l;
    loop_init_with(&l, &(struct env_uv_options){.http_per_queue_max = 2, .http_in_flight_max = 8});
    struct web w;
    web_init(&w, &l);
    struct answer slow[3] = {0}, quick = {0};
    struct http_request request = {.url = web_url(&w, "/hold")};
    for (int i = 0; i < 3 * 5; i++) {
        request.requester = &slow[i % 3];
        env_http(l.env, &request, on_answer, &slow[i % 3]);
    }
    loop_wait(&l, &w.held_count, 6);
    request = (struct http_request){.url = web_url(&w, "/"), .requester = &quick};
    for (int i = 0; i < 5; i++)
        env_http(l.env, &request, on_answer, &quick);
    loop_wait(&l, &quick.count, 5);
    assert_int_equal(w.held_count, 6);
    for (int i = 0; i < 3 * 5; i++) {
        loop_wait(&l, &w.held_count, i + 1);
        web_reply(w.held[i], 200, S(""));
    }
    for (int i = 0; i < 3; i++) {
        loop_wait(&l, &slow[i].count, 5);
        answer_done(&slow[i]);
    }
    answer_done(&quick);
    web_done(&w);
    loop_done(&l);
}

// Two pools get 3 of 8 calls each, however many requesters they have.
static void a_pool_that_hangs_delays_no_other_call(UNUSED void **state)
{
    struct loop l;
    loop_init_with(&l, &(struct env_uv_options){.http_in_flight_max = 8});
    struct web w;
    web_init(&w, &l);
    struct http_pool hanging, healthy;
    http_pool_init(&hanging, 2);
    http_pool_init(&healthy, 2);
    struct answer slow = {0}, quick = {0};
    struct http_call *calls[12];
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        struct http_request request = {
            .url = web_url(&w, "/hold"), .requester = &calls[i], .pool = &hanging};
        calls[i] = env_http(l.env, &request, on_answer, &slow);
    }
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        struct http_request request = {
            .url = web_url(&w, "/"), .requester = &calls[i], .pool = i % 3 ? &healthy : NULL};
        env_http(l.env, &request, on_answer, &quick);
    }
    loop_wait(&l, &quick.count, 12);
    loop_wait(&l, &w.held_count, 3);
    assert_int_equal(hanging.in_flight, 3);

    env_http_cancel(l.env, calls[3]); // the first one that waits for the pool
    for (int i = 0; i < 11; i++) {
        loop_wait(&l, &w.held_count, i + 1);
        web_reply(w.held[i], 200, S(""));
    }
    loop_wait(&l, &slow.count, 11);
    assert_int_equal(hanging.call_count + healthy.call_count, 0);
    answer_done(&slow);
    answer_done(&quick);
    web_done(&w);
    loop_done(&l);
}

static void a_cancelled_call_is_never_heard_of(void **state)
{
    (void)state;
    struct loop l;
    loop_init_with(&l, &(struct env_uv_options){.http_per_queue_max = 2});
    struct web w;
    web_init(&w, &l);
    struct answer a = {0}, after = {0};
    struct http_call *calls[4];
    for (int i = 0; i < 4; i++) // two on their way, two waiting
        calls[i] = web_call(&w, "GET", "/hold", S(""), &a);
    struct http_request bad = {.url = S("nonsense")};
    env_http(l.env, &bad, on_answer, &a);
    loop_wait(&l, &w.held_count, 2);
    a.count = 0; // the bad one has come by now
    struct http_call *failed = env_http(l.env, &bad, on_answer, &a);
    env_http_cancel(l.env, failed);
    env_http_cancel(l.env, calls[0]);
    env_http_cancel(l.env, calls[2]);
    env_http_cancel(l.env, calls[3]);
    env_http_cancel(l.env, calls[1]);
    web_call(&w, "GET", "/", S(""), &after);
    loop_wait(&l, &after.count, 1);
    assert_int_equal(a.count, 0);
    for (int i = 0; i < w.held_count; i++)
        web_reply(w.held[i], 200, S(""));
    web_done(&w);
    assert_int_equal(a.count, 0);
    answer_done(&a);
    answer_done(&after);
    loop_done(&l);
}

// One that cancels its sibling from inside a callback, and asks again from there.
struct sibling {
    struct web *w;
    struct http_call *other;
    struct answer *again;
    int count;
};

static void on_sibling(void *owner, const struct http_response *response, const struct err *err)
{
    (void)response;
    (void)err;
    struct sibling *s = owner;
    s->count++;
    env_http_cancel(s->w->l->env, take(&s->other));
    web_call(s->w, "GET", "/", S(""), s->again);
}

static void callbacks_may_cancel_and_ask(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct web w;
    web_init(&w, &l);
    struct answer cancelled = {0}, again = {0};
    struct sibling s = {.w = &w, .again = &again};
    struct http_request request = {.url = web_url(&w, "/hold")};
    env_http(l.env, &request, on_sibling, &s);
    s.other = web_call(&w, "GET", "/hold", S(""), &cancelled);
    loop_wait(&l, &w.held_count, 2);
    web_reply(w.held[0], 200, S("")); // both finish in the same turn
    web_reply(w.held[1], 200, S(""));
    loop_wait(&l, &again.count, 1);
    assert_int_equal(s.count, 1);
    assert_int_equal(cancelled.count, 0);
    answer_done(&again);
    web_done(&w);
    loop_done(&l);
}

// A server that answers and resets the connection: what it said counts.
static void an_answer_in_front_of_a_reset_is_read(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct sockaddr_storage os;
    socklen_t bytes = sizeof(os);
    struct addr addr = loop_addr();
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&os, addr_to_os(&addr, &os)), 0);
    assert_int_equal(listen(listener, 8), 0);
    getsockname(listener, (struct sockaddr *)&os, &bytes);
    addr_from_os((struct sockaddr *)&os, &addr);
    static const char *const ANSWERS[] = {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok",
                                          "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nok"};
    struct answer a = {0};
    for (int i = 0; i < 2; i++) {
        char url[64], request[1024];
        snprintf(url, sizeof(url), "http://127.0.0.1:%u/", addr.port);
        env_http(l.env, &(struct http_request){.url = str_c(url)}, on_answer, &a);
        run_until_readable(&l, listener);
        int fd = accept(listener, NULL, NULL);
        run_until_readable(&l, fd);
        assert_true(read(fd, request, sizeof(request)) > 0);
        assert_true(write(fd, ANSWERS[i], strlen(ANSWERS[i])) > 0);
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                   sizeof(struct linger));
        close(fd);
        loop_wait(&l, &a.count, i + 1);
        assert_int_equal(a.status, i == 0 ? 200 : 0);
    }
    assert_true(str_ends(err_str(&a.err), S("Connection reset by peer")));
    assert_int_equal(a.err.detail, ERR_DETAIL_CUT_OFF);
    close(listener);
    answer_done(&a);
    loop_done(&l);
}

static void failures_name_their_cause(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct web w;
    web_init(&w, &l);
    struct {
        const char *url, *want;
        enum err_code code;
    } const cases[] = {
        {"http://127.0.0.1:1/", "dial tcp 127.0.0.1:1: connect: connection refused", ERR_NETWORK},
        {"http://[::1]:1/", "dial tcp [::1]:1: connect: ", ERR_NETWORK},
        {"ftp://127.0.0.1/", "unsupported protocol scheme \"ftp\"", ERR_INVALID},
        {"127.0.0.1:80", "unsupported protocol scheme \"\"", ERR_INVALID},
        {"http:///path", "http: no Host in request URL", ERR_INVALID},
        {"http://x:99999/", "dial tcp: address 99999: invalid port", ERR_INVALID},
    };
    struct answer a = {0};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct http_request request = {.url = str_c(cases[i].url)};
        call_and_wait(&w, &request, &a);
        assert_int_equal(a.err.code, cases[i].code);
        assert_true(str_starts(err_str(&a.err), str_c(cases[i].want)));
    }
    struct http_header injected = {S("X"), S("a\r\nb: c")};
    struct http_request request = {
        .url = web_url(&w, "/"), .headers = &injected, .header_count = 1};
    call_and_wait(&w, &request, &a);
    check_err(&a.err, "net/http: invalid header field value for \"X\"");
    assert_int_equal(w.handled, 0);

    struct script s;
    script_init(&s, &l, NULL);
    s.closes = true;
    script_call(&s, (struct http_request){.method = S("POST")}, &a);
    check_err(&a.err, "the connection ended (EOF): Empty reply from server");
    assert_int_equal(a.err.detail, ERR_DETAIL_CUT_OFF);
    s.answer = "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nshort";
    script_call(&s, (struct http_request){0}, &a);
    assert_true(str_starts(err_str(&a.err), S("the connection ended (EOF): ")));
    assert_int_equal(a.err.detail, ERR_DETAIL_CUT_OFF);
    s.answer = "this is not HTTP\r\n\r\n";
    script_call(&s, (struct http_request){0}, &a);
    assert_true(str_starts(err_str(&a.err), S("malformed HTTP response: ")));
    script_done(&s);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void a_folded_first_header_does_not_continue_an_earlier_response(UNUSED void **state)
{
    struct loop l;
    loop_init(&l);
    struct script s;
    script_init(&s, &l, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    struct answer a = {0};
    script_call(&s, (struct http_request){0}, &a);
    s.answer = "HTTP/1.1 200 OK\r\n\tX-A: 1\r\nContent-Length: 0\r\n\r\n";
    script_call(&s, (struct http_request){0}, &a);
    assert_int_equal(a.count, 2); // whether it fails depends on curl's version
    answer_done(&a);
    script_done(&s);
    loop_done(&l);
}

static void responses_have_limits(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct web w;
    web_init(&w, &l);
    struct answer a = {0};
    struct http_request request = {.url = web_url(&w, "/"), .response_bytes_max = 5};
    call_and_wait(&w, &request, &a);
    check_str(buf_str(&a.body), S("hello"));
    request.response_bytes_max = 4;
    call_and_wait(&w, &request, &a);
    assert_int_equal(a.err.code, ERR_LIMIT);
    check_err(&a.err, "response body is larger than 4 bytes");
    request = (struct http_request){.url = web_url(&w, "/stream?1000"), // 250 MB
                                    .response_bytes_max = 1 << 20};
    call_and_wait(&w, &request, &a);
    assert_int_equal(a.err.code, ERR_LIMIT);
    loop_wait(&l, &w.dones, 1);
    assert_true(w.pieces_made < 200);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void only_small_responses_pass_a_full_budget(UNUSED void **state)
{
    struct loop l;
    struct web w;
    struct test_budget budget;
    struct answer a = {0};
    loop_init(&l);
    web_init(&w, &l);
    l.env->budget = test_budget_init(&budget, 128 << 20);
    test_budget_use(&budget, 96);
    call_and_wait(&w, &(struct http_request){.url = web_url(&w, "/")}, &a);
    assert_int_equal(a.status, 200);
    struct http_request large = {.url = web_url(&w, "/stream?2")};
    call_and_wait(&w, &large, &a);
    assert_int_equal(a.err.code, ERR_LIMIT);
    assert_true(str_ends(err_str(&a.err), S("does not fit the memory budget")));
    test_budget_use(&budget, 50);
    call_and_wait(&w, &large, &a);
    assert_int_equal(a.status, 200);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void a_full_budget_limits_connections_but_not_paced_requests(UNUSED void **state)
{
    enum { COUNT = HTTP_UNBUDGETED + 4 };
    struct loop l;
    struct web w;
    struct test_budget budget;
    struct answer held = {0}, paced = {0};
    loop_init(&l);
    web_init(&w, &l);
    l.env->budget = test_budget_init(&budget, 128 << 20);
    test_budget_use(&budget, 96);
    for (int i = 0; i < COUNT; i++)
        env_http(l.env, &(struct http_request){.url = web_url(&w, "/hold")}, on_answer, &held);
    loop_wait(&l, &w.held_count, HTTP_UNBUDGETED);
    struct http_request request = {.url = web_url(&w, "/"), .requester = &paced, .is_paced = true};
    for (int i = 0; i < COUNT; i++)
        env_http(l.env, &request, on_answer, &paced);
    loop_wait(&l, &paced.count, COUNT);
    assert_int_equal(w.held_count, HTTP_UNBUDGETED);
    for (int i = 0; i < COUNT; i++) {
        loop_wait(&l, &w.held_count, i + 1);
        web_reply(w.held[i], 200, S(""));
    }
    loop_wait(&l, &held.count, COUNT);
    answer_done(&held);
    answer_done(&paced);
    web_done(&w);
    loop_done(&l);
}

static void response_headers_have_a_limit(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    defer(buf_done) struct buf answer = {0};
    buf_put(&answer, S("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n"));
    while (answer.n < HTTP_HEADER_BYTES_MAX - 2048) {
        buf_put(&answer, S("X: "));
        buf_put_fill(&answer, 'h', 1000);
        buf_put(&answer, S("\r\n"));
    }
    size_t within = answer.n;
    buf_put(&answer, S("\r\n"));
    buf_put_c(&answer, '\0');
    struct script s;
    script_init(&s, &l, answer.p);
    struct answer a = {0};
    script_call(&s, (struct http_request){0}, &a);
    assert_int_equal(a.status, 200);
    answer.n = within;
    buf_put(&answer, S("Y: "));
    buf_put_fill(&answer, 'h', 2048);
    buf_put(&answer, S("\r\n\r\n"));
    buf_put_c(&answer, '\0');
    s.answer = answer.p;
    script_call(&s, (struct http_request){0}, &a);
    assert_int_equal(a.err.code, ERR_LIMIT);
    check_err(&a.err, "net/http: server response headers exceeded 262144 bytes");
    answer_done(&a);
    script_done(&s);
    loop_done(&l);
}

static void redirects_are_followed_as_in_go(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct web w;
    web_init(&w, &l);
    struct answer a = {0};
    struct http_request post = {
        .method = S("POST"), .body = S("payload"), .url = web_url(&w, "/redirect/307?/echo")};
    call_and_wait(&w, &post, &a);
    check_str(buf_str(&a.body), S("payload"));
    check_str(buf_str(&w.last_method), S("POST"));
    post.no_redirects = true;
    post.url = web_url(&w, "/redirect/302?/echo");
    call_and_wait(&w, &post, &a);
    assert_int_equal(a.status, 302);

    w.handled = 0;
    struct http_request loops = {.url =
                                     web_url(&w, "/redirect/301?301")}; // relative: /redirect/301
    call_and_wait(&w, &loops, &a);
    assert_int_equal(a.status, 301); // the second answer names no place to go
    struct http_header secret = {S("Authorization"), S("Bearer x")};
    struct http_request away = {.url = web_url(&w, "/redirect/302?http://localhost.test:1/"),
                                .headers = &secret,
                                .header_count = 1};
    call_and_wait(&w, &away, &a); // the name is resolved by us, not by curl
    assert_true(str_starts(err_str(&a.err), S("dial tcp: lookup localhost.test")));
    away.url = web_url(&w, "/redirect/302?/headers");
    call_and_wait(&w, &away, &a);
    assert_true(str_find_str(buf_str(&a.body), S("Authorization: Bearer x")) != STR_NONE);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void endless_redirects_stop_after_ten(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct script s;
    script_init(&s, &l, "HTTP/1.1 302 Found\r\nLocation: /x\r\nContent-Length: 0\r\n\r\n");
    struct answer a = {0};
    script_call(&s, (struct http_request){0}, &a);
    check_err(&a.err, "stopped after 10 redirects");
    assert_int_equal(s.requests, 11);
    answer_done(&a);
    script_done(&s);
    loop_done(&l);
}

static void the_policy_decides_what_a_redirect_does_to_a_body(UNUSED void **state)
{
    static const int STATUSES[] = {301, 302, 303, 307, 308};
    static const struct {
        struct http_request request;
        const char *want; // for each status: R is repeated, G a GET, - refused
    } CASES[] = {
        {{.method = {"POST", 4}, .body = {"b", 1}}, "---RR"},
        {{.method = {"GET", 3}, .body = {"b", 1}}, "---RR"},
        {{.method = {"DELETE", 6}}, "---RR"},
        {{.method = {"GET", 3}}, "RRRRR"},
        {{.method = {"PUT", 3}, .body = {"b", 1}, .redirect_policy = HTTP_REDIRECT_TO_RESULT},
         "--GRR"},
        {{.method = {"PUT", 3},
          .body = {"b", 1},
          .redirect_policy = HTTP_REDIRECT_TO_RESULT,
          .is_body_optional = true},
         "--GRR"},
        {{.method = {"POST", 4}, .body = {"b", 1}, .redirect_policy = HTTP_REDIRECT_AS_GET},
         "GGGRR"},
        {{.method = {"POST", 4}, .body = {"b", 1}, .redirect_policy = HTTP_REDIRECT_QUERY},
         "RRGRR"},
        {{.method = {"POST", 4}, .redirect_policy = HTTP_REDIRECT_QUERY}, "GGGRR"},
    };
    struct loop l;
    struct web w;
    struct answer a = {0};
    loop_init(&l);
    web_init(&w, &l);
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        char got[ARRAY_LEN(STATUSES)], path[64];
        for (size_t j = 0; j < ARRAY_LEN(STATUSES); j++) {
            struct http_request request = CASES[i].request;
            snprintf(path, sizeof(path), "/redirect/%d?/echo?q", STATUSES[j]);
            request.url = web_url(&w, path);
            call_and_wait(&w, &request, &a);
            assert_true(a.status == 200 || a.err.code == ERR_REDIRECT);
            bool is_same = str_eq(buf_str(&w.last_method), request.method) &&
                           str_eq(buf_str(&a.body), request.body);
            got[j] = *(a.status == 0 ? "-" : is_same ? "R" : "G");
        }
        check_str(str_from(got, sizeof(got)), str_c(CASES[i].want));
    }
    struct http_request query = {.url = web_url(&w, "/redirect/308?/echo"),
                                 .redirect_policy = HTTP_REDIRECT_QUERY};
    call_and_wait(&w, &query, &a);
    check_err(&a.err, "redirect 308 to another URL on the same host not accepted, because it would "
                      "drop the query "
                      "string; configure the final URL, or valid credentials if the redirect leads "
                      "to a login page");
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void only_public_headers_follow_to_another_host(UNUSED void **state)
{
    struct loop l;
    struct web w;
    struct answer a = {0};
    char path[128];
    loop_init(&l);
    web_init(&w, &l);
    snprintf(path, sizeof(path), "/redirect/307?http://localhost:%u/headers", w.addr.port);
    const struct http_header headers[] = {{S("Authorization"), S("Bearer secret")},
                                          {S("X-Api-Key"), S("secret")},
                                          {S("x-scope-orgid"), S("7")}};
    struct http_request request = {
        .url = web_url(&w, path), .headers = headers, .header_count = ARRAY_LEN(headers)};
    call_and_wait(&w, &request, &a);
    assert_int_equal(a.status, 200);
    assert_true(str_find_str(buf_str(&a.body), S("x-scope-orgid: 7")) != STR_NONE);
    assert_true(str_find_str(buf_str(&a.body), S("secret")) == STR_NONE);
    assert_true(str_find_str(buf_str(&a.body), S("Referer")) == STR_NONE);

    request.body = S("client_secret=secret");
    request.is_body_secret = true;
    w.handled = 0;
    call_and_wait(&w, &request, &a);
    assert_int_equal(a.err.code, ERR_REDIRECT);
    assert_int_equal(w.handled, 1);
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

static void a_broken_body_fails_only_a_request_that_needs_it(UNUSED void **state)
{
    static const struct {
        const char *response;
        bool closes;
        int status;
        const char *body;
    } CASES[] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nok", true, 200, "ok"},
        {"HTTP/1.1 400 No\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nno\r\n", true, 400, "no"},
        {"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 5\r\n\r\nplain", true, 200,
         ""},
        {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ntoo large", true, 200, NULL},
        {"HTTP/1.1 202 OK\r\n\r\nok", false, 202, "ok"}, // never ends
        {"HTTP/1.1 200 OK\r\nX-A: 1\r\n", true, 0, ""},
    };
    struct loop l;
    struct script s;
    struct answer a = {0};
    loop_init(&l);
    script_init(&s, &l, NULL);
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        s.answer = CASES[i].response;
        s.closes = CASES[i].closes;
        script_call(&s, (struct http_request){.response_bytes_max = 8, .timeout = DUR_MS(300)}, &a);
        assert_int_equal(a.status, 0);
        script_call(&s, (struct http_request){.response_bytes_max = 8, .is_body_optional = true},
                    &a);
        assert_int_equal(a.status, CASES[i].status);
        if (CASES[i].body)
            check_str(buf_str(&a.body), str_c(CASES[i].body));
    }
    answer_done(&a);
    script_done(&s);
    loop_done(&l);
}

static void urls_take_the_form_that_is_sent(UNUSED void **state)
{
    static const char *const CASES[][2] = {
        {"HTTPS://me:pw@B\u00fccher.test:08443?a b#c", "https://xn--bcher-kva.test:08443/?a%20b"},
        {"http://b%C3%BCcher.test:/a%2Fb", "http://xn--bcher-kva.test/a%2Fb"},
        {"http://[::1]/Disk 95% full", "http://[::1]/Disk%2095%25%20full"},
        {"http://a/b\n", "net/url: invalid control character in URL"},
        {"http://a%2Fb/", "invalid user info, host or port in URL"},
        {"http://me:secret/x@a/", "invalid user info, host or port in URL"},
        {"/a?to=http://b/", "unsupported protocol scheme \"\""},
    };
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct http_url url;
        struct err err = ERR_INIT;
        bool ok = http_url_parse(str_c(CASES[i][0]), &mem, &url, &err);
        check_str(ok ? str_c(url.text) : err_str(&err), str_c(CASES[i][1]));
    }
}

// The server answers one request per connection and closes it as the second one comes.
static void a_stale_connection_costs_nothing(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct script s;
    script_init(&s, &l, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
    s.closes_after = 1;
    struct answer a = {0};
    for (int i = 1; i <= 5; i++) {
        script_call(&s, (struct http_request){0}, &a);
        assert_int_equal(a.status, 200);
    }
    assert_int_equal(s.accepted, 5);
    assert_int_equal(s.requests, 9); // each but the first was sent twice
    answer_done(&a);
    script_done(&s);
    loop_done(&l);
}

static void interim_answers_are_skipped_and_gzip_is_decoded(void **state)
{
    (void)state;
    struct loop l;
    loop_init(&l);
    struct script s;
    script_init(&s, &l,
                "HTTP/1.1 103 Early Hints\r\nX-Early: 1\r\n\r\n"
                "HTTP/1.1 200 OK\r\nX-Late: 2\r\nContent-Length: 2\r\n\r\nok");
    struct answer a = {0};
    script_call(&s, (struct http_request){0}, &a);
    assert_int_equal(a.status, 200);
    check_str(buf_str(&a.headers), S("X-Late: 2\nContent-Length: 2\n"));
    script_done(&s);

    // gzip of "hi", stored; the text ends at the NUL of its header, so it is sent in pieces.
    static const unsigned char GZIP[] = {0x1f, 0x8b, 8,    0, 0,    0,    0,   0,   0,
                                         3,    1,    2,    0, 0xfd, 0xff, 'h', 'i', 0xac,
                                         0x2a, 0x93, 0xd8, 2, 0,    0,    0};
    struct web w;
    web_init(&w, &l);
    web_call(&w, "GET", "/hold", S(""), &a);
    loop_wait(&l, &w.held_count, 1);
    const struct http_header headers[] = {{S("Content-Encoding"), S("gzip")}};
    w.held[0]->reply(w.held[0], &(struct http_reply){.status = 200,
                                                     .headers = headers,
                                                     .header_count = 1,
                                                     .body = str_from(GZIP, sizeof(GZIP))});
    loop_wait(&l, &a.count, 2);
    check_err(&a.err, "");
    check_str(buf_str(&a.body), S("hi"));
    assert_true(str_find_str(buf_str(&a.headers), S("Content-")) == STR_NONE);
    web_done(&w);
    answer_done(&a);
    loop_done(&l);
}

int test_http_client(void);
static void a_later_request_does_not_keep_the_connections_of_a_burst(UNUSED void **state)
{
    struct loop l;
    loop_init(&l);
    struct web w;
    web_init(&w, &l);
    struct answer a = {0};
    struct http_request request = {
        .method = S("POST"), .url = web_url(&w, "/echo"), .is_metered = true};
    for (int i = 0; i < HTTP_BURST_CALLS_MIN; i++)
        env_http(l.env, &request, on_answer, &a);
    loop_wait(&l, &a.count, HTTP_BURST_CALLS_MIN);
    for (int kept = 0; kept <= 1; kept++) { // the second time, the burst is forgotten
        call_and_wait(&w, &request, &a);
        assert_int_equal(a.status, 200);
        fire_timers_of_next(&l, DUR_SECONDS(HTTP_CONNECTION_AGE_S - 10));
        assert_int_equal(l.env->metered.connections, kept);
    }
    answer_done(&a);
    web_done(&w);
    loop_done(&l);
}

int test_http_client(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_look_like_gos),
        cmocka_unit_test(every_method_works_with_and_without_body),
        cmocka_unit_test(connections_are_kept_and_many_calls_share_them),
        cmocka_unit_test(idle_connections_close_without_a_further_request),
        cmocka_unit_test(timeouts_count_from_the_call_on),
        cmocka_unit_test(a_request_is_asked_for_once_more_before_it_leaves),
        cmocka_unit_test(slow_answers_delay_only_whoever_asked),
        cmocka_unit_test(a_pool_that_hangs_delays_no_other_call),
        cmocka_unit_test(a_cancelled_call_is_never_heard_of),
        cmocka_unit_test(callbacks_may_cancel_and_ask),
        cmocka_unit_test(an_answer_in_front_of_a_reset_is_read),
        cmocka_unit_test(failures_name_their_cause),
        cmocka_unit_test(responses_have_limits),
        cmocka_unit_test(only_small_responses_pass_a_full_budget),
        cmocka_unit_test(a_full_budget_limits_connections_but_not_paced_requests),
        cmocka_unit_test(response_headers_have_a_limit),
        cmocka_unit_test(a_folded_first_header_does_not_continue_an_earlier_response),
        cmocka_unit_test(redirects_are_followed_as_in_go),
        cmocka_unit_test(endless_redirects_stop_after_ten),
        cmocka_unit_test(the_policy_decides_what_a_redirect_does_to_a_body),
        cmocka_unit_test(only_public_headers_follow_to_another_host),
        cmocka_unit_test(a_broken_body_fails_only_a_request_that_needs_it),
        cmocka_unit_test(urls_take_the_form_that_is_sent),
        cmocka_unit_test(a_stale_connection_costs_nothing),
        cmocka_unit_test(interim_answers_are_skipped_and_gzip_is_decoded),
        cmocka_unit_test(a_later_request_does_not_keep_the_connections_of_a_burst),
    };
    return run_group("base/io/http_client", tests);
}
