// SPDX-License-Identifier: Apache-2.0
#include "base/env/safe_mode.h"

#include "tests/support/check.h"

static void three_crashes_within_ten_minutes_lead_to_safe_mode(UNUSED void **state)
{
    static const struct {
        int64_t seconds[6]; // 0 ends the list
        enum safe_mode mode;
    } ROWS[] = {
        {{0}, SAFE_MODE_OFF},
        {{1, 2}, SAFE_MODE_OFF},
        {{1, 2, 3}, SAFE_MODE_ON},
        {{1, 2, 600}, SAFE_MODE_ON},
        {{1, 2, 601}, SAFE_MODE_OFF},
        {{1, 400, 800, 1200, 1600}, SAFE_MODE_OFF},
        {{1, 400, 800, 900}, SAFE_MODE_ON},
        {{1, 2, 3, 3602}, SAFE_MODE_EMPTY},
        {{1, 2, 3, 4, 3604}, SAFE_MODE_OFF},
        {{90000, 90001, 5}, SAFE_MODE_OFF}, // the clock was set back
    };
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        struct crash_series series = {0};
        for (const int64_t *s = ROWS[i].seconds; *s; s++)
            crash_series_add(&series, DUR_SECONDS(*s));
        if (series.mode != ROWS[i].mode)
            fail_msg("row %zu: mode %d", i, series.mode);
    }
}

int test_safe_mode(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(three_crashes_within_ten_minutes_lead_to_safe_mode),
    };
    return run_group("safe_mode", tests);
}
