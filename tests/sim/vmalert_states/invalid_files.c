// SPDX-License-Identifier: Apache-2.0
// -rule.skipInvalidFiles: a broken file affects only its own rules, and resolves nothing.
#include "tests/sim/vmalert_states/scene.h"

#define SKIP        "-rule.skipInvalidFiles -configCheckInterval=5s "
#define GROUP(expr) "{name: g, interval: 10s, rules: [{alert: Hot, expr: " expr "}]}"

static const char *const BROKEN[] = {
    "{name: [",
    GROUP("in_b") ", {name: h, rules: [{alert: Hot, expr: 'sum('}]}",
    "{name: h, rules: [{record: without_remote_write, expr: temp}]}",
};

static void init(struct scene *s)
{
    scene_init(s);
    s->hot = "abc";
    s->notifier = NOTIFIER_UPSTREAM;
    scene_put_rules(s, "a", GROUP("in_a"));
}

static void expect_reported(struct scene *s, bool is_invalid)
{
    assert_int_equal(scene_has_metric(s, "tocsin_rule_file_invalid{file=\"/rules/b.yml\"} 1"),
                     is_invalid);
    assert_int_equal(scene_has_metric(s, "vmalert_config_last_reload_successful 0"), is_invalid);
    assert_int_equal(str_find_str(scene_get(s, "/vmalert/groups"), S("/rules/b.yml")) != STR_NONE,
                     is_invalid);
}

static void the_other_files_start(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(BROKEN); i++) {
        struct scene s;
        init(&s);
        scene_put_rules(&s, "b", BROKEN[i]);
        scene_start(&s, SKIP);
        sim_run(s.world, DUR_MINUTES(1));
        assert_string_equal(scene_told(&s), "a");
        expect_reported(&s, true);
        assert_int_equal(scene_logged(&s, "skipping invalid rule file"), 1);
        scene_put_rules(&s, "b", NULL);
        sim_run(s.world, INTERVAL);
        expect_reported(&s, false);
        scene_done(&s);
    }
}

static void a_reload_keeps_the_last_good_version(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(BROKEN); i++) {
        struct scene s;
        init(&s);
        scene_put_rules(&s, "b", GROUP("in_b"));
        scene_start(&s, SKIP);
        scene_put_rules(&s, "b", BROKEN[i]);
        sim_run(s.world, 2 * INTERVAL);
        scene_put_rules(&s, "c", GROUP("in_c"));
        sim_run(s.world, 2 * INTERVAL);
        scene_expect_firing(&s, "abc", DUR_MINUTES(2));
        expect_reported(&s, true);
        s.hot = "ac"; // it is still evaluated
        sim_run(s.world, INTERVAL);
        assert_string_equal(scene_told(&s), "ac");
        scene_put_rules(&s, "b", GROUP("in_b"));
        sim_run(s.world, INTERVAL);
        expect_reported(&s, false);
        scene_done(&s);
    }
}

static void an_unreadable_file_is_an_invalid_one(void **state)
{
    (void)state;
    struct scene s;
    init(&s);
    scene_put_rules(&s, "b", GROUP("in_b"));
    scene_start(&s, SKIP);
    sim_run(s.world, 2 * INTERVAL);
    sim_disk_set(s.node, &(struct sim_disk_options){.read_error_percent = 100});
    scene_expect_firing(&s, "ab", DUR_MINUTES(2));
    expect_reported(&s, true);
    sim_disk_set(s.node, NULL);
    sim_run(s.world, INTERVAL);
    expect_reported(&s, false);
    scene_done(&s);
}

static void an_unreadable_file_is_retried_without_a_check_interval(void **state)
{
    (void)state;
    struct scene s;
    init(&s);
    sim_disk_set(s.node, &(struct sim_disk_options){.read_error_percent = 100});
    scene_start(&s, "-rule.skipInvalidFiles");
    sim_run(s.world, DUR_MINUTES(1));
    assert_int_equal(scene_logged(&s, "skipping invalid rule file"), 1);
    sim_disk_set(s.node, NULL);
    sim_run(s.world, 2 * INTERVAL);
    assert_string_equal(scene_told(&s), "a");
    scene_done(&s);
}

static void stored_alerts_wait_for_their_file(void **state)
{
    (void)state;
    for (int is_fixed = 0; is_fixed < 2; is_fixed++) {
        struct scene s;
        init(&s);
        scene_put_rules(&s, "b", GROUP("in_b"));
        scene_start(&s, SKIP "-storageDataPath=/data");
        sim_run(s.world, 2 * INTERVAL);
        scene_put_rules(&s, "b", BROKEN[0]);
        for (int i = 0; i < 2; i++) {
            scene_kill(&s);
            scene_start(&s, SKIP "-storageDataPath=/data");
            scene_expect_firing(&s, "ab", DUR_MINUTES(2));
        }
        scene_put_rules(&s, "b", is_fixed ? GROUP("in_bx") : NULL);
        scene_expect_firing(&s, "ab", DUR_MINUTES(1));
        sim_run(s.world, DUR_SECONDS(15));
        assert_string_equal(scene_told(&s), is_fixed ? "ab" : "a");
        scene_done(&s);
    }
}

static void a_group_that_moves_into_an_invalid_file_stays_loaded(void **state)
{
    (void)state;
    struct scene s;
    init(&s);
    scene_put_rules(&s, "c", "{name: other, rules: [{alert: Cold, expr: in_x}]}");
    scene_start(&s, SKIP);
    sim_run(s.world, 2 * INTERVAL);
    scene_put_rules(&s, "a", NULL);
    scene_put_rules(&s, "c", NULL);
    scene_put_rules(&s, "b", GROUP("in_a") ", {name: [");
    scene_expect_firing(&s, "a", DUR_MINUTES(3));
    assert_int_equal(s.app->group_count, 1); // the file does not name the rule of c
    s.hot = "";
    sim_run(s.world, INTERVAL);
    assert_string_equal(scene_told(&s), "");
    scene_done(&s);
}

static void alerts_wait_for_a_rule_that_moves_into_an_invalid_file(void **state)
{
    (void)state;
    struct scene s;
    init(&s);
    scene_start(&s, SKIP);
    sim_run(s.world, 2 * INTERVAL);
    scene_put_rules(&s, "a", "{name: g, interval: 10s}");
    scene_put_rules(&s, "b", GROUP("in_a") ", {name: [");
    scene_expect_firing(&s, "a", DUR_MINUTES(3));
    scene_put_rules(&s, "b", GROUP("in_a"));
    scene_expect_firing(&s, "a", DUR_MINUTES(3));
    scene_done(&s);
}

int test_invalid_files(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_other_files_start),
        cmocka_unit_test(a_reload_keeps_the_last_good_version),
        cmocka_unit_test(an_unreadable_file_is_an_invalid_one),
        cmocka_unit_test(an_unreadable_file_is_retried_without_a_check_interval),
        cmocka_unit_test(stored_alerts_wait_for_their_file),
        cmocka_unit_test(a_group_that_moves_into_an_invalid_file_stays_loaded),
        cmocka_unit_test(alerts_wait_for_a_rule_that_moves_into_an_invalid_file),
    };
    return run_group("invalid_files", tests);
}
