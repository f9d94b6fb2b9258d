// SPDX-License-Identifier: Apache-2.0
// Which configuration the peers have in common. Each number stands for a configuration's hash.
#include "alertmanager/alerts/alert_replication_internal.h"
#include "tests/support/check.h"

static uint64_t base_of(struct known_configs own, struct other_config b, struct other_config c)
{
    struct other_config others[] = {b, c};
    const struct rollout x = {.own = own, .others = {.items = others, .count = ARRAY_LEN(others)}};
    return rollout_common_base(&x);
}

static struct other_config peer_with(uint64_t present, uint64_t previous)
{
    return (struct other_config){.present = present, .bases = {present, previous}};
}

static void both_sides_of_a_rollout_find_the_old_configuration(UNUSED void **state)
{
    assert_int_equal(base_of((struct known_configs){2, 1}, peer_with(1, 0), peer_with(1, 0)), 1);
    assert_int_equal(base_of((struct known_configs){1, 0}, peer_with(2, 1), peer_with(2, 1)), 1);
    assert_int_equal(base_of((struct known_configs){2, 1}, peer_with(3, 1), peer_with(1, 0)), 1);
}

static void a_peer_with_the_same_configuration_needs_no_base(UNUSED void **state)
{
    assert_int_equal(base_of((struct known_configs){2, 1}, peer_with(2, 0), peer_with(1, 0)), 1);
    assert_int_equal(base_of((struct known_configs){2, 1}, peer_with(2, 1), peer_with(3, 2)), 2);
}

static void one_peer_that_does_not_know_it_is_enough_for_none(UNUSED void **state)
{
    const struct other_config without_bases = {.present = 1};
    assert_int_equal(base_of((struct known_configs){1, 0}, peer_with(2, 1), peer_with(2, 0)), 0);
    assert_int_equal(base_of((struct known_configs){2, 1}, peer_with(1, 0), peer_with(3, 2)), 0);
    assert_int_equal(base_of((struct known_configs){2, 1}, peer_with(1, 0), without_bases), 0);
}

int test_rollout(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_sides_of_a_rollout_find_the_old_configuration),
        cmocka_unit_test(a_peer_with_the_same_configuration_needs_no_base),
        cmocka_unit_test(one_peer_that_does_not_know_it_is_enough_for_none),
    };
    return run_group("rollout", tests);
}
