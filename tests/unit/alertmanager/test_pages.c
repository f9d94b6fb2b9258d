// SPDX-License-Identifier: Apache-2.0
// What pages ask, where a browser cannot tell: exact windows, virtual time, ends in the middle.
#include "alertmanager/api/pages/pages.h"
#include "tests/unit/alertmanager/api_world.h"

static const json *ask(struct api_world *w, const char *below)
{
    api_world_ask(w, "GET", arena_printf(&w->mem, PAGES_PATH "%s", below).p, NULL);
    assert_int_equal(w->status, 200);
    return json_parse(buf_str(&w->body), false, &w->mem, NULL);
}

static int64_t number(const json *v, const char *key)
{
    return (int64_t)json_number(json_get(v, str_c(key)));
}

// Alert n is the nth oldest, and in group n % groups; they come in another order.
static void post(struct api_world *w, int count, int groups)
{
    struct buf body = {.mem = &w->mem};
    for (int i = 0; i < count; i++) {
        int n = i * 37 % count;
        buf_printf(&body, "%c{\"labels\":{\"alertname\":\"A%d\",\"n\":\"%d\"},\"startsAt\":\"",
                   i ? ',' : '[', n % groups, n);
        buf_put_time(&body, DUR_SECONDS(n + 1), 0, 0);
        buf_put(&body, S("\"}"));
    }
    buf_put_c(&body, ']');
    check_answer(w, "POST", "/api/v2/alerts", arena_c(&w->mem, buf_str(&body)), 200, "");
}

static const json *check_window(const json *v, const char *key, int from, int count)
{
    const json *items = json_get(v, str_c(key));
    assert_int_equal(number(v, "from"), from);
    assert_int_equal(json_count(items), count);
    json_each (item, items)
        assert_int_equal(number(item, "since"), ++from * 1000);
    return json_first(items);
}

static void windows_and_pages_are_parts_of_one_order(void **state)
{
    (void)state;
    struct api_world w;
    api_world_start(&w, WORLD_CONFIG);
    post(&w, 520, 260);
    check_window(ask(&w, "alerts?limit=999&at=-1&around=%ff&rows=:&rows=x"), "items", 0,
                 PAGES_WINDOW_MAX);
    check_window(ask(&w, "alerts?limit=9&at=99999999999"), "items", 251, 9);
    const json *card = check_window(ask(&w, "alerts?limit=9&at=100"), "items", 97, 9);
    str id = json_str(json_get(card, S("id")));
    check_window(ask(&w, arena_printf(&w.mem, "alerts?limit=9&around=%.*s", STR(id)).p), "items",
                 94, 9);

    card = check_window(ask(&w, "alerts?group="), "items", 0, 1);
    check_window(card, "rows", 0, 5);
    id = json_str(json_get(card, S("id")));
    const int pages[][3] = {{0, 0, 50}, {100, 100, 50}, {500, 500, 20}, {9000, 500, 20}};
    for (size_t i = 0; i < ARRAY_LEN(pages); i++) {
        str query = arena_printf(&w.mem, "alerts?group=&rows=%.*s:%d", STR(id), pages[i][0]);
        card = check_window(ask(&w, query.p), "items", 0, 1);
        check_window(card, "rows", pages[i][1], pages[i][2]);
    }
    api_world_stop(&w);
}

static void an_alert_on_several_routes_counts_once(void **state)
{
    (void)state;
    struct api_world w;
    api_world_start(&w, "route: {receiver: a, routes: [{continue: true, active_time_intervals: "
                        "[past]}, {continue: true}, {receiver: b}]}\n"
                        "receivers: [{name: a}, {name: b}]\n"
                        "time_intervals: [{name: past, time_intervals: [{years: ['1960']}]}]\n");
    post(&w, 1, 1);
    const struct {
        const char *query;
        int cards, suppressed;
    } rows[] = {{"alerts", 1, 0},
                {"alerts?muted=false", 1, 0},
                {"alerts?receiver=b", 1, 0},
                {"alerts?route={}/{}/0", 1, 1},
                {"alerts?group=n", 1, 0},
                {"alerts?active=false", 1, 1}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const json *v = ask(&w, rows[i].query);
        assert_int_equal(number(v, "total"), rows[i].cards);
        assert_int_equal(number(v, "suppressed"), rows[i].suppressed);
        assert_int_equal(number(v, "shown") + number(v, "hidden"), 1);
    }
    assert_true(str_find_str(buf_str(&w.body), S("{\"kind\":\"outside\",\"name\":\"past\"}")) !=
                STR_NONE);
    const json *card = json_first(json_get(ask(&w, "alerts?receiver=b"), S("items")));
    assert_int_equal(json_count(json_get(card, S("routes"))), 3);
    api_world_stop(&w);
}

