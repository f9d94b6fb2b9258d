// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE
#include "base/io/process/process_budget.h"

#include "tests/support/fake_env.h"
#include "tests/unit/base/io/loop.h"

static uint64_t measure_nothing(UNUSED void *count)
{
    return 0;
}

static void count_reclaim(void *count)
{
    ++*(int *)count;
}

static void freed_memory_is_returned_without_memory_pressure(UNUSED void **state)
{
    struct fake_env fake;
    fake_env_init(&fake);
    struct process_budget *p = process_budget_start(&fake.env, (struct memory_flags){0});
    assert_non_null(p);
    int count = 0;
    fake.env.budget->measure = measure_nothing;
    fake.env.budget->reclaim = count_reclaim;
    fake.env.budget->owner = &count;

    for (; fake.mono < DUR_MINUTES(7); fake.mono += DUR_SECONDS(1))
        fake_env_settle(&fake);
    assert_int_equal(count, 3);

    process_budget_stop(p);
    assert_int_equal(timer_queue_next(&fake.timers), MONO_NEVER);
    process_budget_free(p);
    fake_env_done(&fake);
}

int test_process_budget(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(freed_memory_is_returned_without_memory_pressure),
    };
    return run_group("process_budget", tests);
}
