// SPDX-License-Identifier: Apache-2.0
// Open incidents through edits of the routes.
#include "notify/ledger/ledger_wire.h"
#include "tests/unit/alertmanager/dispatch_world.h"

#define ROUTES(routes)                                                                             \
    "route: {receiver: q, group_wait: 2s, group_interval: 4s, routes: [" routes "]}\n"
#define FIRST   ROUTES("{receiver: r, matchers: [a=1]}") RECEIVERS
#define OLD_KEY "{}/{a=\"1\"}:{}"
#define NEW_KEY "{}/{a!=\"2\"}:{}"
#define TO_PAIR(routes)                                                                            \
    "route: {receiver: pair, group_wait: 2s, group_interval: 4s, routes: [" routes "]}\n"          \
    "receivers: [{name: pair}, {name: q}]"

// Alerts 1 and 2 are notified before the edit. They resolve in turn, and 1 fires again.
static void check_edit(const char *text, const char *notified, const char *keys)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 9);
    put(&w, "n=2 a=1", 0, 17);
    run_until(&w, 3);
    check_told(&w, "2.0: 1 2; ");
    buf_clear(&w.keys);
    edit(&w, text);
    run_until(&w, 30);
    assert_int_equal(dispatcher_group_count(w.dispatcher), 0);
    put(&w, "n=1 a=1", 30, 100);
    run_until(&w, 33);
    check_told(&w, notified);
    check_str(buf_str(&w.keys), str_c(keys));
    world_done(&w);
}

static void an_incident_keeps_its_key_when_the_matchers_change(UNUSED void **state)
{
    check_edit(ROUTES("{receiver: r, matchers: [a!=2]}") RECEIVERS,
               "11.0: -1 2; 19.0: -2; 32.0: 1; ",
               "r " OLD_KEY "; r " OLD_KEY "; r {}/{a!=\"2\"}:{}; ");
}

static void both_twin_routes_continue_the_incident(UNUSED void **state)
{
    check_edit(
        ROUTES("{receiver: r, matchers: [a!=2], mute_time_intervals: [always], continue: true},"
               "{receiver: r, matchers: [a!=2]}") RECEIVERS
        "time_intervals: [{name: always, time_intervals: [{}]}]",
        "11.0: -1 2; 19.0: -2; 32.0: 1; ", "r " OLD_KEY "; r " OLD_KEY "; r {}/{a!=\"2\"}:{}; ");
}

enum peer { PEER_TOCSIN, PEER_UPSTREAM }; // upstream's log entries have only hashes

// A peer's log entry says that it has notified `r` of the only alert.
static void peer_logs(struct world *w, enum peer peer, str group_key, int at_s,
                      enum episode_state state)
{
    const struct integration *in = config_find_receiver(w->config, S("r"))->integrations[0];
    const struct alert *a = alerts_next(w->alerts, &(size_t){0});
    time_ns at = w->epoch + DUR_SECONDS(at_s);
    const struct ledger_episode sent = {.hash = labels_xxh64(a->labels),
                                        .starts_at = a->starts_at.t,
                                        .at = at,
                                        .seen_s = ledger_seconds(at),
                                        .state = state};
    const struct ledger_summary summary = {.tag = ledger_tag(in->destination), .last = {0, at, at}};
    struct ledger_episode base = ledger_episode_first(&summary.last);
    defer(buf_done) struct buf bytes = {0};
    ledger_summary_put(&bytes, &summary);
    ledger_episode_put(&bytes, &base, &sent);
    const struct notify_log_entry entry = {.timestamp = at,
                                           .version = at,
                                           .firing = &sent.hash,
                                           .firing_count = state == EPISODE_SENT,
                                           .ledger = peer == PEER_TOCSIN ? buf_str(&bytes) : S("")};
    dispatcher_merge_entry(w->dispatcher, &ledger_open(&w->rig.ledger, group_key, in)->key, &entry);
}

