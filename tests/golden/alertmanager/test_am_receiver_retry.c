// SPDX-License-Identifier: Apache-2.0
// Topic am-receiver-retry: which HTTP statuses make an integration try again.
#include "notify/integrations/common/retrier.h"
#include "tests/golden/alertmanager/receiver_case.h"

struct retry_case {
    struct receiver_case c;
    const struct receiver_setup *setup;
    int status;
};

static bool is_sns(const struct retry_case *t)
{
    return str_eq(str_c(t->setup->name), S("sns"));
}

// One attempt of SNS makes several requests with a backoff between them, as the AWS SDK does.
static dur_ns sdk_retry_time(const struct retry_case *t)
{
    return is_sns(t) ? DUR_SECONDS(6) : 0;
}

static str response_body(const struct retry_case *t)
{
    if (t->status / 100 == 2)
        return str_c(t->setup->good_body);
    // SNS retries a response without an error code whatever its status.
    return str_c(is_sns(t) ? "<ErrorResponse><Error><Code>Other</Code></Error></ErrorResponse>"
                           : "");
}

static bool answer(void *owner, const struct receiver_request *r, struct http_response *ret,
                   struct err *err)
{
    const struct retry_case *t = owner;
    (void)err;
    // WeChat fetches a token first; the status under test is that of the notification.
    if (str_ends(receiver_request_path(&t->c, r), S("/gettoken")))
        *ret = (struct http_response){.status = 200, .body = S("{\"access_token\":\"t\"}")};
    else
        *ret = (struct http_response){.status = t->status, .body = response_body(t)};
    return true;
}

static const char *check_tried(struct retry_case *t, bool is_retried)
{
    struct receiver_case *c = &t->c;
    const struct notify_counters before = *receiver_world_counters(&c->world);
    const char *why = receiver_case_post_some(c, 1);
    if (why)
        return why;
    bool is_failed = receiver_case_await_failure(c, &before);
    for (dur_ns waited = 0; !is_failed && waited < sdk_retry_time(t); waited += STEP_TIME)
        is_failed = receiver_case_await_failure(c, &before);
    if (t->status / 100 == 2 && !is_retried)
        return is_failed || c->world.request_count == 0 ? "is not delivered" : NULL;
    if (!is_failed)
        return "no attempt fails";
    if (receiver_case_is_retried(c, &before) == is_retried)
        return NULL;
    return is_retried ? "is not tried again" : "is tried again";
}

static const char *check_status(const struct receiver_setup *setup, int status, bool is_retried,
                                struct arena *mem)
{
    struct retry_case t = {.setup = setup, .status = status};
    str settings = arena_printf(mem, "{%s}", setup->settings);
    const char *why = receiver_case_start(
        &t.c, receiver_case_config(mem, setup->integration, settings.p), NULL, answer, &t, mem);
    if (why)
        return why;
    why = check_tried(&t, is_retried);
    t.status = 200; // lets an open attempt finish, which the shutdown would wait for
    receiver_world_pass(&t.c.world, sdk_retry_time(&t));
    receiver_world_stop(&t.c.world);
    return why;
}

// Telegram's answers are judged by their bodies; what the case tells is the verdict on a status
// alone.
static const char *check_verdict(int status, bool is_retried, struct arena *mem)
{
    struct notify_result verdict;
    retrier_judge(&(struct retrier){0}, status, S(""), mem, &verdict);
    return verdict.may_retry == is_retried && verdict.is_delivered == (status / 100 == 2)
               ? NULL
               : "is judged otherwise";
}

static const char *run_case(const cJSON *v, struct arena *mem)
{
    str name = case_get_text(v, "integration", mem);
    bool is_telegram = str_eq(name, S("telegram"));
    const struct receiver_setup *setup = is_telegram ? NULL : receiver_case_setup(name);
    for (const cJSON *s = case_get(v, "statuses")->child; s; s = s->next) {
        int64_t status = 0;
        str_to_i64(str_c(s->string), &status);
        const char *why = is_telegram ? check_verdict((int)status, cJSON_IsTrue(s), mem)
                                      : check_status(setup, (int)status, cJSON_IsTrue(s), mem);
        if (why)
            return case_fail(mem, "%.*s: %s %s", STR(name), s->string, why);
    }
    return NULL;
}

static void all_cases_hold(void **state)
{
    (void)state;
    case_file_run("am-receiver-retry", run_case);
}

static void integrations_without_a_case_retry_by_status(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        bool is_400_retried;
    } ROWS[] = {{"jira", false}, {"msteams", false}, {"opsgenie", false}, {"pagerduty", false},
                {"sns", false},  {"webex", false},   {"wechat", true}};
    static const int STATUSES[] = {200, 400, 503};
    struct arena mem = {0};
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        const struct receiver_setup *setup = receiver_case_setup(str_c(ROWS[i].name));
        for (size_t j = 0; j < ARRAY_LEN(STATUSES); j++) {
            int status = STATUSES[j];
            bool is_retried = status == 503 || (status == 400 && ROWS[i].is_400_retried);
            const char *why = check_status(setup, status, is_retried, &mem);
            if (why)
                fail_msg("%s: %d %s", ROWS[i].name, status, why);
        }
    }
    arena_done(&mem);
}

int test_am_receiver_retry(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_cases_hold),
        cmocka_unit_test(integrations_without_a_case_retry_by_status),
    };
    return run_group("am-receiver-retry", tests);
}