static int seconds_until_answered(struct api_world *w)
{
    long long revision = number(ask(w, "changes"), "revision");
    api_world_begin(w, "GET", arena_printf(&w->mem, PAGES_PATH "changes?since=%lld", revision).p,
                    NULL, NULL, 0);
    int seconds = 0;
    for (; !w->is_answered; seconds++) {
        assert_int_equal(w->am->web.counts.gets_open, 0);
        fake_env_advance(&w->fake, DUR_SECONDS(1));
    }
    assert_int_equal(w->status, 200);
    return seconds;
}

static void an_end_by_time_is_a_change_and_is_remembered(void **state)
{
    (void)state;
    struct api_world w;
    api_world_start(&w,
                    "global: {resolve_timeout: 7s}\nroute: {receiver: a}\nreceivers: [{name: a}]");
    time_ns end = env_now(&w.fake.env) + DUR_SECONDS(7);
    post(&w, 1, 1);
    assert_in_range(seconds_until_answered(&w), 7, 8);
    assert_in_range(seconds_until_answered(&w), 9, 11); // Envoy allows 15 s by default.
    w.am->opt.web_timeout = DUR_SECONDS(4);
    assert_in_range(seconds_until_answered(&w), 1, 2);
    fake_env_advance(&w.fake, DUR_HOURS(1)); // its end is told
    fake_env_advance(&w.fake, DUR_HOURS(1)); // it is collected
    assert_int_equal(alerts_stats(w.am->alerts).count, 0);
    assert_int_equal(number(ask(&w, "alerts"), "quietSince"), end / DUR_MS(1));
    api_world_stop(&w);
}

static void post_one(struct api_world *w, const char *name, const char *more)
{
    fake_env_advance(&w->fake, DUR_SECONDS(1));
    str body =
        arena_printf(&w->mem, "[{\"labels\":{\"alertname\":\"A0\",\"n\":\"%s\"}%s}]", name, more);
    check_answer(w, "POST", "/api/v2/alerts", body.p, 200, "");
}

// The request for the first card of the unsuppressed alerts, as it is now.
static const char *acknowledge_target(struct api_world *w)
{
    const json *survey = ask(w, "alerts?silenced=false");
    const json *card = json_first(json_get(survey, S("items")));
    return arena_printf(
               &w->mem, PAGES_PATH "acknowledge?silenced=false&only=%.*s&digest=%.*s&asOf=%lld",
               STR(json_str(json_get(card, S("id")))), STR(json_str(json_get(card, S("digest")))),
               (long long)number(survey, "asOf"))
        .p;
}

static void a_card_is_acknowledged_as_it_was_displayed(void **state)
{
    (void)state;
    struct api_world w;
    const char *const body = "{\"createdBy\":\"ann\"}";
    const int count = ACK_ALERTS_MAX + 11; // two batches
    api_world_start(&w, WORLD_CONFIG);
    post(&w, count, 1);
    const char *target = acknowledge_target(&w);
    post_one(&w, "late", ",\"startsAt\":\"1970-01-01T00:00:01Z\"");
    post_one(&w, "7", ",\"startsAt\":\"1970-01-01T00:00:08Z\",\"endsAt\":\"1970-01-02T00:00:00Z\"");
    check_answer(&w, "POST", target, "{}", 400, "\"createdBy is required\"\n");
    api_world_ask(&w, "POST", target, body);
    assert_int_equal(w.status, 200);
    assert_int_equal(number(ask(&w, "alerts"), "acknowledged"), count - 1);
    assert_int_equal(number(ask(&w, "alerts?filter=n=late"), "acknowledged"), 0);

    api_world_ask(&w, "POST", acknowledge_target(&w), body); // leaves the others alone
    assert_int_equal(number(json_parse(buf_str(&w.body), false, &w.mem, NULL), "acknowledged"), 1);
    api_world_stop(&w);
}

static void an_alert_that_is_dropped_between_two_batches_is_skipped(UNUSED void **state)
{
    struct api_world w;
    api_world_init(&w, "global: {resolve_timeout: 100ms}\n"
                       "route: {receiver: r, group_wait: 100ms, group_interval: 100ms}\n"
                       "receivers: [name: r]\n");
    w.opt.alerts_gc_interval = DUR_MS(100);
    api_world_run(&w);
    post(&w, ACK_ALERTS_MAX + 1, 1);
    const char *target = acknowledge_target(&w);
    w.fake.is_disk_hanging = true;
    api_world_begin(&w, "POST", target, "{\"createdBy\":\"ann\"}", NULL, 0);
    fake_env_settle(&w.fake);
    for (int i = 0; i < 10; i++)
        fake_env_advance(&w.fake, DUR_MS(100));
    assert_false(w.is_answered);
    w.fake.is_disk_hanging = false;
    fake_env_settle(&w.fake);
    assert_int_equal(w.status, 200);
    const json *response = json_parse(buf_str(&w.body), false, &w.mem, NULL);
    assert_int_equal(number(response, "acknowledged"), ACK_ALERTS_MAX);
    api_world_stop(&w);
}

