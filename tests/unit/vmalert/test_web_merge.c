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
    struct web_merge m = {.of_groups = true};
    assert_true(web_merge_add(&m, LISTING(GROUP("1", "ok")), NULL));
    assert_true(web_merge_add(&m, LISTING(GROUP("3", "err")), NULL));
    assert_true(web_merge_add(&m, LISTING(GROUP("2", "ok")), NULL));
    assert_true(web_merge_put(&m, 0, 0, &out, NULL));
    assert_true(str_find_str(buf_str(&out), S("[" GROUP("2", "ok") "]")) != STR_NONE);
    web_merge_done(&m);
}

int test_web_merge(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_without_datasource_does_not_hide_the_others),
    };
    return run_group("web_merge", tests);
}
