// SPDX-License-Identifier: Apache-2.0
// A rule that is too large for the memory budget fails alone, keeps its alerts and recovers.
#include "rules/group/group_state.h"
#include "tests/sim/vmalert_states/scene.h"
#include "tests/support/test_budget.h"

#define BUDGET_BYTES (256 << 10) // about 500 alerts of one rule

#define WIDE     "{alert: Wide, expr: wide}"
#define EXCEEDED "memory limit reached: no room for "

static struct test_budget budget;

// The large rule comes first, in the group of the small one.
static void start(struct scene *s, const char *large_rule, const char *flags)
{
    scene_init(s);
    s->budget = test_budget_init(&budget, BUDGET_BYTES);
    s->notifier = NOTIFIER_TOCSIN;
    s->hot = "a";
    s->wide_count = 3;
    scene_put_rules(s, "a",
                    arena_printf(&s->mem,
                                 "{name: g, interval: 10s, rules: [%s, {alert: Hot, expr: temp}]}",
                                 large_rule)
                        .p);
    scene_start(s, flags);
    sim_run(s->world, 2 * INTERVAL);
}

static bool has(str text, const char *part)
{
    return str_find_str(text, str_c(part)) != STR_NONE;
}

static const struct rule *large_rule(const struct scene *s)
{
    return any_rule_base(&s->app->groups[0]->rules[0]);
}

static struct alerting_rule *alerting_at(const struct scene *s, size_t i)
{
    return s->app->groups[0]->rules[i].alerting;
}

static void expect_failure(struct scene *s, const char *cause, const char *firing)
{
    s->hot = "ab";
    sim_run(s->world, INTERVAL + DUR_SECONDS(1));
    scene_expect_firing(s, firing, 5 * INTERVAL);
    assert_int_equal(s->ends, 0);
    assert_true(has(large_rule(s)->last_error, cause));
    assert_true(has(scene_get(s, "/api/v1/rules"), cause));
    assert_true(scene_logged(s, cause) > 0);
    assert_int_equal(alerting_at(s, 1)->rule.errors, 0);
    assert_int_equal(has(scene_get(s, "/metrics"), "tocsin_rule_memory_exceeded{rule=\"Wide\""),
                     has(str_c(cause), EXCEEDED));
}

static void expect_recovery(struct scene *s)
{
    s->wide_count = 0;
    sim_run(s->world, 2 * INTERVAL);
    assert_int_equal(large_rule(s)->last_error.n, 0);
    assert_string_equal(scene_told(s), "ab");
    assert_false(has(scene_get(s, "/metrics"), "tocsin_rule_memory_exceeded{"));
    assert_int_equal(budget.budget.reserved, 0);
    scene_done(s);
}

