// SPDX-License-Identifier: Apache-2.0
// webhook: the idempotency key, errors in a response's body, and a payload that does not fit the
// memory budget.
#include "notify/integrations/webhook.h"

#include "base/model/httpconf.h"
#include "base/text/yaml/yaml.h"
#include "tests/support/test_budget.h"
#include "tests/unit/notify/attempt_rig.h"

static void check_key(const struct httpconf *http, const char *want)
{
    struct attempt_rig r;
    const struct webhook_conf conf = {.base.http = http, .url = {S("http://hook/"), true}};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    attempt_rig_start(&r);
    check_str(rig_header(attempt_rig_call(&r), "Idempotency-Key"), str_c(want));
    attempt_rig_answer(&r, 200, "");
    check_delivered(&r);
    attempt_rig_done(&r);
}

static void a_request_names_its_message(void **state)
{
    (void)state;
    check_key(NULL, "\"" RIG_MESSAGE_KEY "\"");
}

// The client adds it.
static void a_header_of_the_users_own_wins(void **state)
{
    (void)state;
    const struct httpconf_header own = {.name = S("idempotency-key"), .value = {.text = S("mine")}};
    check_key(&(struct httpconf){.headers = &own, .header_count = 1}, "");
}

static void a_payload_without_room_asks_for_fewer_alerts(UNUSED void **state)
{
    struct attempt_rig r;
    struct test_budget budget;
    struct yaml_node payload = {.kind = YAML_SCALAR, .text = S("{{ .Alerts | toJson }}")};
    const struct webhook_conf conf = {.url = {S("http://hook/"), true}, .payload = &payload};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    r.fake.env.budget = test_budget_init(&budget, 128 << 20);
    test_budget_use(&budget, 100);
    attempt_rig_crowd(&r, 2000);
    attempt_rig_start(&r);
    assert_true(r.is_done && r.result.is_too_large);
    assert_int_equal(r.call_count, 0);
    r.message.alert_count = 100;
    attempt_rig_start(&r);
    attempt_rig_answer(&r, 200, "");
    check_delivered(&r);
    attempt_rig_done(&r);
}

static void the_key_can_be_put_into_the_url(UNUSED void **state)
{
    struct attempt_rig r;
    const struct webhook_conf conf = {.url = {S("http://hook/{{ .IdempotencyKey }}"), true},
                                      .method = S("PUT")};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    attempt_rig_start(&r);
    check_str(attempt_rig_call(&r)->method, S("PUT"));
    check_str(attempt_rig_call(&r)->url, S("http://hook/" RIG_MESSAGE_KEY));
    attempt_rig_cancel(&r);
    attempt_rig_done(&r);
}

static struct notify_result judge(int status, const char *body)
{
    struct attempt_rig r;
    str success[] = {S("0"), S("true"), S("ok")}, limited = S("-1"), large = S("99991400");
    const struct webhook_response response = {S("code"), {success, 3}, {&limited, 1}, {&large, 1}};
    const struct webhook_conf conf = {.url = {S("http://hook/?token=very-secret-token"), true},
                                      .response = &response};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    attempt_rig_start(&r);
    attempt_rig_answer(&r, status, body);
    attempt_rig_done(&r);
    return r.result;
}

static void only_a_declared_success_is_a_delivery(UNUSED void **state)
{
    static const char *const OTHERS[] = {"{\"code\":1}",
                                         "{\"code\":false}",
                                         "{\"code\":null}",
                                         "{\"code\":[0]}",
                                         "{\"code\":0",
                                         "{}",
                                         "[0]",
                                         "0",
                                         "",
                                         "<html>"};
    assert_true(judge(200, "{\"code\": 0}\n").is_delivered);
    assert_true(judge(201, "{\"code\":true}").is_delivered);
    assert_true(judge(200, "{\"code\":\"ok\"}").is_delivered);
    assert_int_equal(judge(503, "{\"code\":0}").failure, FAILURE_SERVER);
    for (size_t i = 0; i < ARRAY_LEN(OTHERS); i++)
        assert_true(judge(200, OTHERS[i]).is_rejected);
    struct notify_result echo = judge(200, "unknown: very-secret-token");
    check_err(&echo.err, "status code 200 without success in \"code\": unknown: <secret>");
}

static void a_body_can_report_a_limit(UNUSED void **state)
{
    struct notify_result r = judge(200, "{\"code\":-1}");
    assert_true(r.failure == FAILURE_RATE_LIMITED && r.may_retry && !r.is_rejected);
    assert_int_equal(judge(400, "{\"code\":-1}").failure, FAILURE_RATE_LIMITED);
    assert_true(judge(200, "{\"code\":99991400}").is_too_large);
}

// Returns the body of the request.
static str deliver(struct attempt_rig *r)
{
    r->call_count = 0;
    attempt_rig_start(r);
    str body = attempt_rig_call(r)->body;
    attempt_rig_answer(r, 200, "");
    check_delivered(r);
    return body;
}

