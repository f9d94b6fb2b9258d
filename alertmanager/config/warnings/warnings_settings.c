// SPDX-License-Identifier: Apache-2.0
// Finds the settings of integrations that load, but fail or are ignored in a notification.
//
// Only literal values are judged: a template depends on the alert, and in CI a variable is a dummy.
// No message quotes a value, which may be a secret.
#include "alertmanager/config/warnings/warnings_internal.h"
#include "base/text/yaml/yaml_print.h"
#include "notify/integrations/email/mail_address.h"

#define CERTAIN WARNING_INVALID_SETTING
#define DISCORD "discord(app)?\\.com/api/webhooks/[^/]+/[^/]+"

static size_t count_addresses(str text)
{
    defer(arena_done) struct arena mem = {0};
    struct mail_addresses list;
    struct err err = ERR_INIT;
    return mail_addresses_parse(mail_addresses_trim(text, &mem), &mem, &list, &err) ? list.count
                                                                                    : 0;
}

static bool has_addresses(str text)
{
    return count_addresses(text) > 0;
}

static bool is_one_address(str text)
{
    return count_addresses(text) == 1;
}

static const struct slip {
    enum warning_check check;
    const char *list, *key, *message, *advice;
    const char *global; // the key that it is inherited from
    const char *unless; // a key that makes any value fine
    // One of these three judges the value.
    const char *bad_shape, *good_shape;
    bool (*is_good)(str text);
} SLIPS[] = {
    {CERTAIN, "email_configs", "to", "this is not a list of mail addresses, so no mail is sent",
     "separate addresses with commas: \"a@example.org, Name <b@example.org>\"",
     .is_good = has_addresses},
    {CERTAIN, "email_configs", "from", "this is not one mail address, so no mail is sent",
     "write \"a@example.org\" or \"Name <a@example.org>\"", .global = "smtp_from",
     .is_good = is_one_address},
    {CERTAIN, "email_configs", "smarthost", "this port is for reading mail, not for sending it",
     "SMTP uses 587, 465 or 25", .global = "smtp_smarthost", .bad_shape = ".*:(110|143|993|995)"},
    {CERTAIN, "webhook_configs", "url", "this service does not understand a webhook's default body",
     "use the service's own integration, or set payload", .unless = "payload",
     .bad_shape = "https://(" DISCORD "|hooks\\.slack\\.com/services/|events\\.pagerduty\\.com/v2/"
                  "|chat\\.googleapis\\.com/|oapi\\.dingtalk\\.com/robot/|open\\.feishu\\.cn/"
                  "open-apis/bot/|qyapi\\.weixin\\.qq\\.com/|[\\w-]+\\.webhook\\.office\\.com/).*"},
    {CERTAIN, "slack_configs", "api_url",
     "Discord does not understand Slack's messages at this URL",
     "use discord_configs, or append /slack", .global = "slack_api_url",
     .bad_shape = "https://" DISCORD},
    {CERTAIN, "pagerduty_configs", "severity", "PagerDuty has no such severity, so it is ignored",
     "write critical, error, warning or info", .good_shape = "(?i)critical|error|warning|info|"},
    {CERTAIN, "opsgenie_configs", "priority", "Opsgenie has no such priority, so it uses P3",
     "write one of P1 to P5", .good_shape = "P[1-5]|"},
    {WARNING_DOUBTFUL_RECEIVER, "slack_configs", "channel", "the channel is empty",
     "\"#\" begins a comment, so put the name in quotes", .bad_shape = ""},
};

struct search {
    struct warner *w;
    const struct yaml_node *global;
    const struct yaml_node *reported[ARRAY_LEN(SLIPS)]; // so that a shared value is reported once
};

static bool is_bad(struct warner *w, const struct slip *s, const struct yaml_node *value)
{
    str text = value->kind == YAML_NULL ? S("") : str_trim(value->text);
    if (value->is_expanded || str_contains(text, S("{{")) || str_contains(text, S("$")))
        return false;
    if (s->is_good)
        return steps_take(&w->steps[s->check], text.n) && !s->is_good(text);
    return s->bad_shape ? warner_has_shape(w, s->check, text, s->bad_shape)
                        : !warner_has_shape(w, s->check, text, s->good_shape);
}

static void warn_of_masked_secrets(struct warner *w, const struct yaml_node *node)
{
    if (str_eq(node->text, S(YAML_SECRET_TEXT)))
        warner_add(w, CERTAIN, node, NULL,
                   S("this is the text that a server prints in place of a secret"),
                   S("write the real value"));
    for (size_t i = 0; node->kind == YAML_MAPPING && i < node->count; i++)
        warn_of_masked_secrets(w, node->members[i].value);
}

static void warn_of_integration(struct search *x, str list, const struct yaml_node *node)
{
    warn_of_masked_secrets(x->w, node);
    for (size_t i = 0; i < ARRAY_LEN(SLIPS); i++) {
        const struct slip *s = &SLIPS[i];
        if (!str_eq(list, str_c(s->list)) || (s->unless && yaml_get(node, str_c(s->unless))))
            continue;
        const struct yaml_node *value = yaml_get(node, str_c(s->key));
        if (s->global && x->global && (!value || value->kind == YAML_NULL || value->text.n == 0))
            value = yaml_get(x->global, str_c(s->global));
        if (!value || value == x->reported[i] || !is_bad(x->w, s, value))
            continue;
        x->reported[i] = value;
        warner_add(x->w, s->check, value, NULL, str_c(s->message), str_c(s->advice));
    }
}

void warn_of_settings(struct warner *w)
{
    struct search x = {.w = w,
                       .global = yaml_get(w->config->sources.items[0]->yaml.root, S("global"))};
    if (x.global)
        warn_of_masked_secrets(w, x.global);
    for (size_t i = 0; i < w->config->receiver_count; i++) {
        const struct config_receiver *r = &w->config->receivers[i];
        env_file_task_yield(w->opt->env);
        for (size_t k = 0; r->is_routed && k < r->node->count; k++) {
            const struct yaml_member *m = &r->node->members[k];
            if (m->value->kind != YAML_SEQUENCE || m->is_replaced)
                continue;
            yaml_each (n, m->value)
                warn_of_integration(&x, m->key->text, m->value->items[n]);
        }
    }
}
