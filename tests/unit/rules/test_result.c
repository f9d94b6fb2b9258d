// SPDX-License-Identifier: Apache-2.0
#include "rules/query/result.h"

#include "tests/support/check.h"

static bool parse(const char *type, const char *result, bool is_range, struct arena *mem,
                  struct query_result *ret, struct err *err)
{
    str body =
        arena_printf(mem, "{\"status\":\"success\",\"data\":{\"resultType\":\"%s\",\"result\":%s}}",
                     type, result);
    return result_parse_prometheus(body, is_range, mem, &(struct quota){0}, ret, err);
}

static void check_answer(const char *type, const char *result, bool is_range, const char *want)
{
    struct arena mem = {0};
    struct query_result got;
    struct err err = ERR_INIT;
    bool ok = parse(type, result, is_range, &mem, &got, &err);
    check_err(&err, want);
    assert_true(ok == (want[0] == 0));
    arena_done(&mem);
}

static void instant_series_need_labels(void **state)
{
    (void)state;
    check_answer("vector", "[{\"metric\":{},\"value\":[1,\"1\"]}]", false, "");
    check_answer("vector", "[{\"value\":[1,\"1\"]}]", false,
                 "failed to decode response: series 0: no `metric` object");
    check_answer("vector", "[{\"metric\":[\"a\"],\"value\":[1,\"1\"]}]", false,
                 "failed to decode response: series 0: labels must be an object");
    check_answer("matrix", "[{\"values\":[[1,\"1\"]]}]", true, "");
}

static void a_result_is_a_list(void **state)
{
    (void)state;
    check_answer("vector", "{}", false, "failed to decode response: the result must be an array");
    check_answer("vector", "null", false, "");
    check_answer("matrix", "{}", true, "failed to decode response: the result must be an array");
    check_answer("matrix", "null", true, "");
}

static void a_value_is_a_number_in_range(void **state)
{
    (void)state;
    static const char *const FINE[] = {"+Inf", "-inf", "Infinity", "NaN", "1e3", "1e-400", "-0"};
    static const char *const TOO_LARGE[] = {"1e400", "-1e309", "0x1p1024"};
    struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(FINE); i++)
        check_answer("scalar", arena_printf(&mem, "[1,\"%s\"]", FINE[i]).p, false, "");
    for (size_t i = 0; i < ARRAY_LEN(TOO_LARGE); i++)
        check_answer("scalar", arena_printf(&mem, "[1,\"%s\"]", TOO_LARGE[i]).p, false,
                     arena_printf(&mem, "failed to decode response: value \"%s\" is out of range",
                                  TOO_LARGE[i])
                         .p);
    check_answer("scalar", "[1,\"one\"]", false,
                 "failed to decode response: cannot parse value \"one\"");
    arena_done(&mem);
}

static void graphite_answers_with_a_list(void **state)
{
    (void)state;
    struct arena mem = {0};
    struct query_result got;
    struct err err = ERR_INIT;
    assert_false(result_parse_graphite(S("{\"a\":1}"), &mem, &(struct quota){0}, &got, &err));
    check_err(&err, "failed to decode response: the response must be an array");
    err_clear(&err);
    assert_true(result_parse_graphite(
        S("[{\"tags\":{\"a\":\"b\"},\"datapoints\":[[1,10],[2,20],[null,30]]},"
          "{\"datapoints\":[]},{\"datapoints\":[[null,10]]}]"),
        &mem, &(struct quota){0}, &got, &err));
    assert_int_equal(got.count, 1);
    assert_true(got.series[0].samples[0].value == 2);
    assert_int_equal(got.series[0].samples[0].ts_ms, 20000);
    arena_done(&mem);
}

static void what_go_decodes_is_accepted(void **state)
{
    (void)state;
    static const struct {
        const char *body;
        int count; // -1: an error
    } CASES[] = {
        {"{\"status\":\"success\",\"data\":{\"result\":null,\"resultType\":\"vector\"}}", 0},
        {"{\"status\":\"success\",\"data\":{\"resultType\":\"vector\"}}", -1},
        {"{\"status\":\"success\",\"data\":null}", -1},
        {"{\"Status\":\"success\",\"Data\":{\"ResultType\":\"scalar\",\"Result\":[1,\"1\"]}}", 1},
        {"{\"status\":\"success\",\"data\":{\"resultType\":\"vector\",\"result\":[]},\"stats\":"
         "null,\"warnings\":null,\"isPartial\":null}\n{}",
         0},
        {"{\"status\":\"success\",\"data\":{\"resultType\":\"vector\",\"result\":[{\"metric\":null,"
         "\"value\":[1,\"1\"]},{\"metric\":{\"a\":null,\"b\":\"c\"},\"value\":[1,\"1\"]}]}}",
         2},
    };
    defer(arena_done) struct arena mem = {0};
    struct query_result r;
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        bool ok = result_parse_prometheus(str_c(CASES[i].body), false, &mem, &(struct quota){0}, &r,
                                          NULL);
        assert_int_equal(ok ? (int)r.count : -1, CASES[i].count);
    }
    assert_true(result_parse_graphite(S("null"), &mem, &(struct quota){0}, &r, NULL));
    assert_int_equal(r.count, 0);
}

