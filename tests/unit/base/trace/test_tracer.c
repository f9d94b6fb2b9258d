// SPDX-License-Identifier: Apache-2.0
#include "base/text/codec/gzip.h"
#include "base/trace/tracer_internal.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

struct rig {
    struct fake_env fake;
    struct env_ops ops;
    struct metrics *metrics;
    struct tracer *t;
    http_done_fn *on_done; // of the request under way; NULL: none
    bool is_drained;
};

static struct http_call *start_call(struct env *e, const struct http_request *request,
                                    http_done_fn *on_done, UNUSED void *owner)
{
    struct rig *r = container_of(e, struct rig, fake.env);
    assert_null(r->on_done);
    assert_in_range(request->body.n, 1, TRACER_BATCH_BYTES + 4096);
    r->on_done = on_done;
    return (struct http_call *)r;
}

static void cancel_call(struct http_call *call)
{
    ((struct rig *)call)->on_done = NULL;
}

static void answer(struct rig *r, int status)
{
    fake_env_advance(&r->fake, DUR_MINUTES(1));
    assert_non_null(r->on_done);
    take (&r->on_done)(r->t, &(struct http_response){.status = status}, NULL);
}

static void rig_init(struct rig *r, double fraction)
{
    *r = (struct rig){.metrics = metrics_new()};
    fake_env_init(&r->fake);
    r->ops = *r->fake.env.ops;
    r->ops.http = start_call;
    r->ops.http_cancel = cancel_call;
    r->fake.env.ops = &r->ops;
    r->t = tracer_new(&r->fake.env, r->metrics, S("s"), S("v"), S("h"));
    tracer_configure(r->t, &(struct tracer_options){.endpoint = S("c"),
                                                    .sampling_fraction = fraction,
                                                    .http = &(struct httpconf){0}});
}

static void rig_done(struct rig *r)
{
    tracer_free(r->t);
    metrics_free(r->metrics);
    fake_env_done(&r->fake);
}

static size_t count_traced(struct rig *r, const char *traceparent, size_t tries)
{
    size_t count = 0;
    while (tries-- > 0) {
        struct span *s = span_begin(r->t, str_c(traceparent), SPAN_SERVER, "a span of some length");
        count += s != NULL;
        span_end(s);
    }
    return count;
}

#define IDS "-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-"

static void a_good_parent_decides_and_else_the_fraction(void **state)
{
    (void)state;
    static const char *const BAD[] = {"",
                                      "ff" IDS "01",
                                      "00" IDS "01-x",
                                      "01" IDS "01x",
                                      "00" IDS "1",
                                      "00" IDS "0B",
                                      "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01"};
    struct rig r;
    rig_init(&r, 0.25);
    assert_int_equal(count_traced(&r, "00" IDS "01", 100), 100);
    assert_int_equal(count_traced(&r, "01" IDS "03-x", 100), 100);
    assert_int_equal(count_traced(&r, "00" IDS "02", 100), 0);
    for (size_t i = 0; i < ARRAY_LEN(BAD); i++)
        assert_in_range(count_traced(&r, BAD[i], 1000), 200, 300);
    rig_done(&r);
}

static void what_waits_is_bounded_and_all_is_counted(void **state)
{
    (void)state;
    struct rig r;
    rig_init(&r, 1);
    count_traced(&r, "", 70000);
    assert_true(r.t->dropped->value > 0);
    while (r.t->waiting.n > 0)
        answer(&r, 200);
    assert_int_equal(r.t->exported->value + r.t->dropped->value, 70000);
    rig_done(&r);
}

static void rejected_spans_count_as_dropped(void **state)
{
    (void)state;
    const str two_rejected = S("\x0a\x06\x08\x02\x12\x02no");
    defer(buf_done) struct buf framed = {0}, compressed = {0};
    buf_put(&framed, S("\0\0\0\0\x08"));
    buf_put(&framed, two_rejected);
    buf_put(&compressed, S("\1\0\0\0\x20"));
    buf_put_gzip(&compressed, two_rejected);
    const struct {
        str body;
        bool is_grpc;
        int dropped;
    } cases[] = {{two_rejected, false, 2},
                 {buf_str(&framed), true, 2},
                 {buf_str(&compressed), true, 2},
                 {S("\x0a\x02\x08\x7f"), false, 5},
                 {S("\x0a\x04\x12\x02hm"), false, 0},
                 {S("{\"partialSuccess\":{}}"), false, 0},
                 {S("\1\0\0\0\3bad"), true, 0}};
    const struct http_header ok = {S("grpc-status"), S("0")};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig r;
        rig_init(&r, 1);
        r.t->is_grpc = cases[i].is_grpc;
        count_traced(&r, "", 5);
        fake_env_advance(&r.fake, DUR_MINUTES(1));
        const struct http_response response = {
            .status = 200, .headers = &ok, .header_count = 1, .body = cases[i].body};
        take (&r.on_done)(r.t, &response, NULL);
        assert_int_equal(r.t->dropped->value, cases[i].dropped);
        assert_int_equal(r.t->exported->value, 5 - cases[i].dropped);
        assert_int_equal(r.t->waiting.n, 0);
        rig_done(&r);
    }
}

static void on_drained(void *owner)
{
    ((struct rig *)owner)->is_drained = true;
}

static void patience_has_an_end(void **state)
{
    (void)state;
    struct rig r;
    rig_init(&r, 1);
    count_traced(&r, "", 1);
    answer(&r, 400);
    assert_int_equal(r.t->dropped->value, 1);
    count_traced(&r, "", 1);
    for (int i = 0; i < TRACER_ATTEMPTS_MAX; i++)
        answer(&r, 503);
    assert_int_equal(r.t->dropped->value, 2);
    count_traced(&r, "", 1);
    tracer_drain(r.t, on_drained, &r);
    fake_env_settle(&r.fake);
    assert_true(r.on_done && !r.is_drained);
    fake_env_advance(&r.fake, TRACER_DRAIN_MAX);
    assert_true(r.is_drained);
    rig_done(&r);
}

int test_tracer(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_good_parent_decides_and_else_the_fraction),
        cmocka_unit_test(what_waits_is_bounded_and_all_is_counted),
        cmocka_unit_test(rejected_spans_count_as_dropped),
        cmocka_unit_test(patience_has_an_end),
    };
    return run_group("tracer", tests);
}
