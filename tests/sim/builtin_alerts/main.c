// SPDX-License-Identifier: Apache-2.0
// An argument selects tests by name, with * and ?.
#include "alertmanager/wiring/am.h"
#include "tests/sim/builtin_alerts/site.h"

#define DATASOURCE_DOWN "VmalertDatasourceDown"
#define RULES_REFUSED   "VmalertConfigurationRefused"
#define CONFIG_REFUSED  "AlertmanagerConfigurationRefused"
#define RECEIVER_FAILS  "AlertmanagerReceiverFails"
#define REJECTS_ALERTS  "AlertmanagerRejectsAlerts"
#define MISSED          "AlertsMissed"

#define DB_RULES RULES(RULE("Down", ", labels: {team: db}"))

#define check_summary(message, part) assert_true(str_contains((message)->summary, S(part)))

// ---- VmalertDatasourceDown ---------------------------------------------------------------------

static void check_datasource_outage(struct site *s, const char *error)
{
    site_expect_after(s, 3 * MINUTE - DUR_SECONDS(2), DATASOURCE_DOWN, "");
    const struct message *m = site_expect_after(s, 70 * DUR_SECONDS(1), DATASOURCE_DOWN, "F");
    check_str(m->instance, S("http://10.0.0.10:8428/<secret>"));
    check_str(m->cluster, S("eu"));
    assert_true(str_contains(m->summary, str_c(error)));
    assert_false(str_contains(m->summary, S("/key")));
    site_expect_after(s, 30 * MINUTE, DATASOURCE_DOWN, "F");
    s->source.fate = SIM_HTTP_REPLIES;
    s->source.status = 0;
    s->is_storage_down = false;
    site_expect_after(s, 2 * MINUTE, DATASOURCE_DOWN, "Fr");
    site_expect_after(s, 30 * MINUTE, DATASOURCE_DOWN, "Fr");
}

static void a_datasource_that_fails_is_reported(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    s.source.status = 401;
    check_datasource_outage(&s, "401");
}

static void a_datasource_that_hangs_is_reported(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    s.source.fate = SIM_HTTP_NEVER;
    check_datasource_outage(&s, "does not respond");
}

static void a_heartbeat_does_not_hide_that_the_storage_is_down(UNUSED void **state)
{
    defer(site_close) struct site s = {
        .rules = RULES(RULE("Down", "") ", {alert: Watchdog, expr: vector(1)}")};
    site_open(&s);
    s.is_storage_down = true;
    check_datasource_outage(&s, "503");
}

static void short_failures_and_one_failing_rule_raise_nothing(UNUSED void **state)
{
    defer(site_close) struct site s = {.rules = RULES(RULE("Down", "") "," RULE("Other", ""))};
    site_open(&s);
    for (size_t i = 0; i < 4; i++) {
        s.source.status = 503;
        sim_run(s.world, 2 * MINUTE);
        s.source.status = 0;
        sim_run(s.world, MINUTE);
    }
    s.firing = "Other"; // its query still succeeds
    s.is_storage_down = true;
    site_expect_after(&s, 10 * MINUTE, DATASOURCE_DOWN, "");
}

static void a_restart_of_vmalert_does_not_resolve_it(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    s.source.status = 503;
    site_expect_after(&s, 5 * MINUTE, DATASOURCE_DOWN, "F");
    for (size_t i = 0; i < VMALERT_COUNT; i++)
        site_kill_vmalert(&s, i);
    sim_run(s.world, 2 * MINUTE);
    for (size_t i = 0; i < VMALERT_COUNT; i++)
        site_start_vmalert(&s, i);
    site_expect_after(&s, 15 * MINUTE, DATASOURCE_DOWN, "F");
}

static void alertmanager_knows_why_an_alert_is_held(UNUSED void **state)
{
    defer(site_close) struct site s = {.firing = "Down"};
    site_open(&s);
    const struct alerts *alerts = s.peers[0].am->alerts;
    time_ns failed_at = sim_true_time(s.world);
    assert_int_equal(alerts_shown_hold(alerts, alerts_next(alerts, &(size_t){0}), failed_at).since,
                     0);
    s.source.status = 503;
    sim_run(s.world, 5 * MINUTE);
    const struct alert *down = alerts_next(alerts, &(size_t){0});
    check_str(alert_name(down), S("Down"));
    struct shown_hold hold = alerts_shown_hold(alerts, down, sim_true_time(s.world));
    assert_int_equal(hold.reason, HOLD_EVALUATION_FAILED);
    assert_in_range(hold.since, failed_at - MINUTE, failed_at);
}