static void members_come_in_any_order(void **state)
{
    (void)state;
    char body[] = "{\"data\":{\"result\":[{\"value\":[2.9,\"3\"],\"x\":[{}],\"metric\":{\"b\":"
                  "\"\\u00e4\",\"a\":\"1\"}}],\"resultType\":\"vector\"},\"status\":\"success\"}";
    defer(arena_done) struct arena mem = {0};
    struct query_result r;
    for (size_t n = 0; n < strlen(body); n++) {
        struct err err = ERR_INIT;
        assert_false(
            result_parse_prometheus(str_from(body, n), false, &mem, &(struct quota){0}, &r, &err));
        check_str(err_str(&err), S("failed to decode response: unexpected EOF in JSON input"));
    }
    assert_true(result_parse_prometheus(str_c(body), false, &mem, &(struct quota){0}, &r, NULL));
    memset(body, 0, sizeof(body));
    assert_int_equal(r.count, 1);
    assert_int_equal(r.series->samples->ts_ms, 2000);
    check_str(r.series->labels[0].value, S("1"));
    check_str(r.series->labels[1].value, S("ä"));
}

// The warning follows more harmless ones than are kept, and precedes "isPartial".
static bool is_partial_with(const char *warning)
{
    defer(arena_done) struct arena mem = {0};
    struct buf body = {.mem = &mem};
    struct query_result r;
    buf_put(&body, S("{\"status\":\"success\",\"warnings\":["));
    for (int i = 0; i < RESULT_NOTES_MAX; i++)
        buf_put(&body, S("\"PromQL info: harmless\","));
    buf_printf(&body,
               "\"%s\"],\"infos\":[\"no error\"],\"isPartial\":false,"
               "\"data\":{\"resultType\":\"vector\",\"result\":[]}}",
               warning);
    assert_true(result_parse_prometheus(buf_str(&body), false, &mem, &(struct quota){0}, &r, NULL));
    return r.is_partial;
}

static void a_warning_about_a_failure_makes_a_response_partial(void **state)
{
    (void)state;
    assert_true(is_partial_with("receive series from Addr: b:10901: rpc error: code = Unknown"));
    assert_true(is_partial_with("fetch series for {site=b} Addr: b:10901: boom"));
    assert_true(is_partial_with("failed to receive any data in 5s from Addr: b:10901"));
    assert_true(is_partial_with("No StoreAPIs matched for this query"));
    assert_true(is_partial_with("remote_read: dial tcp 10.0.0.1:80: connection refused"));
    assert_true(is_partial_with("results truncated due to limit"));
    assert_true(is_partial_with("Store b is UNAVAILABLE"));
    assert_false(is_partial_with("PromQL info: metric might not be a counter: http_errors"));
    assert_false(is_partial_with("PromQL warning: bucket label le is missing for failures"));
    assert_false(is_partial_with("remote query warning (b:10901): PromQL info: about errors"));
    assert_false(is_partial_with("metric might not be a counter: \\\"http_errors\\\""));
    assert_false(is_partial_with("this function is deprecated"));
}

static void a_native_histogram_gives_its_count(void **state)
{
    (void)state;
    defer(arena_done) struct arena mem = {0};
    struct query_result got;
    assert_true(parse(
        "matrix", "[{\"values\":[[2,\"5\"]],\"histograms\":[[1,{\"sum\":\"1\",\"count\":\"7\"}]]}]",
        true, &mem, &got, NULL));
    assert_true(got.has_histograms);
    assert_int_equal(got.series->sample_count, 2);
    assert_true(got.series->samples[0].value == 7 && got.series->samples[1].value == 5);
    check_answer("vector", "[{\"metric\":{},\"histogram\":[1,{}]}]", false,
                 "failed to decode response: series 0: a histogram must be [timestamp, {\"count\": "
                 "\"value\"}]");
}

int test_result(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_go_decodes_is_accepted),
        cmocka_unit_test(members_come_in_any_order),
        cmocka_unit_test(instant_series_need_labels),
        cmocka_unit_test(a_result_is_a_list),
        cmocka_unit_test(a_warning_about_a_failure_makes_a_response_partial),
        cmocka_unit_test(a_value_is_a_number_in_range),
        cmocka_unit_test(graphite_answers_with_a_list),
        cmocka_unit_test(a_native_histogram_gives_its_count),
    };
    return run_group("result", tests);
}
