// SPDX-License-Identifier: Apache-2.0
#include "vmalert/datasource/datasource_http.h"

#include "base/env/http_client.h"
#include "base/env/work.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

// A world in which requests are noted and answered by the test.
struct wire {
    struct fake_env fake;
    struct env_ops ops;
    http_done_fn *on_done;
    bool (*on_piece)(void *owner, str piece);
    void *owner;
    dur_ns timeout;
    const void *requester;
    struct buf error; // of the query
    size_t found;
    void (*run)(void *job); // on a worker
    void (*on_run)(void *job);
    void *job;
};

static struct http_call *wire_http(struct env *e, const struct http_request *r,
                                   http_done_fn *on_done, void *owner)
{
    struct wire *w = container_of(e, struct wire, fake.env);
    w->on_done = on_done;
    w->on_piece = r->on_piece;
    w->owner = owner;
    w->timeout = r->timeout;
    w->requester = r->requester;
    return (struct http_call *)w;
}

static void on_query(void *owner, const struct query_outcome *outcome, const struct err *err)
{
    struct wire *w = owner;
    buf_put(&w->error, err_str(err));
    w->found += outcome->result ? outcome->result->count : 0;
}

static void a_query_has_a_deadline_for_both_tries(void **state)
{
    (void)state;
    static const struct {
        dur_ns flag, interval, want;
    } CASES[] = {
        {0, DUR_SECONDS(1), DUR_MINUTES(5)},
        {0, DUR_MINUTES(2), DUR_MINUTES(20)},
        {0, DUR_MAX, DUR_MAX},
        {DUR_SECONDS(40), DUR_MINUTES(2), DUR_SECONDS(40)},
    };
    struct wire w = {0};
    fake_env_init(&w.fake);
    w.ops = *w.fake.env.ops;
    w.ops.http = wire_http;
    w.fake.env.ops = &w.ops;
    w.fake.mono = 0;
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct err err = ERR_INIT;
        struct http_datasource *d =
            http_datasource_new(&w.fake.env,
                                &(struct http_datasource_options){.url = S("http://ds"),
                                                                  .query_timeout = CASES[i].flag},
                                &err);
        struct datasource ds = http_datasource_interface(d);
        struct query_request request = {
            .expr = S("up"), .interval = CASES[i].interval, .requester = &w};
        w.fake.mono = 0;
        ds.start(ds.owner, &request, on_query, &w);
        assert_int_equal(w.timeout, CASES[i].want);
        assert_ptr_equal(w.requester, &w);

        w.fake.mono = DUR_SECONDS(15);
        err_set(&err, ERR_NETWORK, "read: connection timed out");
        err_refine(&err, ERR_DETAIL_CUT_OFF);
        w.on_done(w.owner, NULL, &err);
        assert_int_equal(w.timeout, CASES[i].want - DUR_SECONDS(15));
        assert_int_equal(w.error.n, 0);

        err_set(&err, ERR_TIMEOUT, "context deadline exceeded");
        w.on_done(w.owner, NULL, &err);
        assert_true(str_ends(buf_str(&w.error), S("context deadline exceeded")));
        buf_clear(&w.error);
        http_datasource_free(d);
    }
    buf_done(&w.error);
    fake_env_done(&w.fake);
}

static void wire_work(struct env *e, enum work_class class, void (*run)(void *job),
                      void (*on_run)(void *job), void *job)
{
    struct wire *w = container_of(e, struct wire, fake.env);
    (void)class;
    w->run = run;
    w->on_run = on_run;
    w->job = job;
}

static void put_answer(struct buf *b, size_t series)
{
    buf_put(b, S("{\"status\":\"success\",\"data\":{\"resultType\":\"vector\",\"result\":["));
    for (size_t i = 0; i < series; i++)
        buf_printf(b, "%s{\"metric\":{\"host\":\"h%zu\"},\"value\":[1,\"1\"]}", i ? "," : "", i);
    buf_put(b, S("]}}"));
}

static void a_large_answer_is_read_by_a_worker(void **state)
{
    (void)state;
    enum { SERIES = 5000 };
    struct wire w = {0};
    struct err err = ERR_INIT;
    fake_env_init(&w.fake);
    w.ops = *w.fake.env.ops;
    w.ops.http = wire_http;
    w.ops.work = wire_work;
    w.fake.env.ops = &w.ops;
    struct http_datasource *d = http_datasource_new(
        &w.fake.env, &(struct http_datasource_options){.url = S("http://ds")}, &err);
    struct datasource ds = http_datasource_interface(d);
    const struct query_request request = {.expr = S("up")};
    for (int i = 0; i < 3; i++) {
        struct buf text = {0};
        put_answer(&text, SERIES);
        text.n -= i == 2; // cut short
        struct query *q = ds.start(ds.owner, &request, on_query, &w);
        assert_true(w.on_piece(w.owner, buf_str(&text)));
        w.on_done(w.owner, &(struct http_response){.status = 200}, &err);
        buf_done(&text);
        assert_int_equal(w.found, i ? SERIES : 0);
        if (i == 1)
            ds.cancel(q); // nobody hears of it
        w.run(w.job);
        w.on_run(w.job);
        assert_int_equal(w.found, SERIES);
    }
    assert_true(str_starts(buf_str(&w.error), S("error parsing response from \"http://ds/")));
    buf_done(&w.error);
    http_datasource_free(d);
    fake_env_done(&w.fake);
}

int test_datasource_http(void);
int test_datasource_http(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_query_has_a_deadline_for_both_tries),
                                       cmocka_unit_test(a_large_answer_is_read_by_a_worker)};
    return run_group("datasource_http", tests);
}
