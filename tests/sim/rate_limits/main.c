// SPDX-License-Identifier: Apache-2.0
// An argument selects tests by name, with * and ?.
#include "alertmanager/app.h"
#include "tests/sim/rate_limits/scene.h"
#include "tests/support/check.h"

#define FIVE_IN_TWO_SECONDS .count = 5, .period = DUR_SECONDS(2)

static const struct batch STORM = {"Storm", "chat", .count = 200};
static const struct batch PAGE = {"Page", "chat", .first = 999, .count = 1};

// In each period, the responses to a refused request and to a probe are awaited.
static dur_ns least_time(const struct scene *s, size_t count)
{
    return (s->limit.period + 2 * s->limit.response_time) * (dur_ns)count / (dur_ns)s->limit.count;
}

static void check_page(struct scene *s, struct batch page, dur_ns delay_max)
{
    scene_post(s, page);
    assert_in_range(scene_await(s, page), GROUP_WAIT, GROUP_WAIT + delay_max);
}

// `disturb` is called in the middle of the storm.
static void check_storm(struct limit limit, size_t count, void (*disturb)(struct scene *))
{
    struct scene *s = scene_new(limit);
    const struct batch storm = {"Storm", "chat", .count = count};
    mono_ns due_at = sim_now(s->world) + GROUP_WAIT;
    scene_post(s, storm);
    sim_run(s->world, least_time(s, count) / 2);
    disturb(s);
    scene_await(s, storm);
    assert_in_range(sim_now(s->world) - due_at, 0, least_time(s, count) * 13 / 10);
    assert_int_equal(scene_duplicates(s), 0);
    assert_in_range(s->refused, 1, s->accepted - 1);
    scene_free(s);
}

static void post_page(struct scene *s)
{
    check_page(s, PAGE, DUR_SECONDS(5));
}

static void a_storm_arrives_once_and_a_page_overtakes_it(UNUSED void **state)
{
    check_storm((struct limit){FIVE_IN_TWO_SECONDS}, 600, post_page);
}

static void the_pace_follows_a_token_bucket(UNUSED void **state)
{
    check_storm((struct limit){FIVE_IN_TWO_SECONDS, .is_bucket = true}, 200, post_page);
}

static void the_pace_follows_one_request_per_second(UNUSED void **state)
{
    check_storm((struct limit){1, .period = DUR_SECONDS(1)}, 200, post_page);
}

static void the_pace_follows_a_service_without_retry_after(UNUSED void **state)
{
    check_storm((struct limit){FIVE_IN_TWO_SECONDS, .is_silent = true}, 200, post_page);
}

static void the_pace_follows_a_slow_service(UNUSED void **state)
{
    check_storm((struct limit){FIVE_IN_TWO_SECONDS, .response_time = DUR_MS(600)}, 200, post_page);
}

static void the_pace_follows_a_high_limit(UNUSED void **state)
{
    check_storm((struct limit){30, DUR_SECONDS(1), .response_time = DUR_MS(200)}, 900, post_page);
}

static void a_limit_per_address_causes_no_duplicate(UNUSED void **state)
{
    check_storm((struct limit){FIVE_IN_TWO_SECONDS, .is_per_address = true}, 200, post_page);
}

static void reload(struct scene *s)
{
    for (size_t i = 0; i < PEERS; i++)
        am_reload(s->peers[i], NULL);
    post_page(s);
}

static void the_pace_outlasts_a_reload(UNUSED void **state)
{
    check_storm((struct limit){FIVE_IN_TWO_SECONDS}, 200, reload);
}

static void kill_first_peer(struct scene *s)
{
    scene_kill(s, 0);
}

static void the_next_peer_takes_over_the_queue(UNUSED void **state)
{
    check_storm((struct limit){FIVE_IN_TWO_SECONDS}, 200, kill_first_peer);
}