static void an_alert_that_was_hidden_is_not_acknowledged(void **state)
{
    (void)state;
    struct api_world w;
    api_world_start(&w, WORLD_CONFIG);
    post(&w, 9, 1);
    struct buf silence = {.mem = &w.mem};
    buf_put(
        &silence,
        S("{\"matchers\":[{\"name\":\"n\",\"value\":\"3\",\"isRegex\":false}],\"createdBy\":\"a\","
          "\"comment\":\"c\",\"startsAt\":\"1970-01-02T00:00:00Z\",\"endsAt\":\""));
    buf_put_time(&silence, env_now(&w.fake.env) + DUR_SECONDS(5), 0, 0);
    buf_put(&silence, S("\"}"));
    api_world_ask(&w, "POST", "/api/v2/silences", arena_c(&w.mem, buf_str(&silence)));
    assert_int_equal(w.status, 200);
    const char *target = acknowledge_target(&w);
    fake_env_advance(&w.fake, DUR_SECONDS(6));
    check_answer(&w, "POST", target, "{\"createdBy\":\"ann\"}", 409,
                 "\"the group has changed; check its alerts and try again\"\n");
    assert_int_equal(number(ask(&w, "alerts"), "acknowledged"), 0);
    api_world_stop(&w);
}

static void a_preview_has_defaults_and_no_secrets(void **state)
{
    (void)state;
    struct api_world w;
    api_world_start(
        &w, WORLD_CONFIG
        "  email_configs: [{to: a@example.org, from: b@example.org, smarthost: '127.0.0.1:1', "
        "auth_password: '{{ 1 }}hush', html: '{{ \"<\" }}'}]\n");
    check_answer(&w, "POST", "/api/v2/alerts", "[{\"labels\":{\"alertname\":\"A\"}}]", 200, "");
    api_world_ask(&w, "POST", PAGES_PATH "preview?route={}&name=alertname&value=A", "[1]");
    assert_true(str_find_str(buf_str(&w.body), S("[FIRING:1] A")) != STR_NONE);
    assert_true(str_find_str(buf_str(&w.body), S("\\u0026lt;")) != STR_NONE);
    assert_true(str_find_str(buf_str(&w.body), S("hush")) == STR_NONE);
    api_world_stop(&w);
}

static void own_templates_need_the_flag(void **state)
{
    (void)state;
    struct api_world w;
    const char *target = PAGES_PATH "preview?route={}&name=alertname&value=A0";
    api_world_start(&w, WORLD_CONFIG);
    check_answer(&w, "POST", target, "{}", 404, "\"this group has no alerts now\"\n");
    post(&w, 1, 1);
    check_answer(&w, "POST", target, "{\"template\":\"x\"}", 403,
                 "\"trying out templates needs --web.enable-receiver-tests\"\n");
    check_answer(&w, "POST", target, "{", 400, "\"the body must be JSON of at most 32 KiB\"\n");
    check_answer(&w, "GET", PAGES_PATH "why?route=gone", NULL, 404,
                 "\"the active configuration has no such route\"\n");
    api_world_stop(&w);
}

static void the_program_may_end_under_each_request(void **state)
{
    (void)state;
    const char *const targets[] = {PAGES_PATH "alerts",   PAGES_PATH "changes",
                                   PAGES_PATH "members",  PAGES_PATH "why?route={}",
                                   PAGES_PATH "silences", PAGES_PATH "routes",
                                   PAGES_PATH "failures"};
    for (size_t i = 0; i < ARRAY_LEN(targets); i++) {
        struct api_world w;
        api_world_start(&w, WORLD_CONFIG);
        api_world_begin(&w, "GET", targets[i], NULL, NULL, 0);
        api_world_stop(&w);
        assert_true(w.is_answered);
    }
}

int test_pages(void);
int test_pages(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(windows_and_pages_are_parts_of_one_order),
        cmocka_unit_test(an_alert_on_several_routes_counts_once),
        cmocka_unit_test(an_end_by_time_is_a_change_and_is_remembered),
        cmocka_unit_test(a_card_is_acknowledged_as_it_was_displayed),
        cmocka_unit_test(an_alert_that_is_dropped_between_two_batches_is_skipped),
        cmocka_unit_test(an_alert_that_was_hidden_is_not_acknowledged),
        cmocka_unit_test(a_preview_has_defaults_and_no_secrets),
        cmocka_unit_test(own_templates_need_the_flag),
        cmocka_unit_test(the_program_may_end_under_each_request),
    };
    return run_group("pages", tests);
}