// A peer with an empty disk may flush before it has found the incident in the notification log.
static void a_page_under_a_former_key_pays_the_debt_under_the_new_one(UNUSED void **state)
{
    for (enum peer peer = PEER_TOCSIN; peer <= PEER_UPSTREAM; peer++) {
        struct world w;
        world_init_with(&w, ROUTES("{receiver: r, matchers: [a!=2]}") RECEIVERS, 0);
        w.fails_until = w.epoch + DUR_SECONDS(8);
        put(&w, "n=1 a=1", 0, 17);
        run_until(&w, 3);
        peer_logs(&w, peer, S(OLD_KEY), 0, EPISODE_SENT);
        run_until(&w, 7);
        buf_clear(&w.keys);
        run_until(&w, 30);
        check_str(buf_str(&w.keys), S("r " OLD_KEY "; "));
        world_done(&w);
    }
}

// In a rollout, the first peer may notify under the new key before this one is reloaded.
static void check_paid_under(str new_key, const char *edited)
{
    const struct {
        enum peer peer;
        double ends_s;
        enum episode_state logged;
    } cases[] = {
        {PEER_UPSTREAM, 17, EPISODE_SENT},
        {PEER_TOCSIN, 17, EPISODE_SENT},
        {PEER_TOCSIN, 2.5, EPISODE_SENT},
        {PEER_TOCSIN, 2.5, EPISODE_CLOSED},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct world w;
        world_init_with(&w, FIRST, 0);
        w.fails_until = w.epoch + DUR_SECONDS(8);
        put(&w, "n=1 a=1", 0, cases[i].ends_s);
        run_until(&w, 7);
        peer_logs(&w, cases[i].peer, new_key, 2, cases[i].logged);
        buf_clear(&w.keys);
        w.fails_until = 0;
        edit(&w, edited);
        run_until(&w, 30);
        defer(buf_done) struct buf resolution = {0};
        if (cases[i].logged == EPISODE_SENT)
            buf_printf(&resolution, "r %.*s; ", STR(new_key));
        check_str(buf_str(&w.keys), buf_str(&resolution));
        world_done(&w);
    }
}

static void a_page_under_the_new_key_pays_the_debt_under_the_former_one(UNUSED void **state)
{
    check_paid_under(S(NEW_KEY), ROUTES("{receiver: r, matchers: [a!=2]}") RECEIVERS);
    check_paid_under(S("{}/{a=\"1\"}:{n=\"1\"}"),
                     ROUTES("{receiver: r, matchers: [a=1], group_by: [n]}") RECEIVERS);
    check_paid_under(S("{}/{a=\"1\"}/{n=\"1\"}:{}"),
                     ROUTES("{receiver: r, matchers: [a=1], routes: [{matchers: [n=1]}]}")
                         RECEIVERS);
}

#define SLOW_ROUTE "{receiver: r, matchers: [a!=2], group_interval: 1h, continue: true}"

static void another_routes_page_of_an_earlier_outage_pays_no_debt(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, ROUTES(SLOW_ROUTE ", {receiver: r, matchers: [a=1]}") RECEIVERS, 0);
    put(&w, "n=1 a=1", 0, 5);
    run_until(&w, 10);
    w.fails_until = TIME_MAX;
    put(&w, "n=1 a=1", 10, 100);
    run_until(&w, 15);
    buf_clear(&w.keys);
    w.fails_until = 0;
    edit(&w, ROUTES(SLOW_ROUTE) RECEIVERS);
    run_until(&w, 30);
    check_str(buf_str(&w.keys), S("r " OLD_KEY "; "));
    world_done(&w);
}

static void the_first_page_does_not_pay_a_removed_escalation(UNUSED void **state)
{
    struct world w;
    world_init_with(
        &w,
        ROUTES(SLOW_ROUTE ", {receiver: r, matchers: [a=1], escalation: true, group_wait: 6s}")
            RECEIVERS,
        0);
    put(&w, "n=1 a=1", 0, 100);
    run_until(&w, 4);
    w.fails_until = TIME_MAX;
    run_until(&w, 15);
    buf_clear(&w.keys);
    w.fails_until = 0;
    edit(&w, ROUTES(SLOW_ROUTE) RECEIVERS);
    run_until(&w, 30);
    check_str(buf_str(&w.keys), S("r " OLD_KEY "; "));
    world_done(&w);
}