static void a_peer_that_is_always_refused_holds_no_other_back(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){FIVE_IN_TWO_SECONDS, .bans_first_peer = true});
    scene_post(s, STORM);
    assert_in_range(scene_await(s, STORM), 0, 2 * least_time(s, STORM.count));
    assert_int_equal(scene_duplicates(s), 0);
    scene_free(s);
}

static void a_lifted_limit_holds_nothing_back(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){FIVE_IN_TWO_SECONDS, .response_time = DUR_MS(100)});
    scene_post(s, STORM);
    sim_run(s->world, DUR_SECONDS(15));
    s->limit.count = NUMBERS;
    assert_in_range(scene_await(s, STORM), 0, DUR_SECONDS(6));
    scene_free(s);
}

static void a_long_retry_after_is_probed_every_minute(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){0, .period = DUR_HOURS(1)});
    const struct batch storm = {"Storm", "chat", .count = 50}; // all are tried at once
    scene_post(s, storm);
    sim_run(s->world, DUR_MINUTES(1));
    s->refused = 0;
    sim_run(s->world, DUR_MINUTES(5));
    assert_in_range(s->refused, 5, 5 * PEERS + PEERS);
    assert_in_range(s->gap_max, 0, DUR_SECONDS(61));
    s->limit.count = NUMBERS;
    assert_in_range(scene_await(s, storm), 0, DUR_SECONDS(65));
    assert_int_equal(scene_duplicates(s), 0);
    scene_free(s);
}

static void check_ban(struct batch banned, struct batch page, dur_ns delay_max)
{
    struct scene *s =
        scene_new((struct limit){NUMBERS, DUR_MINUTES(1), .banned_below = banned.count});
    scene_post(s, banned);
    for (page.first = 200; page.first < 600; page.first += 100) {
        sim_run(s->world, DUR_SECONDS(70));
        check_page(s, page, delay_max);
    }
    scene_free(s);
}

static void a_receiver_that_is_always_refused_blocks_no_other(UNUSED void **state)
{
    check_ban(STORM, (struct batch){"Page", "other", .count = 20}, DUR_SECONDS(25));
}

static void groups_that_are_always_refused_block_no_other(UNUSED void **state)
{
    const struct batch page = {"Storm", "chat", .count = 20};
    check_ban((struct batch){"Storm", "chat", .count = 1}, page, DUR_SECONDS(25));
    check_ban(STORM, page, DUR_SECONDS(25));
}

static void each_rendered_url_has_its_own_limit(UNUSED void **state)
{
    const struct batch storm = {"Storm", "channels", .count = STORM.count};
    check_ban(storm, (struct batch){"Page", "channels", .count = 20}, DUR_MS(100));
    struct scene *s = scene_new((struct limit){FIVE_IN_TWO_SECONDS});
    scene_post(s, storm);
    scene_await(s, storm);
    assert_in_range(s->refused, 1, s->accepted - 1);
    scene_free(s);
}

static void one_refusal_slows_little(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){0, DUR_SECONDS(1), .response_time = DUR_SECONDS(1)});
    scene_post(s, PAGE);
    sim_run(s->world, GROUP_WAIT + DUR_MS(500));
    s->limit.count = NUMBERS;
    check_page(s, STORM, DUR_SECONDS(9));
    scene_free(s);
}

static void pages_go_before_resolutions_which_do_not_starve(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){FIVE_IN_TWO_SECONDS});
    const struct batch ends = {"Storm", "chat", .count = STORM.count, .is_resolved = true};
    const struct batch more = {"Storm", "chat", STORM.count, .count = 100};
    scene_post(s, STORM);
    scene_await(s, STORM);
    scene_post(s, ends);
    sim_run(s->world, GROUP_INTERVAL);
    scene_post(s, more);
    sim_run(s->world, GROUP_WAIT);
    size_t before = s->accepted;
    scene_await(s, more);
    assert_in_range(s->accepted - before - more.count, 3, more.count / 3);
    scene_await(s, ends);
    assert_int_equal(scene_duplicates(s), 0);
    scene_free(s);
}

