// SPDX-License-Identifier: Apache-2.0
// How a shard member rates its datasource while an evaluation runs.
#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "vmalert/cluster/health.h"

static void a_late_start_is_no_stall(UNUSED void **state)
{
    struct fake_env fake;
    fake_env_init(&fake);
    struct rules_shared shared = {.env = &fake.env};
    struct group_conf conf = {.interval = DUR_MINUTES(1)};
    struct alerting_rule unanswered = {0};
    struct any_rule rule = {.alerting = &unanswered};
    const struct group g = {.conf = &conf,
                            .shared = &shared,
                            .rules = &rule,
                            .rule_count = 1,
                            .has_pending_tick = true,
                            .stats.last_evaluation = fake.now};
    struct source_health health = {.state = SOURCE_COMPLETE};
    fake_env_advance(&fake, conf.interval - 1);
    source_health_observe(&health, &g);
    assert_int_equal(health.state, SOURCE_COMPLETE);
    fake_env_advance(&fake, 1);
    source_health_observe(&health, &g);
    assert_int_equal(health.state, SOURCE_FAILING);
    fake_env_done(&fake);
}

int test_health(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_late_start_is_no_stall),
    };
    return run_group("health", tests);
}