static void a_rerouted_alert_resolves_at_both_destinations(UNUSED void **state)
{
    check_edit(ROUTES("{matchers: [n=1]}, {receiver: r, matchers: [a=1]}") RECEIVERS,
               "3.0: 1; 11.0: -1; 11.0: 2 -1; 19.0: -2; 32.0: 1; ",
               "q {}/{n=\"1\"}:{}; q {}/{n=\"1\"}:{}; r " OLD_KEY "; r " OLD_KEY
               "; q {}/{n=\"1\"}:{}; ");
}

static void a_rerouted_alert_does_not_keep_its_former_group_firing(UNUSED void **state)
{
    check_edit(ROUTES("{matchers: [n=2]}, {receiver: r, matchers: [a=1]}") RECEIVERS,
               "3.0: 2; 11.0: -1; 18.0: -2; 19.0: -2; 32.0: 1; ",
               "q {}/{n=\"2\"}:{}; r " OLD_KEY "; r " OLD_KEY "; q {}/{n=\"2\"}:{}; r " OLD_KEY
               "; ");
}

static void a_removed_route_still_closes_its_incident(UNUSED void **state)
{
    check_edit(ROUTES("") RECEIVERS,
               "3.0: 1 2; 10.0: -1 2; 11.0: -1 2; 18.0: -2; 19.0: -2; 32.0: 1; ",
               "q {}:{}; r " OLD_KEY "; q {}:{}; r " OLD_KEY "; q {}:{}; q {}:{}; ");
}

static void a_destination_that_returns_gets_the_next_outage(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 9);
    run_until(&w, 3);
    edit(&w, ROUTES("") "receivers: [{name: q}]");
    run_until(&w, 20);
    check_told(&w, "2.0: 1; 3.0: 1; 11.0: -1; ");
    put(&w, "n=1 a=1", 20, 100);
    edit(&w, FIRST);
    run_until(&w, 23);
    check_told(&w, "22.0: 1; ");
    world_done(&w);
}

static void a_rerouted_alert_resolves_at_both_former_integrations(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, TO_PAIR(""), 0);
    put(&w, "n=1", 0, 9);
    run_until(&w, 3);
    check_told(&w, "2.0: 1; 2.0: 1; ");
    edit(&w, TO_PAIR("{receiver: q, matchers: [n=1]}"));
    run_until(&w, 20);
    check_told(&w, "3.0: 1; 10.0: -1; 10.0: -1; 11.0: -1; ");
    world_done(&w);
}

#define RENAMED(matcher)                                                                           \
    ROUTES("{receiver: r2, matchers: [" matcher "]}") "receivers: [{name: r2}, {name: q}]"

static void a_receiver_with_another_name_is_notified_again(UNUSED void **state)
{
    check_edit(RENAMED("a=1"), "3.0: 1 2; 11.0: -1 2; 19.0: -2; 32.0: 1; ",
               "r2 " OLD_KEY "; r2 " OLD_KEY "; r2 " OLD_KEY "; r2 " OLD_KEY "; ");
    check_edit(RENAMED("a!=2"), "3.0: 1 2; 11.0: -1 2; 19.0: -2; 32.0: 1; ",
               "r2 " OLD_KEY "; r2 " OLD_KEY "; r2 " OLD_KEY "; r2 {}/{a!=\"2\"}:{}; ");
}

static void each_change_of_the_name_pages_and_passes_resolutions_on(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 3);
    put(&w, "n=2 a=1", 0, 9);
    run_until(&w, 4);
    edit(&w, RENAMED("a=1"));
    run_until(&w, 7);
    edit(&w, FIRST);
    run_until(&w, 10);
    edit(&w, RENAMED("a=1"));
    run_until(&w, 30);
    check_told(&w, "2.0: 1 2; 4.0: -1 2; 7.0: -1 2; 10.0: -1 -2; ");
    world_done(&w);
}

// The receiver r2 has the destination of r.
static void a_former_key_resolves_only_when_the_same_labels_no_longer_fire(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 9);
    run_until(&w, 3);
    edit(
        &w,
        ROUTES("{receiver: r2, matchers: [a!=2]}") "receivers: [{name: r}, {name: r2}, {name: q}]");
    put(&w, "n=2 a=1", 3, 17);
    run_until(&w, 30);
    check_told(&w, "2.0: 1; 3.0: 1 2; 11.0: -1 2; 18.0: -1; 19.0: -2; ");
    world_done(&w);
}