static void nothing_is_sent_where_all_groups_have_headers(UNUSED void **state)
{
    defer(site_close) struct site s = {
        .rules = "groups: [{name: g, notifier_headers: ['T: a'], rules: [" RULE("Down", "") "]}]"};
    site_open(&s);
    s.source.status = 503;
    site_expect_after(&s, 10 * MINUTE, DATASOURCE_DOWN, "");
}

static void it_has_its_own_group_and_inhibits_nothing(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    s.source.status = 503;
    const struct message *m = site_expect_after(&s, 5 * MINUTE, DATASOURCE_DOWN, "F");
    check_str(m->group_key, S("{}:{alertname=\"" DATASOURCE_DOWN "\"}"));
    site_post(
        &s, "alerts",
        S("[{\"labels\":{\"alertname\":\"Real\",\"cluster\":\"eu\",\"severity\":\"info\"}}]"));
    m = site_expect_after(&s, DUR_SECONDS(5), "Real", "F");
    check_str(m->group_key, S("{}:{cluster=\"eu\"}"));
}

// ---- configurations ----------------------------------------------------------------------------

static void an_invalid_rule_file_is_reported_with_its_line(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    site_edit_rules(&s, "groups:\n- name: g\n  rulez: []\n");
    site_expect_after(&s, MINUTE, RULES_REFUSED, "");
    const struct message *m = site_expect_after(&s, DUR_SECONDS(10), RULES_REFUSED, "F");
    check_str(m->instance, S("/rules.yml"));
    check_summary(m, "line 3");
    site_expect_after(&s, 20 * MINUTE, RULES_REFUSED, "F");
    site_edit_rules(&s, DB_RULES);
    site_expect_after(&s, DUR_SECONDS(35), RULES_REFUSED, "Fr");
    site_expect_after(&s, 20 * MINUTE, RULES_REFUSED, "Fr");
}

static void a_file_that_is_fixed_on_one_vmalert_only_stays_reported(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    site_edit_rules(&s, "groups: {");
    site_expect_after(&s, 70 * DUR_SECONDS(1), RULES_REFUSED, "F");
    site_edit_rules_of(&s, 0, DB_RULES);
    site_expect_after(&s, 2 * MINUTE, RULES_REFUSED, "F");
    site_edit_rules_of(&s, 1, DB_RULES);
    site_expect_after(&s, MINUTE, RULES_REFUSED, "Fr");
}

static void a_failed_reload_resolves_when_the_last_peer_is_mended(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    for (size_t i = 0; i < PEER_COUNT; i++)
        site_reload_peer(&s, i, false);
    site_expect_after(&s, MINUTE, CONFIG_REFUSED, "");
    check_str(site_expect_after(&s, DUR_SECONDS(15), CONFIG_REFUSED, "F")->instance, S("/am.yml"));
    for (size_t i = 0; i < PEER_COUNT; i++) {
        site_expect_after(&s, 3 * MINUTE, CONFIG_REFUSED, "F");
        site_reload_peer(&s, i, true);
    }
    site_expect_after(&s, MINUTE, CONFIG_REFUSED, "Fr");
}

static void mistakes_that_are_mended_at_once_and_rolling_restarts_raise_nothing(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    site_edit_rules(&s, "groups: {");
    site_reload_peer(&s, 0, false);
    sim_run(s.world, DUR_SECONDS(50));
    site_edit_rules(&s, DB_RULES);
    site_reload_peer(&s, 0, true);
    for (size_t i = 0; i < PEER_COUNT; i++) {
        site_stop_peer(&s, i);
        s.firing = "Down";
        sim_run(s.world, 2 * MINUTE);
        s.firing = "";
        sim_run(s.world, 2 * MINUTE);
        site_start_peer(&s, i);
        sim_run(s.world, MINUTE);
    }
    site_expect_after(&s, 10 * MINUTE, "Down", "FrFrFr");
    assert_int_equal(s.messages.count, 6);
}

// ---- AlertmanagerReceiverFails -----------------------------------------------------------------

static void a_failing_pager_is_reported_with_the_pages_that_were_given_up(UNUSED void **state)
{
    defer(site_close) struct site s = {.rules = DB_RULES};
    site_open(&s);
    s.pager_status = 503;
    s.firing = "Down";
    site_expect_after(&s, 5 * MINUTE, RECEIVER_FAILS, "");
    const struct message *m = site_expect_after(&s, 80 * DUR_SECONDS(1), RECEIVER_FAILS, "F");
    check_str(m->instance, S("pager/webhook[0]"));
    check_summary(m, "503");
    assert_false(str_contains(m->summary, S("pager-key")));
    s.firing = "";
    site_expect_after(&s, 70 * MINUTE, RECEIVER_FAILS, "F");
    s.pager_status = 0;
    s.firing = "Down";
    check_summary(site_expect_after(&s, 3 * MINUTE, RECEIVER_FAILS, "Fr"), "given up: Down.");
}

