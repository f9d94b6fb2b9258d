// SPDX-License-Identifier: Apache-2.0
#include "tests/support/check.h"
#include "vmalert/web/web_merge.h"

#define GROUP(at, health)                                                                          \
    "{\"name\":\"g\",\"lastEvaluation\":\"" at "\",\"rules\":[{\"health\":\"" health "\"}]}"
#define LISTING(group) S("{\"data\":{\"groups\":[" group "]}}")

static void a_replica_without_datasource_does_not_hide_the_others(void **state)
{
    (void)state;
    defer(buf_done) struct buf out = {0};
    struct web_merge m = {.name = S("groups")};
    assert_true(web_merge_add(&m, LISTING(GROUP("1", "ok")), NULL));
    assert_true(web_merge_add(&m, LISTING(GROUP("3", "err")), NULL));
    assert_true(web_merge_add(&m, LISTING(GROUP("2", "ok")), NULL));
    assert_true(web_merge_put(&m, 0, 0, &out, NULL));
    assert_true(str_find_str(buf_str(&out), S("[" GROUP("2", "ok") "]")) != STR_NONE);
    web_merge_done(&m);
}

static void a_broken_response_adds_nothing(UNUSED void **state)
{
    const str bodies[] = {S("{}"), S("{\"data\":{}}"), LISTING(GROUP("1", "ok") ",1")};
    for (size_t i = 0; i < ARRAY_LEN(bodies); i++) {
        defer(web_merge_done) struct web_merge m = {.name = S("groups")};
        struct err err = ERR_INIT;
        assert_false(web_merge_add(&m, bodies[i], &err));
        check_err(&err, "its response is not a list of groups");
        assert_int_equal(m.count, 0);
    }
}

int test_web_merge(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_without_datasource_does_not_hide_the_others),
        cmocka_unit_test(a_broken_response_adds_nothing),
    };
    return run_group("web_merge", tests);
}