// The flush of the rerouted alert, at 10 s, falls into the other's group_wait.
static void a_former_key_stays_open_for_a_new_alert_under_it(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 9);
    run_until(&w, 3);
    edit(&w, ROUTES("{receiver: q, matchers: [n=1]}, {receiver: r, matchers: [a=1]}") RECEIVERS);
    run_until(&w, 9);
    clear_told(&w);
    put(&w, "n=2 a=1", 9, 17);
    run_until(&w, 30);
    check_told(&w, "11.0: -1; 11.0: 2 -1; 19.0: -2; ");
    world_done(&w);
}

static void note_receiver(void *owner, const struct notify_group *g, UNUSED size_t count,
                          UNUSED const struct err *err)
{
    buf_printf(&((struct world *)owner)->events, "failed(%.*s) ", STR(g->receiver));
}

// The incident's group belongs to the root route, whose receiver is q.
static void a_failure_of_a_removed_route_names_its_receiver(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 9);
    run_until(&w, 3);
    w.failing = "r";
    w.fails_until = TIME_MAX;
    w.options.on_flush_failed = note_receiver;
    edit(&w, ROUTES("") RECEIVERS);
    run_until(&w, 12);
    buf_clear(&w.events);
    run_until(&w, 22);
    check_str(buf_str(&w.events), S("failed(r) failed(r) ")); // once for each integration
    world_done(&w);
}

static void a_removed_route_keeps_its_group_interval(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 9);
    run_until(&w, 3);
    edit(&w, "route: {receiver: q, group_wait: 2s, group_interval: 1h}\n" RECEIVERS);
    run_until(&w, 20);
    check_told(&w, "2.0: 1; 3.0: 1; 10.0: -1; ");
    world_done(&w);
}

// At the edit, `r` has got alert 1 and is owed alert 2. Both resolve at `ends_s`.
static void check_owed(double ends_s, const char *text, const char *notified)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    w.failing = "r";
    put(&w, "n=1 a=1", 0, ends_s);
    run_until(&w, 3);
    w.fails_until = TIME_MAX;
    put(&w, "n=2 a=1", 3, ends_s);
    run_until(&w, 8);
    check_told(&w, "2.0: r 1; ");
    w.fails_until = 0;
    edit(&w, text);
    run_until(&w, 90);
    check_told(&w, notified);
    world_done(&w);
}

static void a_receiver_that_only_shares_the_destination_gets_nothing(UNUSED void **state)
{
    check_owed(7, RENAMED("a=2"), "");
}

static void each_alert_passes_to_its_own_receiver(UNUSED void **state)
{
    check_owed(
        7,
        ROUTES(
            "{receiver: r1, matchers: [n=1]}, {receiver: r2, matchers: [n=2]}") "receivers: [name: "
                                                                                "q, name: r1, "
                                                                                "name: r2]",
        "8.0: r1 -1; 8.0: r2 2; 12.0: r2 -2; ");
}

static void a_renamed_receiver_with_a_rotated_token_gets_what_is_owed(UNUSED void **state)
{
    check_owed(7, ROUTES("{receiver: R, matchers: [a=1]}") "receivers: [name: q, name: R]",
               "9.0: R -1 2; 13.0: R -2; ");
}

static void what_is_owed_obeys_the_time_intervals_of_the_present_route(UNUSED void **state)
{
    check_owed(7,
               ROUTES("{receiver: r, matchers: [a!=2], group_by: [n], mute_time_intervals: [t]}")
                   RECEIVERS "time_intervals: [{name: t, time_intervals: [times: [{start_time: "
                             "'00:00', end_time: '00:01'}]]}]",
               "62.0: r -1 2; 66.0: r -2; ");
}

static void an_empty_receiver_cancels_the_page_but_not_the_resolution(UNUSED void **state)
{
    check_owed(20, ROUTES("{receiver: none}") "receivers: [name: q, name: r, name: none]",
               "22.0: r -1; ");
}