static void time_in_the_queue_counts_towards_the_fallback(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){FIVE_IN_TWO_SECONDS});
    const struct batch storm = {"Storm", "guarded", .count = 200};
    mono_ns falls_back_at = sim_now(s->world) + GROUP_WAIT + FALLBACK_AFTER;
    scene_post(s, storm);
    scene_await(s, storm);
    for (size_t n = 0; n < storm.count; n++) {
        if (s->firing[n].at < falls_back_at)
            assert_int_equal(s->fallback[n].count, 0);
        else if (s->firing[n].at > falls_back_at + DUR_SECONDS(2))
            assert_int_equal(s->fallback[n].count, 1);
    }
    scene_free(s);
}

static void the_queue_is_shown_while_it_lasts(UNUSED void **state)
{
    static const char *const TEXTS[][2] = {
        {"/metrics",
         "notifications_rate_limited{integration=\"webhook\",receiver_name=\"chat\"} 1"},
        {"/api/v2/troubles", "chat has a rate limit: 1"},
    };
    struct scene *s = scene_new((struct limit){FIVE_IN_TWO_SECONDS});
    scene_post(s, STORM);
    sim_run(s->world, DUR_SECONDS(20));
    for (size_t i = 0; i < ARRAY_LEN(TEXTS); i++)
        assert_true(str_find_str(scene_get(s, TEXTS[i][0]), str_c(TEXTS[i][1])) != STR_NONE);
    scene_await(s, STORM);
    for (size_t i = 0; i < ARRAY_LEN(TEXTS); i++)
        assert_true(str_find_str(scene_get(s, TEXTS[i][0]), str_c(TEXTS[i][1])) == STR_NONE);
    scene_free(s);
}

// ---- backlogs ----------------------------------------------------------------------------------

static void fire_and_resolve(struct scene *s, struct batch batch, dur_ns length)
{
    scene_post(s, batch);
    sim_run(s->world, length);
    batch.is_resolved = true;
    scene_post(s, batch);
}

static void a_live_page_goes_before_a_storm_that_is_over(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){1, .period = DUR_SECONDS(1), .is_bucket = true});
    const struct batch storm = {"Storm", "chat", .count = 600};
    fire_and_resolve(s, storm, DUR_MINUTES(2));
    for (size_t i = 0; i < 60; i++) {
        const struct batch outage = {"Storm", "chat", 900 + i, .count = 1},
                           other = {"Page", "chat", 1000 + i, .count = 1};
        scene_post(s, outage);
        scene_post(s, other);
        dur_ns took = scene_await(s, outage);
        took += scene_await(s, other);
        assert_in_range(took, GROUP_WAIT, GROUP_WAIT + DUR_SECONDS(5));
        sim_run(s->world, DUR_MS(370) * (dur_ns)(i % 7));
    }
    scene_await(s, storm);
    scene_free(s);
}

static void a_live_page_goes_before_other_names_and_receivers(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){1, .period = DUR_SECONDS(1), .is_bucket = true});
    struct batch storms[30];
    for (size_t i = 0; i < ARRAY_LEN(storms); i++) {
        storms[i] = (struct batch){arena_printf(&s->mem, "Name%zu", i).p, i % 2 ? "chat" : "other",
                                   8 * i, .count = 8};
        scene_post(s, storms[i]);
    }
    sim_run(s->world, 2 * GROUP_WAIT);
    for (size_t i = 0; i < ARRAY_LEN(storms); i++) {
        storms[i].is_resolved = true;
        scene_post(s, storms[i]);
    }
    for (size_t i = 0; i < 8; i++)
        check_page(s, (struct batch){storms[3 * i].name, "chat", 900 + 4 * i, .count = 4},
                   DUR_SECONDS(8));
    scene_await(s, (struct batch){.count = 8 * ARRAY_LEN(storms)});
    scene_free(s);
}

