// SPDX-License-Identifier: Apache-2.0
// A clustered datasource without some of its nodes answers with what it has, and says so.
#include "tests/sim/vmalert_states/scene.h"

static const char RULES[] = "groups: [{name: g, interval: 10s, rules: [{alert: Hot, expr: temp}]}]";

static void start(struct scene *s, const char *flags)
{
    scene_init(s);
    sim_disk_put(s->node, "/rules/a.yml", str_c(RULES));
    s->hot = "ab";
    scene_start(s, flags);
    sim_run(s->world, 2 * INTERVAL);
    check_str(scene_alerts(s), S("a+ b+"));
}

static bool has(str text, const char *part)
{
    return str_find_str(text, str_c(part)) != STR_NONE;
}

static void a_partial_answer_starts_alerts_and_ends_none(void **state)
{
    (void)state;
    struct scene s;
    start(&s, "");
    assert_false(has(scene_get(&s, "/api/v1/rules"), "partialSince"));
    s.source.is_partial = true;
    s.hot = "bc";
    sim_run(s.world, DUR_MINUTES(9));
    check_str(scene_alerts(&s), S("a+ b+ c+"));
    assert_int_equal(s.ends, 0);
    assert_true(has(scene_get(&s, "/api/v1/rules"), "\"partialSince\":\"2026-"));
    assert_true(has(scene_get(&s, "/metrics"),
                    "tocsin_group_partial_answers_total{group=\"g\", file=\"/rules/a.yml\"} 54"));
    assert_int_equal(scene_logged(&s, "1 of 1 rules got a partial response"), 1);

    s.source.is_partial = false;
    s.hot = "ac";
    sim_run(s.world, 2 * INTERVAL);
    check_str(scene_alerts(&s), S("a+ c+"));
    assert_false(has(scene_get(&s, "/api/v1/rules"), "partialSince"));
    scene_done(&s);
}

static void an_alert_missing_for_long_ends(void **state)
{
    (void)state;
    struct scene s;
    start(&s, "");
    s.source.is_partial = true;
    s.hot = "b";
    sim_run(s.world, DUR_MINUTES(10) + 2 * INTERVAL);
    check_str(scene_alerts(&s), S("b+"));
    scene_done(&s);
}

static void without_the_flag_it_ends_at_once(void **state)
{
    (void)state;
    struct scene s;
    start(&s, "-rule.keepFiringOnPartialResponse=0");
    s.source.is_partial = true;
    s.hot = "b";
    sim_run(s.world, 2 * INTERVAL);
    check_str(scene_alerts(&s), S("b+"));
    scene_done(&s);
}

int test_partial(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_partial_answer_starts_alerts_and_ends_none),
        cmocka_unit_test(an_alert_missing_for_long_ends),
        cmocka_unit_test(without_the_flag_it_ends_at_once),
    };
    return run_group("partial", tests);
}
