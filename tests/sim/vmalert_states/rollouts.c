// SPDX-License-Identifier: Apache-2.0
// A Deployment's new pod: it has only the notifiers' lists, or gets the state file late.
#include "tests/sim/vmalert_states/scene.h"
#include "tests/support/test_budget.h"

#define BARE               "-remoteRead.url= "
#define CONFIG             BARE "-notifier.config=/n.yml "
#define TOKEN              "bearer_token: notifier-token\n"
#define STORAGE            BARE "-notifier.restoreAlerts=false -storageDataPath=/data"
#define GROUP(name, rules) "{name: " name ", interval: 10s, rules: [" rules "]}"
#define HOT                "{alert: Hot, expr: temp, for: 10m}"
#define SLOW               "{alert: Hot, expr: slow, for: 1h}"
#define LISTED(labels, year)                                                                       \
    "{\"labels\":{\"alertname\":\"Hot\"," labels                                                   \
    "},\"status\":{\"state\":\"suppressed\"},\"endsAt\":\"" year "-01-01T00:00:00Z\"}"
#define ROOM(room) "\"alertgroup\":\"g\",\"room\":\"" room "\""
#define ONLY_A     "[" LISTED(ROOM("a"), "2100") "]"

static void init(struct scene *s, const char *groups, const char *hot, const char *list)
{
    scene_init(s);
    s->notifier = NOTIFIER_UPSTREAM;
    s->hot = hot;
    s->list = list;
    scene_put_rules(s, "a", groups);
}

static void expect_soon(struct scene *s, const char *alerts)
{
    sim_run(s->world, 3 * INTERVAL);
    check_str(scene_alerts(s), str_c(alerts));
}

static void rollouts_resolve_nothing(UNUSED void **state)
{
    for (int notifier = NOTIFIER_UPSTREAM; notifier <= NOTIFIER_TOCSIN; notifier++) {
        struct scene s;
        init(&s, GROUP("g", HOT), "ab", NULL);
        s.notifier = (enum scene_notifier)notifier;
        scene_start(&s, BARE);
        sim_run(s.world, DUR_MINUTES(11));
        s.hot = "abc";
        for (int i = 0; i < 20; i++) { // the first pods evaluate only once
            scene_stop(&s);
            scene_start(&s, BARE);
            scene_expect_firing(&s, "ab", INTERVAL + DUR_SECONDS(i / 2));
        }
        check_str(scene_alerts(&s), S("a+ b+ c?"));
        scene_stop(&s);
        s.remote_fate = SIM_HTTP_NEVER;
        scene_start(&s, "");
        scene_expect_firing(&s, "ab", DUR_MINUTES(1));
        s.hot = "b";
        sim_run(s.world, INTERVAL + DUR_SECONDS(1));
        s.list_reads = 0;
        scene_expect_firing(&s, "b", DUR_MINUTES(2));
        assert_int_equal(s.list_reads, 0);
        scene_done(&s);
    }
}

static void keep_firing_for_covers_a_gap_at_the_start(UNUSED void **state)
{
    struct scene s;
    init(&s, GROUP("g", "{alert: Hot, expr: temp, for: 10m, keep_firing_for: 5m}"), "", ONLY_A);
    scene_start(&s, BARE);
    expect_soon(&s, "");
    s.hot = "ab";
    expect_soon(&s, "a+ b?");
    scene_done(&s);
}

static void only_an_active_alert_with_the_same_labels_counts(UNUSED void **state)
{
    static const struct {
        const char *flags, *list, *alerts;
    } CASES[] = {
        {BARE, ONLY_A, "a+ b?"},
        {BARE "-notifier.restoreAlerts=false", ONLY_A, "a? b?"},
        {BARE, "[" LISTED(ROOM("a"), "2020") "]", "a? b?"},
        {BARE, "[" LISTED(ROOM("c"), "2100") "]", "a? b?"},
        {BARE, "[" LISTED(ROOM("a") ",\"x\":\"1\"", "2100") "]", "a? b?"},
        {BARE "-external.label=x=1", ONLY_A, "a? b?"},
        {BARE "-external.label=x=1", "[" LISTED(ROOM("a") ",\"x\":\"1\"", "2100") "]", "a+ b?"},
        {CONFIG, ONLY_A, "a? b?"},
        {CONFIG, "[" LISTED(ROOM("a") ",\"x\":\"1\",\"z\":\"2\"", "2100") "]", "a+ b?"},
        {BARE, "<html>", "a? b?"},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        struct scene s;
        init(&s, GROUP("g, notifier_headers: ['X-Tenant: t']", HOT), "ab", CASES[i].list);
        sim_disk_put(s.node, "/n.yml",
                     S(TOKEN "alert_relabel_configs: [{target_label: x, replacement: '1'}]\n"
                             "static_configs:\n- targets: ['10.0.0.20:9093']\n"
                             "  alert_relabel_configs: [{target_label: z, replacement: '2'}]"));
        scene_start(&s, CASES[i].flags);
        expect_soon(&s, CASES[i].alerts);
        assert_int_equal(s.list_tenant, s.list_reads ? 't' : 0);
        scene_done(&s);
    }
}

