// SPDX-License-Identifier: Apache-2.0
#include "base/env/backoff.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

static void the_interval_grows_to_its_maximum(UNUSED void **state)
{
    const struct backoff b = {.first = DUR_MS(500), .max = DUR_SECONDS(60), .growth_percent = 50};
    const struct backoff endless = {.first = 1, .max = INT64_MAX, .growth_percent = 100};
    assert_int_equal(backoff_interval(&b, 0), DUR_MS(500));
    assert_int_equal(backoff_interval(&b, 2), DUR_MS(1125));
    assert_int_equal(backoff_interval(&b, UINT32_MAX), DUR_SECONDS(60));
    assert_int_equal(backoff_interval(&endless, 62), INT64_C(1) << 62);
    assert_int_equal(backoff_interval(&endless, UINT32_MAX), INT64_MAX);
}

static void the_jitter_covers_its_range_and_no_more(UNUSED void **state)
{
    const struct backoff b = {.first = 100, .max = 100, .below_percent = 50, .above_percent = 25};
    defer(fake_env_done) struct fake_env f;
    dur_ns min = INT64_MAX, max = 0;
    fake_env_init(&f);
    for (int i = 0; i < 2000; i++) {
        dur_ns delay = backoff_delay(&b, 3, &f.env);
        min = MIN(min, delay);
        max = MAX(max, delay);
    }
    assert_int_equal(min, 50);
    assert_int_equal(max, 125);
}

int test_backoff(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_interval_grows_to_its_maximum),
        cmocka_unit_test(the_jitter_covers_its_range_and_no_more),
    };
    return run_group("backoff", tests);
}
