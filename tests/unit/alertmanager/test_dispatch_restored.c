// SPDX-License-Identifier: Apache-2.0
// Alerts from before a restart: when they are told, and when not.
#include "alertmanager/states/alert_quota.h"
#include "tests/unit/alertmanager/dispatch_world.h"

struct was { // in seconds on the world's clock
    double starts, promised, held_until, confirm_by;
};

enum mark { UNMARKED, SENT_FIRING, SENT_RESOLVED }; // by a release without a ledger

static time_ns at(const struct world *w, double seconds)
{
    return w->epoch + (time_ns)(seconds * 1e9);
}

static void restore_marked(struct world *w, const char *n, struct was was, enum mark mark)
{
    struct label label = {S("n"), str_c(n)};
    struct alert_draft d = {.labels = &label,
                            .label_count = 1,
                            .starts_at = {at(w, was.starts), 0},
                            .ends_at = {at(w, was.held_until), 0}};
    struct alert_restored *r =
        alert_restored_new(NULL, alert_draft_labels(&w->labels, &d), &d, at(w, was.starts));
    r->promised_end = at(w, was.promised);
    r->confirm_by = at(w, was.confirm_by);
    r->may_have_sent_firing = mark == SENT_FIRING;
    r->may_have_sent_resolved = mark == SENT_RESOLVED;
    assert_true(alerts_restore(w->alerts, &r->alert, NULL));
}

static void restore(struct world *w, const char *n, struct was was)
{
    restore_marked(w, n, was, UNMARKED);
}

static void is_notified_once_the_peers_have_settled(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    restore(&w, "1", (struct was){-100, 90, 100, 20});
    w.settles_at = at(&w, 5);
    run_until(&w, 20);
    check_told(&w, "5.0: 1; 16.0: 1; ");
    world_done(&w);
}

static void is_not_told_past_its_promise(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    restore(&w, "1", (struct was){-100, -10, 100, 20});
    run_until(&w, 200);
    check_told(&w, "");
    assert_int_equal(dispatcher_group_count(w.dispatcher), 0);
    world_done(&w);
}

static void is_told_as_over_when_nobody_speaks_of_it(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    peer_notifies(&w, "1");
    restore(&w, "1", (struct was){-100, -10, 90, 20});
    run_until(&w, 200);
    check_told(&w, "92.0: -1; "); // the tick behind 90
    world_done(&w);
}

static void is_told_as_over_when_it_may_have_been_told(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    restore_marked(&w, "1", (struct was){-100, -10, 90, 20}, SENT_FIRING);
    restore(&w, "2", (struct was){-100, -10, 90, 20});
    run_until(&w, 200);
    check_told(&w, "92.0: -1 -2; ");
    world_done(&w);
}

static void a_mark_does_not_count_for_an_alert_that_ended_within_group_wait(UNUSED void **state)
{
    for (int fired_s = 1; fired_s <= 2; fired_s++) { // the group_wait is 2 s
        struct world w;
        world_init(&w);
        restore_marked(&w, "1", (struct was){-10 - fired_s, -10, -10, 20}, SENT_FIRING);
        run_until(&w, 200);
        check_told(&w, fired_s == 1 ? "" : "0.0: -1; ");
        world_done(&w);
    }
}

static void is_told_again_when_its_end_may_have_been_told(void **state)
{
    (void)state;
    for (int is_owed = 0; is_owed <= 1; is_owed++) {
        struct world w;
        world_init(&w);
        peer_notifies(&w, "1");
        alerts_set_reach(w.alerts, REACH_REPLICATING);
        restore_marked(&w, "1", (struct was){-100, -10, -5, 20},
                       is_owed ? SENT_RESOLVED : UNMARKED);
        run_until(&w, 1);
        put(&w, "n=1", 1, 500);
        run_until(&w, 9);
        check_told(&w, is_owed ? "2.0: 1; " : "");
        world_done(&w);
    }
}

static void is_notified_soon_after_its_sender_has_confirmed_it(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    peer_notifies(&w, "1");
    restore(&w, "1", (struct was){-100, 40, 90, 20});
    restore(&w, "2", (struct was){-100, -10, 90, 30});
    run_until(&w, 5);
    put(&w, "n=1", -100, 5); // it is over
    run_until(&w, 10);
    check_told(&w, "6.0: -1; "); // the unconfirmed alert delays nothing
    put(&w, "n=2", -100, 100);
    run_until(&w, 13);
    check_told(&w, "11.0: 2; ");
    world_done(&w);
}

