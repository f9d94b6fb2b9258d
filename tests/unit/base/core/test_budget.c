// SPDX-License-Identifier: Apache-2.0
#include "tests/support/test_budget.h"

#include "tests/support/check.h"

#define MB ((uint64_t)1000000)

static void later_classes_have_room_when_earlier_ones_have_none(UNUSED void **state)
{
    struct test_budget t;
    struct budget *b = test_budget_init(&t, 100 * MB);
    test_budget_use(&t, 80);
    assert_true(budget_take(b, BUDGET_STATE, 5 * MB));
    assert_false(budget_take(b, BUDGET_STATE, 6 * MB));
    assert_true(budget_take(b, BUDGET_WORK, 15 * MB));
    assert_false(budget_take(b, BUDGET_WORK, 16 * MB));
    assert_true(budget_take(b, BUDGET_ESSENTIAL, 20 * MB));
    assert_false(budget_take(b, BUDGET_ESSENTIAL, UINT64_MAX));
    assert_false(budget_take_leaving(b, BUDGET_ESSENTIAL, 1, UINT64_MAX));
    b->load_bytes = 50 * MB;
    assert_false(budget_take(b, BUDGET_LOAD, 1));
    assert_true(budget_take(NULL, BUDGET_STATE, UINT64_MAX));
}

static void small_allocations_overshoot_by_one_step_at_most(UNUSED void **state)
{
    struct test_budget t;
    struct budget *b = test_budget_init(&t, 100 * MB);
    while (budget_take(b, BUDGET_STATE, 1000))
        t.used += 2000; // the caller underestimates
    assert_in_range(t.used, 85 * MB - 2000, 85 * MB + BUDGET_STEP_BYTES);
    t.used = 0; // and nobody reports freed memory
    assert_true(budget_take(b, BUDGET_STATE, 1000));
}

static void reservations_count_until_they_are_released(UNUSED void **state)
{
    struct test_budget t;
    struct budget *b = test_budget_init(&t, 100 * MB);
    uint64_t held = 0;
    budget_set_reserved(b, &held, 85 * MB);
    assert_int_equal(budget_measure(b), 85 * MB);
    assert_false(budget_take(b, BUDGET_STATE, 1));
    assert_true(budget_take(b, BUDGET_ESSENTIAL, 20 * MB));
    budget_set_reserved(b, &held, 0);
    assert_true(budget_take(b, BUDGET_STATE, 1));
}

static void reclaim_half(void *owner)
{
    struct test_budget *t = owner;
    t->used = t->used / 2;
}

static void freed_memory_is_reclaimed_before_a_refusal(UNUSED void **state)
{
    struct test_budget t;
    struct budget *b = test_budget_init(&t, 100 * MB);
    b->reclaim = reclaim_half;
    test_budget_use(&t, 90);
    assert_true(budget_take(b, BUDGET_WORK, 1));
    assert_int_equal(t.used, 90 * MB);
    assert_true(budget_take(b, BUDGET_STATE, 1));
    assert_int_equal(t.used, 45 * MB);
}

int test_budget(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(later_classes_have_room_when_earlier_ones_have_none),
        cmocka_unit_test(small_allocations_overshoot_by_one_step_at_most),
        cmocka_unit_test(reservations_count_until_they_are_released),
        cmocka_unit_test(freed_memory_is_reclaimed_before_a_refusal),
    };
    return run_group("budget", tests);
}
