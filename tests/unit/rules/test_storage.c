// SPDX-License-Identifier: Apache-2.0
// What VictoriaMetrics makes of what it stores.
#include <math.h>

#include "rules/metricsql/eval/storage_order.h"
#include "rules/metricsql/eval/stored_value.h"
#include "rules/query/result.h"
#include "tests/support/check.h"

static void numbers_keep_so_many_digits(void **state)
{
    (void)state;
    static const struct {
        double x, want;
    } CASES[] = {
        {0, 0},
        {1, 1},
        {-42, -42},
        {0.1, 0.1},
        {1.0 / 3, 0.333333333333},
        {-2.0 / 3, -0.666666666666},
        {0.31363677978515625, 0.313636779785},
        {1234.5678901234567, 1234.5678901234},
        {12345678.901234567, 12345678.901234567},
        {1e-7 / 3, 3.33333333333e-08},
        {9007199254740993, 9007199254740992},
        {1e300, 1e300},
        {INFINITY, INFINITY},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        double got = stored_value(CASES[i].x);
        if (got != CASES[i].want)
            fail_msg("%.17g: %.17g instead of %.17g", CASES[i].x, got, CASES[i].want);
    }
    assert_false(signbit(stored_value(-0.0)));
    assert_true(is_stale_nan(stored_value(stale_nan())));
}

static void labels_have_an_order_of_their_own(void **state)
{
    (void)state;
    struct label labels[] = {{S("a"), S("")},   {S("host"), S("")}, {S("Job"), S("")},
                             {S("env"), S("")}, {S("Z"), S("")},    {S("instance"), S("")}};
    static const char *const WANT[] = {"env", "Job", "instance", "host", "Z", "a"};
    labels_sort_stored(labels, ARRAY_LEN(labels));
    for (size_t i = 0; i < ARRAY_LEN(labels); i++)
        check_str(labels[i].name, str_c(WANT[i]));
}

int test_storage(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_keep_so_many_digits),
        cmocka_unit_test(labels_have_an_order_of_their_own),
    };
    return run_group("storage", tests);
}
