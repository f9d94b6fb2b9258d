// SPDX-License-Identifier: Apache-2.0
// POST /api/v2/receivers/test: test messages.
#include "alertmanager/wiring/receiver_test.h"
#include "tests/unit/alertmanager/receiver_world.h"

#define CONFIG                                                                                     \
    "route: {receiver: other}\n"                                                                   \
    "receivers:\n"                                                                                 \
    "- name: other\n"                                                                              \
    "- name: team\n"                                                                               \
    "  webhook_configs: [{url: 'http://good/'}, {url: 'http://bad/'}]\n"                           \
    "  slack_configs: [{api_url: 'http://good/slack', channel: c}]\n"

#define ALERT "[{\"labels\":{\"alertname\":\"Disk\"},\"annotations\":{\"summary\":\"full\"}}]"

static bool answer(void *owner, const struct receiver_request *r, struct http_response *ret,
                   struct err *err)
{
    (void)owner, (void)err;
    bool is_good = str_starts(r->url, S("http://good/"));
    ret->status = is_good ? 200 : 500;
    ret->body = is_good ? S("ok") : S("no such channel");
    return true;
}

static void start(struct receiver_world *w, bool is_enabled)
{
    struct err err = ERR_INIT;
    receiver_world_init(w, CONFIG, answer, NULL);
    w->api.opt.web_enable_receiver_tests = is_enabled;
    assert_true(receiver_world_run(w, &err));
}

static void ask(struct receiver_world *w, const char *query, const char *body)
{
    char target[256];
    snprintf(target, sizeof(target), "/api/v2/receivers/test?%s", query);
    api_world_begin(&w->api, "POST", target, body, NULL, 0);
    receiver_world_pass(w, DUR_MS(10));
}

static void check_reply(const struct receiver_world *w, int status, const char *body)
{
    assert_true(w->api.is_answered);
    check_str(buf_str(&w->api.body), str_c(body));
    assert_int_equal(w->api.status, status);
}

static bool has(str text, const char *part)
{
    return str_find_str(text, str_c(part)) != STR_NONE;
}

static void nobody_is_told_unless_the_flag_allows_it(void **state)
{
    (void)state;
    struct receiver_world w;
    start(&w, false);
    ask(&w, "receiver=team", ALERT);
    check_reply(&w, 403, "\"tests of receivers need --web.enable-receiver-tests\"\n");
    assert_int_equal(w.request_count, 0);
    receiver_world_stop(&w);
}

static void each_integration_s_answer_is_told(void **state)
{
    (void)state;
    struct receiver_world w;
    start(&w, true);
    ask(&w, "receiver=team", ALERT);
    check_reply(&w, 200,
                "[{\"integration\":\"webhook[0]\",\"status\":\"firing\",\"delivered\":true,"
                "\"milliseconds\":10,\"answer\":\"200 ok\"},"
                "{\"integration\":\"webhook[1]\",\"status\":\"firing\",\"delivered\":false,"
                "\"milliseconds\":10,\"answer\":\"500 no such channel\","
                "\"error\":\"unexpected status code 500: no such channel\"},"
                "{\"integration\":\"slack[0]\",\"status\":\"firing\",\"delivered\":true,"
                "\"milliseconds\":10,\"answer\":\"200 ok\"}]\n");
    receiver_world_pass(&w, DUR_MINUTES(10)); // nothing is tried again
    assert_int_equal(w.request_count, 3);
    receiver_world_stop(&w);
}

static void the_message_says_that_it_is_a_test(void **state)
{
    (void)state;
    struct receiver_world w;
    start(&w, true);
    ask(&w, "receiver=team&integration=webhook[0]", ALERT);
    ask(&w, "receiver=team&integration=slack", ALERT);
    ask(&w, "receiver=team&integration=webhook[0]",
        "[{\"labels\":{\"a\":\"b\"},\"startsAt\":\"2026-01-01T00:00:00Z\","
        "\"endsAt\":\"2026-01-01T01:00:00Z\"}]");
    assert_int_equal(w.request_count, 3);
    assert_true(has(w.requests[0].body, "\"summary\":\"This is a test message: full\""));
    assert_true(has(w.requests[0].body, "\"test\":\"test message\""));
    assert_true(has(w.requests[1].body, "[FIRING:1] Disk (test message)"));
    assert_true(has(w.requests[2].body, "\"status\":\"resolved\""));
    assert_true(has(w.requests[2].body, "\"summary\":\"This is a test message.\""));
    receiver_world_stop(&w);
}