static void a_rolling_restart_does_not_resolve_it(UNUSED void **state)
{
    defer(site_close) struct site s = {.rules = DB_RULES};
    site_open(&s);
    s.pager_status = 503;
    s.firing = "Down";
    site_expect_after(&s, 7 * MINUTE, RECEIVER_FAILS, "F");
    for (size_t i = 0; i < PEER_COUNT; i++) {
        site_stop_peer(&s, i);
        site_start_peer(&s, i);
        sim_run(s.world, DUR_SECONDS(30));
    }
    site_expect_after(&s, 10 * MINUTE, RECEIVER_FAILS, "F");
}

static void silencing_the_waiting_page_does_not_resolve_it(UNUSED void **state)
{
    defer(site_close) struct site s = {.rules = DB_RULES};
    site_open(&s);
    s.pager_status = 503;
    s.firing = "Down";
    site_expect_after(&s, 7 * MINUTE, RECEIVER_FAILS, "F");
    site_silence(&s, "Down", 10 * MINUTE);
    site_expect_after(&s, 9 * MINUTE, RECEIVER_FAILS, "F");
    s.pager_status = 0;
    site_expect_after(&s, 4 * MINUTE, RECEIVER_FAILS, "Fr");
}

static void the_failed_notification_of_a_builtin_alert_raises_none(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    s.chat_status = 503;
    s.source.status = 503;
    sim_run(s.world, 20 * MINUTE);
    s.chat_status = 0;
    site_expect_after(&s, 2 * MINUTE, DATASOURCE_DOWN, "F");
    site_expect_after(&s, 0, RECEIVER_FAILS, "");
}

// ---- AlertmanagerRejectsAlerts -----------------------------------------------------------------

static void post_storm(struct site *s)
{
    struct buf body = {.mem = &s->mem};
    for (size_t i = 0; i < 100; i++)
        buf_printf(&body,
                   "%c{\"labels\":{\"alertname\":\"Storm\",\"team\":\"nobody\",\"n\":\"%zu\"}}",
                   i ? ',' : '[', i);
    buf_put_c(&body, ']');
    site_post(s, "alerts", buf_str(&body));
}

static void rejections_are_reported_once_they_have_lasted(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    s.is_memory_full = true;
    for (size_t i = 0; i < PEER_COUNT; i++)
        budget_measure(&s.peers[i].budget);
    post_storm(&s);
    site_expect_after(&s, 10 * MINUTE, REJECTS_ALERTS, "");
    post_storm(&s);
    site_expect_after(&s, MINUTE - DUR_SECONDS(2), REJECTS_ALERTS, "");
    post_storm(&s);
    check_summary(site_expect_after(&s, DUR_SECONDS(20), REJECTS_ALERTS, "F"), "Storm");
    site_expect_after(&s, 6 * MINUTE, REJECTS_ALERTS, "Fr");
}

// ---- AlertsMissed ------------------------------------------------------------------------------

static void fire_for(struct site *s, const char *names, dur_ns time)
{
    s->firing = names;
    sim_run(s->world, time);
    s->firing = "";
    sim_run(s->world, 2 * MINUTE);
}

static void an_hour_without_alertmanagers_is_reported_once(UNUSED void **state)
{
    defer(site_close) struct site s = {
        .rules =
            RULES(RULE("Backup", "") "," RULE("Silenced", "") "," RULE("Outlasting", "") "," RULE(
                "Unwanted", ", labels: {team: nobody}") "," RULE("Muted",
                                                                 ", labels: {team: night}"))};
    site_open(&s);
    for (size_t i = 0; i < 200; i++) // so that the two below are indexed in a later slice
        site_silence(&s, "Unrelated", 10 * MINUTE);
    site_silence(&s, "Silenced", 10 * MINUTE);
    site_silence(&s, "Outlasting", 3 * MINUTE);
    site_stop_peers(&s);
    fire_for(&s, "Backup Silenced Outlasting Unwanted Muted", 5 * MINUTE);
    fire_for(&s, "Backup", 2 * MINUTE);
    sim_run(s.world, 50 * MINUTE);
    site_start_peers(&s);
    const struct message *m = site_expect_after(&s, DUR_SECONDS(30), MISSED, "F");
    check_summary(m, "Backup (2, from 2026-01-05T00:0");
    check_summary(m, "Outlasting (1, ");
    assert_false(str_test_words(m->summary, str_contains, "Silenced Unwanted Muted"));
    site_expect_after(&s, 5 * MINUTE, MISSED, "F");
    site_stop_peers(&s); // a restart does not prolong it
    site_start_peers(&s);
    site_expect_after(&s, 9 * MINUTE, MISSED, "F");
    site_expect_after(&s, 2 * MINUTE, MISSED, "Fr");
    site_expect_after(&s, 20 * MINUTE, MISSED, "Fr");
    assert_int_equal(s.messages.count, 2);
}