static void the_old_pod_may_fire_later_but_an_observed_start_stands(UNUSED void **state)
{
    struct scene s;
    init(&s, GROUP("g", SLOW), "ac", "[]");
    scene_start(&s, BARE);
    expect_soon(&s, "a? c?");
    s.hot = "abc";
    s.list = "[" LISTED(ROOM("a"), "2100") "," LISTED(ROOM("b"), "2100") "]";
    expect_soon(&s, "a+ c? b?");
    sim_run(s.world, DUR_MINUTES(15));
    s.list_reads = 0;
    expect_soon(&s, "a+ c? b?");
    assert_int_equal(s.list_reads, 0);
    scene_done(&s);
}

static void of_equal_alerts_the_shortest_for_fires(UNUSED void **state)
{
    static const struct {
        const char *groups, *alerts;
    } CASES[] = {
        {GROUP("g", SLOW "," HOT), "a? a+"},
        {GROUP("g", SLOW ",{alert: Hot, expr: temp}"), "a? a+"},
        {GROUP("g", SLOW ",{alert: Hot, expr: in_b}"), "a+"},
        {GROUP("g", SLOW) "," GROUP("h", HOT), "a? a+"},
        {GROUP("g", HOT) "," GROUP("h", SLOW), "a+ a?"},
    };
    for (size_t i = 0; i < 2 * ARRAY_LEN(CASES); i++) {
        struct scene s;
        init(&s, CASES[i / 2].groups, "a", "[" LISTED("\"room\":\"a\"", "2100") "]");
        sim_disk_put(s.node, "/n.yml",
                     S(TOKEN "alert_relabel_configs: [{action: labeldrop, regex: alertgroup}]\n"
                             "static_configs: [{targets: ['10.0.0.20:9093']}]"));
        scene_start(&s, i % 2 ? CONFIG : BARE "-disableAlertgroupLabel");
        expect_soon(&s, CASES[i / 2].alerts);
        scene_done(&s);
    }
}

static void a_rule_claims_an_alert_that_another_replica_fires_first(UNUSED void **state)
{
    struct scene s;
    init(&s, GROUP("g", "{alert: Hot, expr: wide, labels: {n: ''}, for: 1m}," SLOW), "z", "[]");
    scene_start(&s, BARE);
    expect_soon(&s, "z?");
    s.wide_count = 1;
    expect_soon(&s, "z? z?");
    s.list = "[" LISTED(ROOM("z"), "2100") "]";
    expect_soon(&s, "z? z?");
    expect_soon(&s, "z+ z?");
    scene_done(&s);
}

static void a_late_notifier_is_read_at_once(UNUSED void **state)
{
    struct scene s;
    init(&s, GROUP("g", HOT), "a", ONLY_A);
    sim_disk_put(s.node, "/n.yml", S(TOKEN "static_configs: [{targets: ['10.0.0.20:1']}]"));
    scene_start(&s, CONFIG);
    expect_soon(&s, "a?");
    sim_disk_put(s.node, "/n.yml",
                 S(TOKEN "static_configs: [{targets: ['10.0.0.20:2', '10.0.0.20:9093']}]"));
    scene_reload(&s);
    check_str(scene_alerts(&s), S("a+"));
    scene_done(&s);
}