static void what_is_over_does_not_starve(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){FIVE_IN_TWO_SECONDS});
    const struct batch over = {"Storm", "chat", .count = 40};
    fire_and_resolve(s, over, GROUP_WAIT + DUR_SECONDS(1));
    scene_post(s, (struct batch){"Storm", "chat", .first = 100, .count = 800});
    assert_in_range(scene_await(s, over), least_time(s, 80), least_time(s, 600));
    scene_free(s);
}

static const struct limit DEAD = {NUMBERS, DUR_MS(1), .banned_below = NUMBERS, .status = 502};

static size_t failures_in(struct scene *s, dur_ns time)
{
    size_t before = s->refused;
    sim_run(s->world, time);
    return s->refused - before;
}

static void check_probes(int status)
{
    struct scene *s = scene_new(DEAD);
    s->limit.status = status;
    struct batch backlog = STORM;
    fire_and_resolve(s, backlog, 2 * GROUP_INTERVAL);
    for (int i = 0; i < 8; i++) {
        s->limit.response_time = i >= 2 && i < 6 ? DUR_SECONDS(25) : 0;
        assert_in_range(failures_in(s, DUR_MINUTES(1)), 10, 40);
    }
    assert_false(str_contains(scene_get(s, "/api/v2/troubles"), S("rate limit")));
    s->limit.banned_below = 0;
    assert_in_range(scene_await(s, backlog), 0, DUR_SECONDS(10));
    backlog.is_resolved = true;
    assert_in_range(scene_await(s, backlog), 0, 2 * GROUP_INTERVAL);
    assert_int_equal(scene_duplicates(s), 0);
    scene_free(s);
}

static void a_backlog_shares_one_probe(UNUSED void **state)
{
    check_probes(502);
    check_probes(500);
}

static void live_pages_and_fallbacks_wait_for_no_probe(UNUSED void **state)
{
    struct scene *s = scene_new(DEAD);
    mono_ns due_at = sim_now(s->world) + GROUP_WAIT + FALLBACK_AFTER;
    fire_and_resolve(s, (struct batch){"Storm", "guarded", .count = 100}, GROUP_INTERVAL);
    sim_run(s->world, DUR_MINUTES(1));
    for (size_t i = 0; i < 100; i++)
        assert_in_range(s->fallback[i].at, due_at, due_at + DUR_SECONDS(2));
    s->limit.banned_below = 99;
    const struct batch again = {"Storm", "guarded", .first = 99, .count = 1};
    scene_post(s, again);
    assert_in_range(scene_await(s, again), 0, GROUP_WAIT + DUR_SECONDS(1));
    scene_free(s);
}

static void rejections_and_single_groups_begin_no_outage(UNUSED void **state)
{
    const struct limit limits[] = {{NUMBERS, DUR_MS(1), .banned_below = 50, .status = 400},
                                   {NUMBERS, DUR_MS(1), .banned_below = 3, .status = 502}};
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        struct scene *s = scene_new(limits[i]);
        struct batch page = PAGE;
        check_page(s, page, DUR_SECONDS(1));
        fire_and_resolve(s, (struct batch){"Page", "chat", .count = s->limit.banned_below},
                         GROUP_INTERVAL / 2);
        page.is_resolved = true;
        scene_post(s, page);
        assert_in_range(scene_await(s, page), 0, GROUP_INTERVAL / 2 + DUR_SECONDS(1));
        scene_free(s);
    }
}

