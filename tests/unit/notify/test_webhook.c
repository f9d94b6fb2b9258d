// SPDX-License-Identifier: Apache-2.0
// webhook: the idempotency key, and a payload that does not fit the memory budget.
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

int test_webhook(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_names_its_message),
        cmocka_unit_test(a_header_of_the_users_own_wins),
        cmocka_unit_test(a_payload_without_room_asks_for_fewer_alerts),
    };
    return run_group("webhook", tests);
}