static void a_resolution_waits_only_while_a_peer_cannot_be_asked(UNUSED void **state)
{
    for (enum peers_reach reach = REACH_ALL; reach <= REACH_SOME; reach++) {
        struct world w;
        world_init(&w);
        w.has_peers = true;
        alerts_set_reach(w.alerts, reach);
        peer_notifies(&w, "1");
        restore(&w, "1", (struct was){-100, -100, -100, 21});
        run_until(&w, 30);
        check_told(&w, reach == REACH_ALL ? "4.0: -1; " : "21.0: -1; ");
        world_done(&w);
    }
}

static void news_of_others_does_not_make_it_news(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    restore(&w, "1", (struct was){-100, -10, 60, 10});
    run_until(&w, 11);
    put(&w, "n=2", 11, 100);
    run_until(&w, 16);
    check_told(&w, "12.0: 2; ");
    put(&w, "n=1", -100, 100);
    run_until(&w, 20);
    check_told(&w, "17.0: 1 2; ");
    world_done(&w);
}

static void the_end_of_a_hold_causes_a_flush(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, "route: {receiver: r, group_wait: 0s, group_interval: 60s}\n" RECEIVERS, 0);
    put(&w, "n=1", 0, 50);
    run_until(&w, 10);
    alerts_set_reach(w.alerts, REACH_SOME);
    run_until(&w, 70);
    alerts_set_reach(w.alerts, REACH_ALL);
    run_until(&w, 100);
    check_told(&w, "0.0: 1; 75.0: -1; ");
    world_done(&w);
}

static void an_expiry_that_all_peers_have_confirmed_is_not_held(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, "route: {receiver: r, group_wait: 0s, group_interval: 60s}\n" RECEIVERS, 0);
    put(&w, "n=1", 0, 20);
    put(&w, "n=2", 0, 40);
    run_until(&w, 30);
    alerts_confirm_expiries(w.alerts, env_now(&w.fake.env));
    alerts_set_reach(w.alerts, REACH_SOME);
    run_until(&w, 70);
    check_told(&w, "0.0: 1 2; 60.0: -1 2; ");
    world_done(&w);
}

static void a_peer_that_stops_while_unreachable_has_time_to_restart(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, "route: {receiver: r, group_wait: 0s, group_interval: 60s}\n" RECEIVERS, 0);
    put(&w, "n=1", 0, 40);
    alerts_next(w.alerts, &(size_t){0})->is_replica = true;
    alerts_count_peers(w.alerts, 3);
    alerts_set_reach(w.alerts, REACH_SOME);
    run_until(&w, 70);
    alerts_count_peers(w.alerts, 2);
    alerts_set_reach(w.alerts, REACH_ALL);
    alerts_confirm_expiries(w.alerts, w.fake.now);
    run_until(&w, 115);
    check_told(&w, "0.0: 1; 110.0: -1; ");
    world_done(&w);
}

// A sender that was restarted gives the alert another startsAt.
static void a_later_start_after_a_hold_pages_unless_a_peer_had_it_firing(UNUSED void **state)
{
    for (int fires_since = 0; fires_since <= 65; fires_since += 65) {
        struct world w;
        world_init_with(&w, "route: {receiver: r, group_wait: 0s, group_interval: 60s}\n" RECEIVERS,
                        0);
        put(&w, "n=1", 0, 50);
        alerts_set_reach(w.alerts, REACH_SOME);
        run_until(&w, 70);
        struct alert *replica = alert_copy(alerts_next(w.alerts, &(size_t){0}));
        replica->is_replica = true;
        replica->updated_at = w.fake.now;
        replica->starts_at.t = w.epoch + DUR_SECONDS(40);
        replica->ends_at.t = w.epoch + DUR_SECONDS(300);
        alert_set_changed_at(replica, w.epoch + DUR_SECONDS(fires_since));
        const struct alert_merge_state merge_state = alert_merge_state_implied(replica);
        alerts_set_reach(w.alerts, REACH_ALL);
        assert_true(alerts_merge(w.alerts, replica, &merge_state, true, &(enum replica_effect){0}));
        run_until(&w, 130);
        check_told(&w, fires_since ? "0.0: 1; 71.0: 1; " : "0.0: 1; ");
        world_done(&w);
    }
}

