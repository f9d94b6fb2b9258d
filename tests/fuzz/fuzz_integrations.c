// SPDX-License-Identifier: Apache-2.0
// A script of responses to an integration, while an alert fires and resolves, with the checks of
// rig.h. The first byte chooses the integration: 'a' is the first of RECEIVERS.
#include "notify/integrations/aws/aws_environment.h"
#include "tests/fuzz/rig_am.h"

#define URL    "'http://mock.test/'"
#define HOOK   "'http://mock.test/" RIG_SECRET "'"
#define BEARER "http_config: {authorization: {credentials: " RIG_SECRET "}}"
#define SNS    "api_url: " URL ", topic_arn: t, sigv4: {region: r"
#define JIRA                                                                                       \
    "api_url: " URL ", project: P, issue_type: Bug, reopen_transition: Open, "                     \
    "resolve_transition: Done, reopen_duration: 1h, fields: {extra: 1}, " BEARER

static const struct {
    const char *kind, *settings;
    enum aws_variable credentials_url; // the variable that names the source of AWS credentials
} RECEIVERS[] = {
    {"discord", "webhook_url: " HOOK, 0},
    {"incidentio", "url: " URL ", alert_source_token: " RIG_SECRET, 0},
    {"jira", JIRA, 0},
    {"jira", JIRA ", api_type: cloud", 0},
    {"mattermost", "webhook_url: " HOOK, 0},
    {"msteams", "webhook_url: " HOOK, 0},
    {"msteamsv2", "webhook_url: " HOOK, 0},
    {"opsgenie", "api_url: " URL ", update_alerts: true, api_key: " RIG_SECRET, 0},
    {"pagerduty", "url: " URL ", routing_key: " RIG_SECRET, 0},
    {"pagerduty", "url: " URL ", service_key: " RIG_SECRET, 0},
    {"pushover", "user_key: u, token: " RIG_SECRET, 0},
    {"rocketchat", "api_url: " URL ", token_id: i, token: " RIG_SECRET, 0},
    {"slack", "api_url: " HOOK, 0},
    {"slack", "channel: c, update_message: true, app_token: " RIG_SECRET, 0},
    {"sns", SNS ", role_arn: a, access_key: k, secret_key: " RIG_SECRET "}", 0},
    {"sns", SNS "}", AWS_VAR_CONTAINER_FULL_URI},
    {"sns", SNS "}", AWS_VAR_EC2_ENDPOINT},
    {"telegram", "api_url: " URL ", chat_id: 1, bot_token: " RIG_SECRET, 0},
    {"victorops", "api_url: " URL ", routing_key: r, api_key: " RIG_SECRET, 0},
    {"webex", "api_url: " URL ", room_id: r, " BEARER, 0},
    {"webhook", "url: " HOOK, 0},
    {"wechat", "api_url: " URL ", corp_id: c, api_secret: " RIG_SECRET, 0},
};

static const char REQUESTS[] =
    "POST /api/v2/alerts\nContent-Type: application/json\n\n"
    "[{\"labels\": {\"alertname\": \"A\"}, \"endsAt\": \"2026-01-05T00:00:15Z\"}]\n---\n"
    "GET /api/v2/decisions\n---\n"
    "GET /api/v2/troubles";

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct rig r;
    rig_init(&r, str_from(bytes, n));
    r.responses = str_from(bytes, n);
    size_t i = (uint8_t)(script_take_byte(&r.responses) - 'a') % ARRAY_LEN(RECEIVERS);
    struct aws_environment aws = {.values = {[AWS_VAR_ENDPOINT_URL] = S("http://mock.test"),
                                             [AWS_VAR_CONTAINER_TOKEN] = S(RIG_SECRET)}};
    if (RECEIVERS[i].credentials_url)
        aws.values[RECEIVERS[i].credentials_url] = S("https://mock.test");
    struct am_options opt = rig_am_options(&r);
    opt.aws = &aws;
    str config = arena_printf(&r.mem,
                              "route: {receiver: r, group_wait: 0s, group_interval: 10s}\n"
                              "receivers: [{name: r, %s_configs: [{send_resolved: true, %s}]}]",
                              RECEIVERS[i].kind, RECEIVERS[i].settings);
    struct am *am = rig_am_start(&r, &opt, config);
    for (str requests = str_c(REQUESTS); requests.n;) {
        int status = rig_request(&r, &requests);
        assert(status == 200);
        for (int s = 0; s < 12 && r.responses.n; s++)
            sim_run(r.world, DUR_SECONDS(1));
    }
    rig_am_stop(&r, am);
    rig_done(&r);
    return 0;
}