static void another_routes_receiver_with_another_token_gets_the_owed_pages(UNUSED void **state)
{
    check_owed(7, ROUTES("{receiver: R, matchers: [a!=2]}") "receivers: [name: q, name: R]",
               "8.0: R -1 2; 12.0: R -2; ");
}

static void only_one_part_of_a_split_receiver_continues_the_incident(UNUSED void **state)
{
    const char *const edits[] = {
        ROUTES(
            "{receiver: r2, matchers: [n=2]}, {receiver: r1, matchers: [a=1]}") "receivers: [name: "
                                                                                "q, name: r1, "
                                                                                "name: r2]",
        ROUTES(
            "{receiver: r2, matchers: [n=2]}, {receiver: r1, matchers: [n=1]}") "receivers: [name: "
                                                                                "q, name: r1, "
                                                                                "name: r2]",
    };
    for (size_t i = 0; i < ARRAY_LEN(edits); i++) {
        struct world w;
        world_init_with(&w, FIRST, 0);
        put(&w, "n=1 a=1", 0, 100);
        put(&w, "n=2 a=1", 0, 100);
        run_until(&w, 3);
        edit(&w, edits[i]);
        run_until(&w, 20);
        assert_true(str_contains(buf_str(&w.keys), S("r1 " OLD_KEY)));
        assert_true(str_contains(buf_str(&w.keys), S("r2 {}/{n=\"2\"}:{}")));
        assert_false(str_contains(buf_str(&w.keys), S("r2 " OLD_KEY)));
        world_done(&w);
    }
}

static void another_routes_receiver_with_another_token_gets_no_resolution(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, FIRST, 0);
    put(&w, "n=1 a=1", 0, 3);
    run_until(&w, 4);
    edit(&w, ROUTES("{receiver: R, matchers: [a!=2]}") "receivers: [name: q, name: R]");
    run_until(&w, 30);
    check_told(&w, "2.0: 1; ");
    world_done(&w);
}

int test_dispatch_edits(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_incident_keeps_its_key_when_the_matchers_change),
        cmocka_unit_test(a_page_under_a_former_key_pays_the_debt_under_the_new_one),
        cmocka_unit_test(a_page_under_the_new_key_pays_the_debt_under_the_former_one),
        cmocka_unit_test(another_routes_page_of_an_earlier_outage_pays_no_debt),
        cmocka_unit_test(the_first_page_does_not_pay_a_removed_escalation),
        cmocka_unit_test(a_rerouted_alert_resolves_at_both_destinations),
        cmocka_unit_test(a_rerouted_alert_does_not_keep_its_former_group_firing),
        cmocka_unit_test(a_removed_route_still_closes_its_incident),
        cmocka_unit_test(a_destination_that_returns_gets_the_next_outage),
        cmocka_unit_test(a_rerouted_alert_resolves_at_both_former_integrations),
        cmocka_unit_test(a_receiver_with_another_name_is_notified_again),
        cmocka_unit_test(each_change_of_the_name_pages_and_passes_resolutions_on),
        cmocka_unit_test(a_former_key_resolves_only_when_the_same_labels_no_longer_fire),
        cmocka_unit_test(a_former_key_stays_open_for_a_new_alert_under_it),
        cmocka_unit_test(both_twin_routes_continue_the_incident),
        cmocka_unit_test(a_failure_of_a_removed_route_names_its_receiver),
        cmocka_unit_test(a_removed_route_keeps_its_group_interval),
        cmocka_unit_test(a_receiver_that_only_shares_the_destination_gets_nothing),
        cmocka_unit_test(each_alert_passes_to_its_own_receiver),
        cmocka_unit_test(a_renamed_receiver_with_a_rotated_token_gets_what_is_owed),
        cmocka_unit_test(what_is_owed_obeys_the_time_intervals_of_the_present_route),
        cmocka_unit_test(an_empty_receiver_cancels_the_page_but_not_the_resolution),
        cmocka_unit_test(another_routes_receiver_with_another_token_gets_the_owed_pages),
        cmocka_unit_test(only_one_part_of_a_split_receiver_continues_the_incident),
        cmocka_unit_test(another_routes_receiver_with_another_token_gets_no_resolution),
    };
    return run_group("dispatch_edits", tests);
}