static void a_copy_is_held_for_as_long_as_its_source_is_unreachable(UNUSED void **state)
{
    for (enum alert_origin origin = ORIGIN_SENDER; origin <= ORIGIN_DISK; origin++) {
        struct world w;
        world_init_with(&w, "route: {receiver: r, group_wait: 0s, group_interval: 60s}\n" RECEIVERS,
                        0);
        if (origin == ORIGIN_DISK)
            restore(&w, "1", (struct was){0, 10, 40, 3});
        else
            put(&w, "n=1", 0, 40);
        alerts_next(w.alerts, &(size_t){0})->is_replica = origin == ORIGIN_PEER;
        run_until(&w, 1);
        alerts_date_lost_peer(w.alerts, env_mono(&w.fake.env));
        alerts_set_reach(w.alerts, REACH_SOME);
        run_until(&w, 5000);
        alerts_set_reach(w.alerts, REACH_ALL);
        run_until(&w, 5100);
        check_told(&w, origin == ORIGIN_SENDER ? "0.0: 1; 200.0: -1; " : "0.0: 1; 5005.0: -1; ");
        world_done(&w);
    }
}

static void a_peer_that_has_lost_its_senders_too_keeps_holding(UNUSED void **state)
{
    for (int has_sender = 0; has_sender < 2; has_sender++) {
        struct world w;
        world_init_with(&w,
                        "route: {receiver: r, group_by: [n], group_wait: 0s, group_interval: 60s,\n"
                        "  routes: [{matchers: [n=2], group_wait: 1d}]}\n" RECEIVERS,
                        0);
        put(&w, "n=1", 0, 30);
        run_until(&w, 10);
        put(&w, "n=1", 0, 50);
        run_until(&w, 11);
        alerts_date_lost_peer(w.alerts, env_mono(&w.fake.env));
        alerts_set_reach(w.alerts, REACH_SOME);
        run_until(&w, 20);
        if (has_sender)
            put(&w, "n=2", 20, 9000);
        run_until(&w, 5000);
        check_told(&w, has_sender ? "0.0: 1; 210.0: -1; " : "0.0: 1; ");
        world_done(&w);
    }
}

static void a_peer_that_was_lost_before_the_post_is_not_its_source(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, "route: {receiver: r, group_wait: 0s, group_interval: 60s}\n" RECEIVERS, 0);
    mono_ns start = env_mono(&w.fake.env);
    alerts_set_reach(w.alerts, REACH_SOME);
    run_until(&w, 10);
    put(&w, "n=1", 10, 50);
    alerts_next(w.alerts, &(size_t){0})->is_replica = true;
    for (int s = 20; s < 1100; s++) { // the source is unreachable too, until second 1000
        run_until(&w, s);
        alerts_date_lost_peer(w.alerts, start + DUR_SECONDS(s < 1000 ? 20 : 1));
    }
    check_told(&w, "10.0: 1; 1010.0: -1; ");
    world_done(&w);
}

static void the_first_attempts_to_join_hold_no_restored_alert(UNUSED void **state)
{
    struct world w;
    world_init_with(&w, "route: {receiver: r, group_wait: 0s, group_interval: 60s}\n" RECEIVERS, 0);
    restore(&w, "1", (struct was){0, 10, 40, 3});
    alerts_date_lost_peer(w.alerts, 0);
    alerts_set_reach(w.alerts, REACH_SOME);
    run_until(&w, 5000);
    check_told(&w, "0.0: 1; 60.0: -1; ");
    world_done(&w);
}

int test_dispatch_restored(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(is_notified_once_the_peers_have_settled),
        cmocka_unit_test(is_not_told_past_its_promise),
        cmocka_unit_test(is_told_as_over_when_nobody_speaks_of_it),
        cmocka_unit_test(is_told_as_over_when_it_may_have_been_told),
        cmocka_unit_test(a_mark_does_not_count_for_an_alert_that_ended_within_group_wait),
        cmocka_unit_test(is_told_again_when_its_end_may_have_been_told),
        cmocka_unit_test(is_notified_soon_after_its_sender_has_confirmed_it),
        cmocka_unit_test(a_resolution_waits_only_while_a_peer_cannot_be_asked),
        cmocka_unit_test(a_peer_that_stops_while_unreachable_has_time_to_restart),
        cmocka_unit_test(a_later_start_after_a_hold_pages_unless_a_peer_had_it_firing),
        cmocka_unit_test(an_expiry_that_all_peers_have_confirmed_is_not_held),
        cmocka_unit_test(news_of_others_does_not_make_it_news),
        cmocka_unit_test(the_end_of_a_hold_causes_a_flush),
        cmocka_unit_test(a_copy_is_held_for_as_long_as_its_source_is_unreachable),
        cmocka_unit_test(a_peer_that_has_lost_its_senders_too_keeps_holding),
        cmocka_unit_test(a_peer_that_was_lost_before_the_post_is_not_its_source),
        cmocka_unit_test(the_first_attempts_to_join_hold_no_restored_alert),
    };
    return run_group("dispatch_restored", tests);
}
