// SPDX-License-Identifier: Apache-2.0
#include "vmalert/datasource/datasource_listing.h"

#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "vmalert/datasource/datasource_request.h"

#define SUCCESS(rest) "{\"status\":\"success\"," rest "}"

static void responses(UNUSED void **state)
{
    static const char *const CASES[][2] = {
        {SUCCESS("\"data\":[\"a\",\"b\\n\"],\"warnings\":[\"w\"]"), "a;b\n;"},
        {SUCCESS("\"data\":null"), ""},
        {SUCCESS("\"isPartial\":true,\"data\":[]"), "partial"},
        {SUCCESS("\"data\":{\"m\":[{\"help\":\"h\",\"type\":\"gauge\"},{\"type\":\"counter\"}]}"),
         "gauge;counter;"},
        {"{\"status\":\"error\",\"error\":\"no\"}", "response status \"error\": \"no\""},
        {SUCCESS("\"data\":[1]"), "the response is not a JSON list of names"},
        {SUCCESS("\"data\":{\"resultType\":\"vector\"}"),
         "the response is not a JSON list of names"},
        {"<html>", "the response is not a JSON list of names"},
    };
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct query_listing listing = {0};
        struct err err = ERR_INIT;
        struct buf got = {.mem = &mem};
        datasource_listing_parse(str_c(CASES[i][0]), &mem, &listing, &err);
        for (size_t j = 0; j < listing.count; j++)
            buf_printf(&got, "%.*s;", STR(listing.names[j]));
        buf_put(&got, listing.is_partial ? S("partial") : err_str(&err));
        check_str(buf_str(&got), str_c(CASES[i][1]));
    }
}

static void a_long_list_is_cut(UNUSED void **state)
{
    defer(arena_done) struct arena mem = {0};
    struct buf body = {.mem = &mem};
    struct query_listing listing = {0};
    buf_put(&body, S("{\"status\":\"success\",\"data\":[\"\""));
    for (size_t i = 0; i < LISTING_NAMES_MAX; i++)
        buf_put(&body, S(",\"a\""));
    buf_put(&body, S("]}"));
    assert_true(datasource_listing_parse(buf_str(&body), &mem, &listing, NULL));
    assert_int_equal(listing.count, LISTING_NAMES_MAX);
}

static void requests(UNUSED void **state)
{
    defer(arena_done) struct arena mem = {0};
    defer(fake_env_done) struct fake_env fake;
    fake_env_init(&fake);
    struct datasource_target target = {.opt.has_tenants = true};
    assert_true(url_parse(S("http://ds/p"), &mem, &target.base, NULL));
    struct query_request query = {
        .kind = QUERY_LABEL_VALUES,
        .expr = S("up"),
        .label = S("job"),
        .tenant = S("1:2"),
        .end = DUR_DAYS(1),
        .params = &(struct url_params){&(struct url_param){S("extra_label"), S("a=b")}, 1}};
    struct datasource_request request = datasource_request_of(&fake.env, &target, &query, &mem);
    check_str(request.method, S("GET"));
    check_str(request.url, S("http://ds/p/select/1:2/prometheus/api/v1/label/job/values?"
                             "end=1970-01-02T00%3A00%3A00Z&extra_label=a%3Db&limit=100000&"
                             "match%5B%5D=up&start=1970-01-01T00%3A00%3A00Z"));
    query.kind = QUERY_METRIC_TYPES;
    target.opt.has_tenants = false;
    check_str(datasource_request_of(&fake.env, &target, &query, &mem).url,
              S("http://ds/p/api/v1/metadata?extra_label=a%3Db&metric=up"));
    target.opt.no_path_append = true;
    assert_false(datasource_request_check(&target, &query, NULL));
}

int test_datasource_listing(void);
int test_datasource_listing(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(responses),
        cmocka_unit_test(a_long_list_is_cut),
        cmocka_unit_test(requests),
    };
    return run_group("datasource_listing", tests);
}