static void check_next_probe(int status, const char *receiver)
{
    struct scene *s =
        scene_new((struct limit){NUMBERS, DUR_MS(1), .banned_below = 50, .status = status});
    struct batch page = PAGE;
    check_page(s, page, DUR_SECONDS(1));
    fire_and_resolve(s, (struct batch){"Page", receiver, .count = 50}, GROUP_INTERVAL / 2);
    page.is_resolved = true;
    scene_post(s, page);
    assert_in_range(scene_await(s, page), 0, GROUP_INTERVAL / 2 + DUR_SECONDS(6));
    sim_run(s->world, GROUP_INTERVAL);
    check_page(s, (struct batch){"Page", "chat", .first = 998, .count = 1}, DUR_SECONDS(1));
    scene_free(s);
}

static void a_group_that_has_not_failed_gets_the_next_probe(UNUSED void **state)
{
    check_next_probe(502, "chat");
    check_next_probe(500, "chat");
    check_next_probe(500, "other");
}

static void one_stray_error_costs_one_more_probe(UNUSED void **state)
{
    struct scene *s =
        scene_new((struct limit){NUMBERS, DUR_MS(1), .banned_below = 20, .status = 500});
    struct batch page = PAGE;
    for (size_t i = 1; i < PEERS; i++) // a peer has not seen the error
        scene_kill(s, i);
    scene_post(s, page);
    scene_await(s, page);
    fire_and_resolve(s, (struct batch){"Page", "chat", .count = 20}, GROUP_INTERVAL / 2);
    s->fails_once = page.first;
    page.is_resolved = true;
    scene_post(s, page);
    assert_in_range(scene_await(s, page), 0, GROUP_INTERVAL / 2 + DUR_SECONDS(11));
    scene_free(s);
}

static void each_peer_probes(UNUSED void **state)
{
    struct scene *s = scene_new(DEAD);
    const struct batch backlog = {"Storm", "chat", .count = 20};
    fire_and_resolve(s, backlog, 2 * GROUP_INTERVAL);
    sim_run(s->world, 2 * GROUP_INTERVAL + DUR_SECONDS(10));
    s->limit.banned_below = 0;
    s->limit.bans_first_peer = true;
    assert_in_range(scene_await(s, backlog), 0, GROUP_INTERVAL);
    scene_free(s);
}

// ---- declared rates ----------------------------------------------------------------------------

static void check_declared(void (*disturb)(struct scene *))
{
    struct scene *s = scene_new((struct limit){20, DUR_MINUTES(1), .status = 400});
    const struct batch storm = {"Storm", "declared", .count = 80};
    scene_post(s, storm);
    sim_run(s->world, GROUP_WAIT + DUR_SECONDS(1));
    assert_int_equal(s->accepted, 5);
    sim_run(s->world, DUR_MINUTES(1));
    disturb(s);
    assert_in_range(scene_await(s, storm), DUR_MINUTES(3), DUR_MINUTES(5));
    for (size_t i = 0; i < storm.count; i++) {
        size_t count = 0;
        for (size_t k = 0; k < storm.count; k++)
            count += s->firing[k].at >= s->firing[i].at &&
                     s->firing[k].at < s->firing[i].at + DUR_MINUTES(1);
        assert_in_range(count, 1, 20);
    }
    assert_int_equal(s->refused > 0, s->limit.bans_first_peer);
    assert_int_equal(scene_duplicates(s), 0);
    scene_free(s);
}

static void post_declared_page(struct scene *s)
{
    check_page(s, (struct batch){"Page", "declared", .first = 999, .count = 1}, DUR_SECONDS(8));
}

static void cut_off_first_peer(struct scene *s)
{
    s->limit.bans_first_peer = true;
    s->limit.status = 502;
}

static void restart_first_peer(struct scene *s)
{
    scene_kill(s, 0);
    sim_run(s->world, DUR_SECONDS(20));
    scene_start(s, 0);
}

static void the_cluster_keeps_a_declared_rate(UNUSED void **state)
{
    check_declared(post_declared_page);
    check_declared(reload);
    check_declared(kill_first_peer);
    check_declared(restart_first_peer);
    check_declared(cut_off_first_peer);
}