static void a_hanging_list_delays_nothing(UNUSED void **state)
{
    struct scene s;
    init(&s, GROUP("g", HOT ",{alert: Now, expr: in_b}"), "ab", ONLY_A);
    s.list_fate = SIM_HTTP_NEVER;
    scene_start(&s, BARE "-notifier.sendTimeout=1m");
    sim_run(s.world, INTERVAL);
    scene_expect_firing(&s, "b", 5 * INTERVAL);
    assert_int_equal(s.list_reads, 1);
    assert_int_equal(s.observed, 6);
    s.list_fate = SIM_HTTP_REPLIES;
    expect_soon(&s, "a+ b? b+");
    s.list_fate = SIM_HTTP_NEVER;
    sim_run(s.world, INTERVAL);
    scene_done(&s);
}

static void a_list_is_cut_at_the_memory_budget(UNUSED void **state)
{
    struct scene s;
    struct test_budget budget;
    init(&s, GROUP("g", HOT), "ab", NULL);
    struct buf list = {.mem = &s.mem};
    buf_put(&list, S("[" LISTED(ROOM("a"), "2100")));
    for (int i = 0; i < 5000; i++)
        buf_printf(&list, "," LISTED(ROOM("%d"), "2100"), i);
    buf_put(&list, S("," LISTED(ROOM("b"), "2100") "]"));
    s.list = arena_c(&s.mem, buf_str(&list));
    s.budget = test_budget_init(&budget, 256 << 10);
    scene_start(&s, BARE);
    expect_soon(&s, "a+ b?");
    assert_int_equal(scene_logged(&s, "cannot restore firing alerts"), 1);
    scene_done(&s);
}

// ---- a locked directory ------------------------------------------------------------------------

static void restart_locked(struct scene *s, const char *hot)
{
    scene_stop(s);
    s->is_storage_locked = true;
    s->hot = hot;
    scene_start(s, STORAGE);
}

static void a_late_file_overrules_no_observation(UNUSED void **state)
{
    struct scene s;
    init(&s, GROUP("g", HOT), "abc", NULL);
    scene_start(&s, STORAGE);
    sim_run(s.world, DUR_MINUTES(6));
    s.hot = "abcd";
    sim_run(s.world, DUR_MINUTES(5));
    restart_locked(&s, "ad");
    expect_soon(&s, "a? d?");
    s.hot = "abd";
    expect_soon(&s, "a? d? b?");
    vmalert_state_open_late(s.app);
    check_str(scene_alerts(&s), S("a+ d? b?"));
    assert_true(scene_has_metric(&s, "tocsin_alerts_orphaned 0"));
    sim_run(s.world, DUR_MINUTES(5));
    expect_soon(&s, "a+ d+ b?");
    assert_int_equal(s.ends, 0);
    scene_done(&s);
}

static void a_late_file_keeps_alerts_with_their_rules(UNUSED void **state)
{
    struct scene s;
    init(&s, GROUP("g", "{alert: Hot, expr: temp, for: 1m, keep_firing_for: 5m}," SLOW), "ab",
         NULL);
    scene_start(&s, STORAGE);
    sim_run(s.world, DUR_MINUTES(2));
    s.hot = "a";
    expect_soon(&s, "a+ b+ a?");
    restart_locked(&s, "a");
    sim_run(s.world, INTERVAL);
    vmalert_state_open_late(s.app);
    scene_expect_firing(&s, "ab", DUR_MINUTES(4));
    sim_run(s.world, INTERVAL);
    expect_soon(&s, "a+ a?");
    scene_done(&s);
}

int test_rollouts(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rollouts_resolve_nothing),
        cmocka_unit_test(keep_firing_for_covers_a_gap_at_the_start),
        cmocka_unit_test(only_an_active_alert_with_the_same_labels_counts),
        cmocka_unit_test(the_old_pod_may_fire_later_but_an_observed_start_stands),
        cmocka_unit_test(of_equal_alerts_the_shortest_for_fires),
        cmocka_unit_test(a_rule_claims_an_alert_that_another_replica_fires_first),
        cmocka_unit_test(a_late_notifier_is_read_at_once),
        cmocka_unit_test(a_hanging_list_delays_nothing),
        cmocka_unit_test(a_list_is_cut_at_the_memory_budget),
        cmocka_unit_test(a_late_file_overrules_no_observation),
        cmocka_unit_test(a_late_file_keeps_alerts_with_their_rules),
    };
    return run_group("rollouts", tests);
}
