// SPDX-License-Identifier: Apache-2.0
// Posts to one peer: remembered alerts, resent resolutions, senders that disagree.
#include "tests/unit/alertmanager/alert_peers.h"

static void fire_and_resolve(struct peers *w)
{
    assert_int_equal(report(w, 0, 0, 240), POST_CHANGED);
    run_until(w, 60);
    assert_int_equal(report(w, 0, 0, 300), POST_RESENT);
    run_until(w, 100);
    assert_int_equal(report(w, 0, 0, 90), POST_CHANGED);
    assert_false(fires(w, 0));
}

static void a_remembered_post_starts_and_extends_an_episode(void **state)
{
    struct peers *w = *state;
    remember(w, 0, 0, 240);
    run_until(w, 200);
    assert_int_equal(remember(w, 0, 0, 440), POST_RESENT);
    run_until(w, 400);
    assert_true(fires(w, 0));
    assert_true(alerts_inhibits(w->at[0].alerts, alert_of(&w->at[0]), w->at[0].fake.now));
}

static void a_remembered_post_never_restarts_an_episode(void **state)
{
    struct peers *w = *state;
    fire_and_resolve(w);
    for (int64_t at = 120; at < 3 * GC_AFTER; at += 60) {
        run_until(w, at);
        assert_int_equal(remember(w, 0, 0, at + 240), POST_IGNORED); // the resolution stays stored
        assert_false(fires(w, 0));
    }
    assert_int_equal(remember(w, 0, 200, w->now + 240), POST_CHANGED); // a later episode
    assert_true(fires(w, 0));
}

static void a_tombstone_outlives_the_alert(void **state)
{
    struct peers *w = *state;
    fire_and_resolve(w);
    run_until(w, DAY);
    assert_null(alert_of(&w->at[0]));
    assert_int_equal(alerts_stats(w->at[0].alerts).tombstones, 1);
    remember(w, 0, 0, w->now + 240);
    assert_false(fires(w, 0));
    run_until(w, 2 * DAY);
    run_until(w, 4 * DAY);
    assert_int_equal(alerts_stats(w->at[0].alerts).tombstones, 0);
}

static void a_remembered_post_does_not_restart_an_expired_episode(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    run_until(w, 300);
    assert_int_equal(remember(w, 0, 0, 540), POST_IGNORED);
    assert_int_equal(report(w, 0, 0, 540), POST_CHANGED);
    assert_true(fires(w, 0));
}

static void an_earlier_episode_does_not_touch_a_later_one(void **state)
{
    struct peers *w = *state;
    fire_and_resolve(w);
    run_until(w, 200);
    report(w, 0, 190, 440);
    assert_int_equal(report(w, 0, 0, 90), POST_IGNORED);
    assert_int_equal(remember(w, 0, 0, 95), POST_IGNORED);
    assert_int_equal(remember(w, 0, 0, 500), POST_IGNORED);
    report(w, 0, 0, 450); // a sender that has not seen the gap
    assert_int_equal(report(w, 0, 0, 90), POST_IGNORED);
    assert_int_equal(alert_of(&w->at[0])->starts_at.t, time_at(w, 190));
    assert_int_equal(alert_of(&w->at[0])->ends_at.t, time_at(w, 450));
    report(w, 0, 190, 200);
    assert_false(fires(w, 0));
}

static void scripts_resolve_with_any_past_time(void **state)
{
    struct peers *w = *state;
    for (int64_t at = 0; at < 100; at += 20) {
        run_until(w, at);
        report(w, 0, NO_TIME, NO_TIME);
        assert_true(fires(w, 0));
        run_until(w, at + 10);
        if (at < 50)
            report(w, 0, NO_TIME, -1000000);
        else
            report(w, 0, at - 600, at - 300);
        assert_false(fires(w, 0));
    }
}

// One sender resolves at 90, and the other one goes on reporting until 600.
static void a_contested_episode_fires_until_the_reports_stop(void **state)
{
    struct peers *w = *state;
    fire_and_resolve(w);
    for (int64_t at = 120; at <= 600; at += 60) {
        run_until(w, at);
        assert_int_equal(fires(w, 0), at > 120);
        report(w, 0, 0, at + 240);
        run_until(w, at + 30);
        report(w, 0, 0, 90);
        assert_true(fires(w, 0));
    }
    assert_int_equal(remember(w, 0, 0, 900), POST_IGNORED);
    run_until(w, 719);
    assert_true(fires(w, 0));
    run_until(w, 720);
    assert_false(fires(w, 0));
    assert_int_equal(remember(w, 0, 0, 960), POST_IGNORED);
    assert_int_equal(alerts_stats(w->at[0].alerts).contested, 1);
}

static void the_gap_between_two_senders_is_not_their_spacing(void **state)
{
    struct peers *w = *state;
    report(w, 0, 0, 240);
    run_until(w, 2);
    report(w, 0, 0, 1);
    run_until(w, 3);
    report(w, 0, 0, 243);
    run_until(w, 62);
    report(w, 0, 0, 1);
    assert_true(fires(w, 0));
}