static void a_failing_peer_uses_up_no_rate_of_the_next(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){20, DUR_MINUTES(1), .status = 502});
    cut_off_first_peer(s);
    for (size_t i = 0; i < 10; i++)
        check_page(s, (struct batch){"Page", "declared", i, .count = 1}, DUR_SECONDS(20));
    scene_free(s);
}

static void peers_share_one_burst(UNUSED void **state)
{
    struct scene *s = scene_new((struct limit){20, DUR_HOURS(1), .status = 400});
    check_page(s, (struct batch){"Page", "hourly", 0, .count = 2}, DUR_SECONDS(1));
    sim_run(s->world, DUR_SECONDS(1));
    scene_kill(s, 0);
    sim_run(s->world, DUR_SECONDS(20));
    check_page(s, (struct batch){"Page", "hourly", 2, .count = 2}, DUR_SECONDS(3));
    sim_run(s->world, DUR_SECONDS(20));
    scene_start(s, 0);
    sim_run(s->world, DUR_SECONDS(20));
    scene_post(s, (struct batch){"Page", "hourly", 4, .count = 10});
    sim_run(s->world, GROUP_WAIT + DUR_SECONDS(3));
    assert_int_equal(s->accepted, 10);
    sim_run(s->world, DUR_MINUTES(2));
    assert_int_equal(s->accepted, 10);
    scene_free(s);
}

int main(int argc, char **argv)
{
    if (argc == 2)
        cmocka_set_test_filter(argv[1]);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_storm_arrives_once_and_a_page_overtakes_it),
        cmocka_unit_test(the_pace_follows_a_token_bucket),
        cmocka_unit_test(the_pace_follows_one_request_per_second),
        cmocka_unit_test(the_pace_follows_a_service_without_retry_after),
        cmocka_unit_test(the_pace_follows_a_slow_service),
        cmocka_unit_test(the_pace_follows_a_high_limit),
        cmocka_unit_test(a_limit_per_address_causes_no_duplicate),
        cmocka_unit_test(the_pace_outlasts_a_reload),
        cmocka_unit_test(the_next_peer_takes_over_the_queue),
        cmocka_unit_test(a_peer_that_is_always_refused_holds_no_other_back),
        cmocka_unit_test(a_lifted_limit_holds_nothing_back),
        cmocka_unit_test(a_long_retry_after_is_probed_every_minute),
        cmocka_unit_test(a_receiver_that_is_always_refused_blocks_no_other),
        cmocka_unit_test(groups_that_are_always_refused_block_no_other),
        cmocka_unit_test(each_rendered_url_has_its_own_limit),
        cmocka_unit_test(one_refusal_slows_little),
        cmocka_unit_test(pages_go_before_resolutions_which_do_not_starve),
        cmocka_unit_test(time_in_the_queue_counts_towards_the_fallback),
        cmocka_unit_test(the_queue_is_shown_while_it_lasts),
        cmocka_unit_test(a_live_page_goes_before_a_storm_that_is_over),
        cmocka_unit_test(a_live_page_goes_before_other_names_and_receivers),
        cmocka_unit_test(what_is_over_does_not_starve),
        cmocka_unit_test(a_backlog_shares_one_probe),
        cmocka_unit_test(live_pages_and_fallbacks_wait_for_no_probe),
        cmocka_unit_test(rejections_and_single_groups_begin_no_outage),
        cmocka_unit_test(the_cluster_keeps_a_declared_rate),
        cmocka_unit_test(a_group_that_has_not_failed_gets_the_next_probe),
        cmocka_unit_test(one_stray_error_costs_one_more_probe),
        cmocka_unit_test(each_peer_probes),
        cmocka_unit_test(peers_share_one_burst),
        cmocka_unit_test(a_failing_peer_uses_up_no_rate_of_the_next),
    };
    return sim_print_digest(run_group("rate_limits", tests));
}