static void each_stage_of_an_evaluation_asks_the_budget(void **state)
{
    (void)state;
    static const struct {
        const char *rule;
        size_t series;
        const char *cause, *firing;
    } CASES[] = {
        {WIDE, 5000, EXCEEDED "the response (", "abz"},
        {WIDE, 1800, EXCEEDED "the series of the response (", "abz"},
        {"{alert: Wide, expr: wide, annotations: {a: '{{ printf \"%9000d\" 1 }}'}}", 100,
         EXCEEDED "the labels and annotations (", "abz"},
        {"{alert: Wide, expr: wide, annotations: {a: 'A text that is no template, and that every "
         "alert has "
         "a copy of, although the evaluation itself needs none. It is long enough to double their "
         "size.'}}",
         300, EXCEEDED "the alerts (", "abz"},
        {"{alert: Wide, expr: in_a, labels: {room: '{{ (query \"wide\" | first).Labels.room }}'}}",
         5000, EXCEEDED "the response (", "abz"},
        {"{record: Wide, expr: wide}", 700, EXCEEDED "the recorded series (", "ab"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct scene s;
        start(&s, CASES[i].rule,
              "-remoteWrite.url=http://10.0.0.10:8428 -remoteWrite.bearerToken=datasource-token");
        s.wide_count = CASES[i].series;
        test_budget_use(&budget, 20);
        expect_failure(&s, CASES[i].cause, CASES[i].firing);
        s.wide_count = 1;
        sim_run(s.world, 2 * INTERVAL);
        assert_int_equal(large_rule(&s)->last_error.n, 0);
        assert_false(has(scene_get(&s, "/metrics"), "tocsin_rule_memory_exceeded{"));
        scene_done(&s);
    }
}

static void a_results_limit_acts_before_memory_is_needed(void **state)
{
    (void)state;
    struct scene s;
    start(&s, WIDE, "-rule.resultsLimit=10");
    s.wide_count = 5000;
    expect_failure(&s, "exec exceeded limit of 10 with 5000 alerts", "abz");
    assert_int_equal(large_rule(&s)->last_samples, 5000);
    expect_recovery(&s);
}

static void a_small_rule_works_when_the_budget_is_full(void **state)
{
    (void)state;
    struct scene s;
    start(&s, WIDE, NULL);
    test_budget_use(&budget, 120);
    s.wide_count = 200;
    expect_failure(&s, EXCEEDED, "abz");
    expect_recovery(&s);
}

// Each result is small, but the alerts stay.
static void a_rule_that_grows_slowly_is_stopped(void **state)
{
    (void)state;
    struct scene s;
    start(&s, "{alert: Wide, expr: wide, keep_firing_for: 1h}", NULL);
    s.wide_count = 100;
    for (int i = 0; i < 15; i++, s.wide_first += s.wide_count)
        sim_run(s.world, INTERVAL);
    assert_in_range(alerting_at(&s, 0)->alerts.count, 300, 900);
    expect_failure(&s, EXCEEDED "the alerts (", "abz");
    scene_done(&s);
}

static void resolved_alerts_make_room_for_new_ones(void **state)
{
    (void)state;
    struct scene s;
    start(&s, WIDE, NULL);
    s.wide_count = 100;
    for (int i = 0; i < 15; i++, s.wide_first += s.wide_count)
        sim_run(s.world, INTERVAL);
    assert_in_range(alerting_at(&s, 0)->alerts.count, 100, 900);
    assert_int_equal(large_rule(&s)->errors, 0);
    scene_done(&s);
}

static void start_with_many(struct scene *s, const char *flags)
{
    start(s, WIDE, flags);
    budget.budget.bytes = budget.budget.load_bytes = 64 << 20;
    s->wide_count = 3000;
    sim_run(s->world, INTERVAL + DUR_SECONDS(3));
    assert_int_equal(alerting_at(s, 0)->alerts.count, 3000);
}

static void a_rule_that_is_short_of_memory_can_be_listed_and_can_shrink(void **state)
{
    (void)state;
    struct scene s;
    start_with_many(&s, NULL);
    budget.budget.bytes = BUDGET_BYTES;
    str rules = scene_get(&s, "/api/v1/rules");
    assert_true(has(rules, "\"alertsOmitted\":") && has(rules, "\"room\":\"a\""));
    assert_true(rules.n < BUDGET_BYTES);
    s.wide_first = 5000;
    s.wide_count = 1;
    sim_run(s.world, INTERVAL);
    assert_int_equal(large_rule(&s)->errors, 0);
    assert_int_equal(alerting_count(alerting_at(&s, 0), ALERT_FIRING), 1);
    scene_done(&s);
}

static void a_full_queue_leaves_out_other_alerts_each_time(void **state)
{
    (void)state;
    struct scene s;
    start_with_many(&s, NULL);
    struct notifier_queues *queues = notifiers_at(s.app->notifiers, 0)->queue->all;
    queues->waiting_max = 1000;
    sim_run(s.world, INTERVAL);
    map_each (struct rule_alert, a, &alerting_at(&s, 0)->alerts)
        a->owed_to = ALERT_TO_ALL;
    sim_run(s.world, 3 * INTERVAL);
    assert_true(notifiers_at(s.app->notifiers, 0)->stats.put_off > 1000);
    map_each (const struct rule_alert, a, &alerting_at(&s, 0)->alerts)
        assert_int_not_equal(a->owed_to, ALERT_TO_ALL);
    scene_done(&s);
}

static void a_hand_over_cuts_only_the_large_rule(void **state)
{
    (void)state;
    for (int is_receiver_short = 0; is_receiver_short <= 1; is_receiver_short++) {
        defer(buf_done) struct buf handed_over = {0};
        struct scene s;
        start_with_many(&s, NULL);
        struct group *g = s.app->groups[0];
        group_state_put(g, is_receiver_short ? SIZE_MAX : BUDGET_BYTES, &handed_over);
        assert_true(is_receiver_short || handed_over.n < BUDGET_BYTES);
        group_rest(g);
        if (is_receiver_short)
            budget.budget.bytes = BUDGET_BYTES;
        assert_true(group_state_take(g, buf_str(&handed_over)));
        assert_in_range(alerting_at(&s, 0)->alerts.count, 100, 2000);
        assert_int_equal(alerting_at(&s, 1)->alerts.count, 1);
        assert_int_equal(scene_logged(&s, "of its alerts are handed over"), 1);
        scene_done(&s);
    }
}

static void a_state_file_that_is_too_large_is_set_aside(void **state)
{
    (void)state;
    defer(buf_done) struct buf before = {0}, aside = {0};
    struct scene s;
    start_with_many(&s, "-storageDataPath=/data");
    scene_stop(&s);
    scene_start(&s, "-storageDataPath=/data"); // from a file of several pieces
    assert_int_equal(alerting_at(&s, 0)->alerts.count, 3000);
    scene_stop(&s);
    assert_true(sim_disk_get(s.node, STATE_FILE, &before));

    budget.budget.load_bytes = BUDGET_BYTES;
    scene_start(&s, "-storageDataPath=/data");
    assert_in_range(alerting_at(&s, 0)->alerts.count, 100, 1000);
    assert_int_equal(alerting_at(&s, 1)->alerts.count, 1);
    str path = S(STATE_FILE ".set-aside");
    sim_run(s.world, INTERVAL);
    assert_true(sim_disk_get(s.node, path.p, &aside));
    assert_true(str_eq(buf_str(&aside), buf_str(&before)));
    assert_int_equal(scene_logged(&s, "the state file is kept as"), 1);
    scene_done(&s);
}

static void alerts_that_a_notifier_sheds_come_back_before_the_resend_delay(void **state)
{
    (void)state;
    struct scene s;
    start(&s, WIDE, "-rule.resendDelay=1h");
    s.is_shedding = true;
    s.hot = "ab";
    s.observed = 0;
    sim_run(s.world, 3 * INTERVAL);
    assert_int_equal(s.observed, 3);
    assert_int_equal(scene_logged(&s, "has rejected 1 new alerts"), 1);
    assert_true(has(scene_get(&s, "/api/v1/notifiers"),
                    "\"lastError\":\"\",\"lastRejection\":\"out of memory\""));
    assert_true(scene_has_metric(
        &s,
        "tocsin_notifier_alerts_rejected_total{addr=\"http://10.0.0.20:9093/api/v2/alerts\"} 3"));
    s.is_shedding = false;
    sim_run(s.world, NOTIFIER_SHEDDING_SHOWN);
    assert_int_equal(s.observed, 4);
    assert_false(has(scene_get(&s, "/api/v1/notifiers"), "lastRejection"));
    scene_done(&s);
}

int test_memory(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_stage_of_an_evaluation_asks_the_budget),
        cmocka_unit_test(a_results_limit_acts_before_memory_is_needed),
        cmocka_unit_test(a_small_rule_works_when_the_budget_is_full),
        cmocka_unit_test(a_rule_that_grows_slowly_is_stopped),
        cmocka_unit_test(resolved_alerts_make_room_for_new_ones),
        cmocka_unit_test(a_rule_that_is_short_of_memory_can_be_listed_and_can_shrink),
        cmocka_unit_test(a_full_queue_leaves_out_other_alerts_each_time),
        cmocka_unit_test(a_hand_over_cuts_only_the_large_rule),
        cmocka_unit_test(a_state_file_that_is_too_large_is_set_aside),
        cmocka_unit_test(alerts_that_a_notifier_sheds_come_back_before_the_resend_delay),
    };
    return run_group("memory", tests);
}