static void a_second_outage_is_reported_while_the_first_report_fires(UNUSED void **state)
{
    defer(site_close) struct site s = {.rules = RULES(RULE("First", "") "," RULE("Second", ""))};
    site_open(&s);
    site_stop_peers(&s);
    fire_for(&s, "First", 2 * MINUTE);
    site_start_peers(&s);
    check_summary(site_expect_after(&s, MINUTE, MISSED, "F"), "First");
    site_stop_peers(&s);
    fire_for(&s, "Second", 2 * MINUTE);
    site_start_peers(&s);
    check_summary(site_expect_after(&s, MINUTE, MISSED, "FFF"), "Second");
}

static void what_another_sender_has_delivered_is_left_out(UNUSED void **state)
{
    defer(site_close) struct site s = {0};
    site_open(&s);
    sim_partition(s.world, "vm0 | am0 am1 am2");
    fire_for(&s, "Down", 2 * MINUTE);
    sim_run(s.world, 60 * MINUTE);
    sim_heal(s.world);
    site_expect_after(&s, 5 * MINUTE, "Down", "Fr");
    site_expect_after(&s, 0, MISSED, "");
}

static void an_alert_that_was_paged_before_the_outage_is_left_out(UNUSED void **state)
{
    defer(site_close) struct site s = {.firing = "Down"};
    site_open(&s);
    site_stop_peers(&s);
    fire_for(&s, "Down", 2 * MINUTE);
    site_start_peers(&s);
    site_expect_after(&s, 5 * MINUTE, "Down", "Fr");
    site_expect_after(&s, 0, MISSED, "");
}

// ---- the flags ---------------------------------------------------------------------------------

static void one_flag_of_each_server_turns_them_off(UNUSED void **state)
{
    defer(site_close) struct site s = {.vmalert_flags = "-notifier.builtInAlerts=false",
                                       .has_no_builtin_alerts = true};
    site_open(&s);
    s.source.status = 503;
    site_edit_rules(&s, "groups: {");
    site_reload_peer(&s, 0, false);
    sim_run(s.world, 10 * MINUTE);
    assert_int_equal(s.messages.count, 0);
}

int main(int argc, char **argv)
{
    if (argc == 2)
        cmocka_set_test_filter(argv[1]);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_datasource_that_fails_is_reported),
        cmocka_unit_test(a_datasource_that_hangs_is_reported),
        cmocka_unit_test(a_heartbeat_does_not_hide_that_the_storage_is_down),
        cmocka_unit_test(short_failures_and_one_failing_rule_raise_nothing),
        cmocka_unit_test(a_restart_of_vmalert_does_not_resolve_it),
        cmocka_unit_test(alertmanager_knows_why_an_alert_is_held),
        cmocka_unit_test(nothing_is_sent_where_all_groups_have_headers),
        cmocka_unit_test(it_has_its_own_group_and_inhibits_nothing),
        cmocka_unit_test(an_invalid_rule_file_is_reported_with_its_line),
        cmocka_unit_test(a_file_that_is_fixed_on_one_vmalert_only_stays_reported),
        cmocka_unit_test(a_failed_reload_resolves_when_the_last_peer_is_mended),
        cmocka_unit_test(mistakes_that_are_mended_at_once_and_rolling_restarts_raise_nothing),
        cmocka_unit_test(a_failing_pager_is_reported_with_the_pages_that_were_given_up),
        cmocka_unit_test(a_rolling_restart_does_not_resolve_it),
        cmocka_unit_test(silencing_the_waiting_page_does_not_resolve_it),
        cmocka_unit_test(the_failed_notification_of_a_builtin_alert_raises_none),
        cmocka_unit_test(rejections_are_reported_once_they_have_lasted),
        cmocka_unit_test(an_hour_without_alertmanagers_is_reported_once),
        cmocka_unit_test(a_second_outage_is_reported_while_the_first_report_fires),
        cmocka_unit_test(what_another_sender_has_delivered_is_left_out),
        cmocka_unit_test(an_alert_that_was_paged_before_the_outage_is_left_out),
        cmocka_unit_test(one_flag_of_each_server_turns_them_off),
    };
    return sim_print_digest(run_group("builtin_alerts", tests));
}