static void nothing_is_kept_of_it(void **state)
{
    (void)state;
    struct receiver_world w;
    start(&w, true);
    ask(&w, "receiver=team", ALERT);
    api_world_ask(&w.api, "GET", "/api/v2/decisions", NULL);
    check_reply(&w, 200, "[]\n");
    api_world_ask(&w.api, "GET", "/api/v2/alerts", NULL);
    check_reply(&w, 200, "[]\n");
    assert_int_equal(nflog_stats(w.api.am->nflog)->store.count, 0);
    receiver_world_stop(&w);
}

static void what_cannot_be_sent_is_refused(void **state)
{
    (void)state;
    static const struct {
        const char *query, *body, *error;
    } ROWS[] = {
        {"receiver=nobody", ALERT, "\"there is no receiver \\\"nobody\\\"\"\n"},
        {"", ALERT, "\"there is no receiver \\\"\\\"\"\n"},
        {"receiver=other", ALERT, "\"receiver \\\"other\\\" has no integrations\"\n"},
        {"receiver=team&integration=slack[1]", ALERT,
         "\"receiver \\\"team\\\" has no integration \\\"slack[1]\\\"\"\n"},
        {"receiver=team", "[]", "\"there is no alert to send\"\n"},
        {"receiver=team", "[{\"labels\":{}}]", "\"at least one label pair required\"\n"},
    };
    struct receiver_world w;
    start(&w, true);
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        ask(&w, ROWS[i].query, ROWS[i].body);
        check_reply(&w, 400, ROWS[i].error);
    }
    assert_int_equal(w.request_count, 0);
    receiver_world_stop(&w);
}

static void silence_is_waited_for_so_long(void **state)
{
    (void)state;
    struct receiver_world w;
    start(&w, true);
    w.delay = DUR_MINUTES(5);
    ask(&w, "receiver=team&integration=slack", ALERT);
    receiver_world_pass(&w, RECEIVER_TEST_TIME - DUR_SECONDS(1));
    assert_false(w.api.is_answered);
    receiver_world_pass(&w, DUR_SECONDS(1));
    check_reply(&w, 200,
                "[{\"integration\":\"slack[0]\",\"status\":\"firing\",\"delivered\":false,"
                "\"milliseconds\":20000,\"error\":\"no response within 20s\"}]\n");
    receiver_world_stop(&w);
}

static void a_reload_and_the_end_are_not_held_up(void **state)
{
    (void)state;
    struct receiver_world w;
    start(&w, true);
    w.delay = DUR_MINUTES(5);
    ask(&w, "receiver=team&integration=slack", ALERT);
    am_reload(w.api.am, NULL);
    check_str(am_reload_error(w.api.am), S(""));
    receiver_world_pass(&w, DUR_SECONDS(1));
    assert_true(w.api.is_answered);
    assert_true(has(buf_str(&w.api.body), "the configuration was reloaded before"));
    ask(&w, "receiver=team", ALERT);
    assert_false(w.api.is_answered);
    receiver_world_stop(&w);
    assert_true(w.api.is_answered);
}

int test_receiver_test(void);
int test_receiver_test(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nobody_is_told_unless_the_flag_allows_it),
        cmocka_unit_test(each_integration_s_answer_is_told),
        cmocka_unit_test(the_message_says_that_it_is_a_test),
        cmocka_unit_test(nothing_is_kept_of_it),
        cmocka_unit_test(what_cannot_be_sent_is_refused),
        cmocka_unit_test(silence_is_waited_for_so_long),
        cmocka_unit_test(a_reload_and_the_end_are_not_held_up),
    };
    return run_group("receiver test", tests);
}