// The contesting sender resolves with the same endsAt as the other, or is killed before it does.
static void a_single_contesting_report_ends_after_two_resend_intervals(void **state)
{
    struct peers *w = *state;
    fire_and_resolve(w);
    run_until(w, 120);
    report(w, 0, 0, 360);
    run_until(w, 160);
    report(w, 0, 0, 90);
    run_until(w, 220);
    report(w, 0, 0, 90);
    assert_true(fires(w, 0));
    run_until(w, 280);
    report(w, 0, 0, 90);
    assert_false(fires(w, 0));
}

// The peer has not seen that resolution, or has restarted since.
static void a_remembered_resolution_does_not_end_a_later_observation(void **state)
{
    struct peers *w = *state;
    run_until(w, 300);
    report(w, 0, 0, 540);
    assert_int_equal(remember(w, 0, 0, 200), POST_IGNORED);
    assert_true(fires(w, 0));
    assert_int_equal(remember(w, 0, 0, 270), POST_CHANGED); // the same sender's, with its delay
    assert_false(fires(w, 0));
}

static void a_contest_ends_without_resolutions(void **state)
{
    struct peers *w = *state;
    fire_and_resolve(w);
    for (int64_t at = 120; at <= 480; at += 60) {
        run_until(w, at);
        report(w, 0, 0, at + 240);
    }
    assert_int_equal(report(w, 0, 0, 480), POST_CHANGED);
    assert_false(fires(w, 0));
}

static void a_later_episode_is_not_contested(void **state)
{
    struct peers *w = *state;
    fire_and_resolve(w);
    report(w, 0, 0, 340);
    run_until(w, 110);
    report(w, 0, 105, 350);
    assert_int_equal(alert_of(&w->at[0])->starts_at.t, time_at(w, 105));
    run_until(w, 120);
    report(w, 0, 105, 120);
    assert_false(fires(w, 0));
}

// Such as a script that posts the result of each check with the same startsAt.
static void outages_that_reuse_a_start_are_not_contested(void **state)
{
    struct peers *w = *state;
    static const struct {
        const char *checks; // one every 10 s
        int64_t lifetime;   // 0: endsAt is always the same
    } CASES[] = {{"FRFRFR", 0}, {"FRRFFRRFR", 3600}, {"FRFRFR", 15}};
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        int64_t start = w->now;
        for (const char *check = CASES[i].checks; *check; check++) {
            run_until(w, w->now + 10);
            int64_t end = CASES[i].lifetime ? w->now + CASES[i].lifetime : DAY;
            report(w, 0, start, *check == 'F' ? end : w->now);
            assert_int_equal(fires(w, 0), *check == 'F');
        }
        run_until(w, w->now + 6 * DAY); // the alert is dropped
        run_until(w, w->now + 6 * DAY); // and its tombstone
    }
    assert_int_equal(alerts_stats(w->at[0].alerts).contested, 0);
}

static void a_remembered_post_keeps_the_known_start(void **state)
{
    struct peers *w = *state;
    run_until(w, 200);
    report(w, 0, 190, 440);
    remember(w, 0, 0, 500);
    assert_int_equal(alert_of(&w->at[0])->starts_at.t, time_at(w, 190));
    assert_int_equal(alert_of(&w->at[0])->ends_at.t, time_at(w, 500));
}

static void an_expiry_waits_for_the_peers(void **state)
{
    struct peers *w = *state;
    struct peer *p = &w->at[0];
    report(w, 0, 0, 240);
    alerts_believe_expiries(p->alerts, time_at(w, 200));
    run_until(w, 250);
    assert_true(fires(w, 0));
    assert_true(alerts_awaits_peers(p->alerts, alert_of(p), p->fake.now) > 0);
    alerts_believe_expiries(p->alerts, time_at(w, 253));
    assert_false(fires(w, 0));
    assert_int_equal(alerts_awaits_peers(p->alerts, alert_of(p), p->fake.now), 0);
}

int test_alert_update(void)
{
    const struct CMUnitTest tests[] = {
        peers_test(a_remembered_post_starts_and_extends_an_episode),
        peers_test(a_remembered_post_never_restarts_an_episode),
        peers_test(a_tombstone_outlives_the_alert),
        peers_test(a_remembered_post_does_not_restart_an_expired_episode),
        peers_test(an_earlier_episode_does_not_touch_a_later_one),
        peers_test(scripts_resolve_with_any_past_time),
        peers_test(a_contested_episode_fires_until_the_reports_stop),
        peers_test(a_single_contesting_report_ends_after_two_resend_intervals),
        peers_test(a_remembered_resolution_does_not_end_a_later_observation),
        peers_test(the_gap_between_two_senders_is_not_their_spacing),
        peers_test(a_contest_ends_without_resolutions),
        peers_test(a_later_episode_is_not_contested),
        peers_test(outages_that_reuse_a_start_are_not_contested),
        peers_test(a_remembered_post_keeps_the_known_start),
        peers_test(an_expiry_waits_for_the_peers),
    };
    return run_group("alert_update", tests);
}