static void a_payload_lists_as_many_alerts_as_fit(UNUSED void **state)
{
    struct attempt_rig r;
    struct yaml_node payload = {.kind = YAML_SCALAR,
                                .text = S("{{ range .Alerts }}<{{ .Labels.alertname }}{{ end }}")};
    struct webhook_conf conf = {.url = {S("http://hook/"), true}, .payload = &payload};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    attempt_rig_crowd(&r, 100);
    str whole = deliver(&r);
    // The last few alerts are shorter than the line that would count them.
    for (conf.max_body_bytes = 256; conf.max_body_bytes < whole.n - 30; conf.max_body_bytes++) {
        str body = deliver(&r);
        assert_in_range(body.n, conf.max_body_bytes - S("\\u003cn99").n + 1, conf.max_body_bytes);
        assert_true(str_ends(body, S(" more alerts\"\n")));
    }
    conf.max_body_bytes = whole.n;
    check_str(deliver(&r), whole);
    attempt_rig_done(&r);
}

static void one_alert_is_cut_to_fit(UNUSED void **state)
{
    struct attempt_rig r;
    struct yaml_node payload = {.kind = YAML_SCALAR,
                                .text = S("{{ .CommonAnnotations.Values | join `,` }}")};
    struct webhook_conf conf = {.url = {S("http://hook/"), true}, .max_body_bytes = 1000};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    struct label texts[] = {{S("log"), arena_printf(&r.mem, "x%05000d", 0)},
                            {S("summary"), S("intact")}};
    struct labels *annotations = labels_get(&r.labels, texts, ARRAY_LEN(texts));
    r.alerts[0].annotations = annotations;
    for (int i = 0; i < 2; i++, conf.payload = &payload) {
        str body = deliver(&r);
        assert_in_range(body.n, 999, 1000);
        assert_true(str_contains(body, S("0…")) && str_contains(body, S("intact")));
    }
    payload.text = texts[0].value; // nothing helps, so the service decides
    assert_true(deliver(&r).n > 5000);
    assert_true(str_contains(buf_str(&r.log), S("exceeds max_body_bytes")));
    labels_unref(annotations);
    attempt_rig_done(&r);
}

static void check_pair_is_cut(size_t long_alert, int annotation_bytes)
{
    struct attempt_rig r;
    const struct webhook_conf conf = {.url = {S("http://hook/"), true}, .max_body_bytes = 1500};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    struct label text = {S("log"), arena_printf(&r.mem, "x%0*d", annotation_bytes, 0)};
    struct labels *annotations = labels_get(&r.labels, &text, 1);
    struct notify_alert pair[] = {r.alerts[0], r.alerts[0]};
    pair[long_alert].annotations = annotations;
    pair[1].is_resolved = true;
    r.message.alerts = pair;
    r.message.alert_count = ARRAY_LEN(pair);
    str body = deliver(&r);
    assert_in_range(body.n, 1499, 1500);
    assert_true(str_contains(body, S("\"firing\"")) && str_contains(body, S("\"resolved\"")));
    labels_unref(annotations);
    attempt_rig_done(&r);
}

static void a_resolution_keeps_a_firing_alert_beside_it(UNUSED void **state)
{
    check_pair_is_cut(1, 5000);
    check_pair_is_cut(0, 20000); // such an alert alone fills a piece of a streamed body
}

static void parts_of_different_sizes_have_different_keys(UNUSED void **state)
{
    struct attempt_rig r;
    const struct webhook_conf conf = {.url = {S("http://hook/"), true}, .max_body_bytes = 5000};
    attempt_rig_init(&r, &WEBHOOK_OPS, &conf);
    attempt_rig_crowd(&r, 100);
    attempt_rig_start(&r);
    assert_true(r.result.is_too_large && r.call_count == 0);
    str keys[2];
    for (size_t i = 0; i < 2; i++) {
        notify_message_shorten(&r.message, 10 - i);
        deliver(&r);
        keys[i] = rig_header(r.calls, "Idempotency-Key");
        assert_int_equal(keys[i].n, 34);
    }
    assert_false(str_eq(keys[0], keys[1]));
    attempt_rig_done(&r);
}

int test_webhook(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_names_its_message),
        cmocka_unit_test(a_header_of_the_users_own_wins),
        cmocka_unit_test(a_payload_without_room_asks_for_fewer_alerts),
        cmocka_unit_test(the_key_can_be_put_into_the_url),
        cmocka_unit_test(only_a_declared_success_is_a_delivery),
        cmocka_unit_test(a_body_can_report_a_limit),
        cmocka_unit_test(a_payload_lists_as_many_alerts_as_fit),
        cmocka_unit_test(one_alert_is_cut_to_fit),
        cmocka_unit_test(a_resolution_keeps_a_firing_alert_beside_it),
        cmocka_unit_test(parts_of_different_sizes_have_different_keys),
    };
    return run_group("webhook", tests);
}
