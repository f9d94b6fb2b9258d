// SPDX-License-Identifier: Apache-2.0
// Hashes the settings that identify where an integration delivers. Passwords and tokens are not
// among them, unless they also select the recipient. The hash is stored on disk, so changing how it
// is computed makes every firing alert be notified again.
#include "alertmanager/config/receivers/kinds.h"
#include "base/core/alloc.h"
#include "base/model/httpconf.h"
#include "base/text/codec/cursor.h"
#include "base/text/codec/digest.h"
#include "base/text/web/shown_url.h"
#include "base/text/web/url.h"
#include "notify/integrations/aws/sns.h"
#include "notify/integrations/discord.h"
#include "notify/integrations/email/email.h"
#include "notify/integrations/incidentio.h"
#include "notify/integrations/jira.h"
#include "notify/integrations/mattermost.h"
#include "notify/integrations/msteams.h"
#include "notify/integrations/msteamsv2.h"
#include "notify/integrations/opsgenie.h"
#include "notify/integrations/pagerduty.h"
#include "notify/integrations/pushover.h"
#include "notify/integrations/rocketchat.h"
#include "notify/integrations/slack.h"
#include "notify/integrations/telegram.h"
#include "notify/integrations/victorops.h"
#include "notify/integrations/webex.h"
#include "notify/integrations/webhook.h"
#include "notify/integrations/wechat.h"

#define SETTINGS_MAX 5

enum setting_type {
    SETTING_NONE, // ends a list
    SETTING_TEXT,
    SETTING_NUMBER,
    SETTING_URL,
    SETTING_FILE,
};

struct setting {
    enum setting_type type;
    size_t offset;
};

// clang-format off
#define TEXT(kind, member)   {SETTING_TEXT, offsetof(struct kind##_conf, member)}
#define NUMBER(kind, member) {SETTING_NUMBER, offsetof(struct kind##_conf, member)}
#define URL(kind, member)    {SETTING_URL, offsetof(struct kind##_conf, member)}
#define PATH(kind, member)   {SETTING_FILE, offsetof(struct kind##_conf, member)}
// clang-format on

static const struct setting SETTINGS[RECEIVER_KIND_COUNT][SETTINGS_MAX + 1] = {
    [KIND_WEBHOOK] = {URL(webhook, url), PATH(webhook, url_file)},
    [KIND_EMAIL] = {TEXT(email, to)},
    [KIND_PAGERDUTY] = {URL(pagerduty, url), TEXT(pagerduty, service_key),
                        PATH(pagerduty, service_key_file), TEXT(pagerduty, routing_key),
                        PATH(pagerduty, routing_key_file)},
    [KIND_OPSGENIE] = {URL(opsgenie, api_url), TEXT(opsgenie, api_key),
                       PATH(opsgenie, api_key_file)},
    [KIND_WECHAT] = {TEXT(wechat, corp_id), TEXT(wechat, to_user), TEXT(wechat, to_party),
                     TEXT(wechat, to_tag), TEXT(wechat, agent_id)},
    [KIND_SLACK] = {URL(slack, api_url), PATH(slack, api_url_file), TEXT(slack, channel)},
    [KIND_VICTOROPS] = {URL(victorops, api_url), TEXT(victorops, routing_key)},
    [KIND_PUSHOVER] = {TEXT(pushover, user_key), PATH(pushover, user_key_file),
                       TEXT(pushover, device)},
    [KIND_SNS] = {TEXT(sns, topic_arn), TEXT(sns, phone_number), TEXT(sns, target_arn)},
    [KIND_TELEGRAM] = {NUMBER(telegram, chat_id), PATH(telegram, chat_id_file),
                       NUMBER(telegram, message_thread_id)},
    [KIND_DISCORD] = {URL(discord, webhook_url), PATH(discord, webhook_url_file)},
    [KIND_WEBEX] = {URL(webex, api_url), TEXT(webex, room_id)},
    [KIND_MSTEAMS] = {URL(msteams, webhook_url), PATH(msteams, webhook_url_file)},
    [KIND_MSTEAMSV2] = {URL(msteamsv2, webhook_url), PATH(msteamsv2, webhook_url_file)},
    [KIND_JIRA] = {URL(jira, api_url), TEXT(jira, project)},
    [KIND_INCIDENTIO] = {URL(incidentio, url), PATH(incidentio, url_file)},
    [KIND_ROCKETCHAT] = {URL(rocketchat, api_url), TEXT(rocketchat, channel)},
    [KIND_MATTERMOST] = {URL(mattermost, webhook_url), PATH(mattermost, webhook_url_file),
                         TEXT(mattermost, channel)},
};

// Credentials that select an account. The same channel or routing key names different recipients in
// different accounts.
static const struct setting ACCOUNTS[RECEIVER_KIND_COUNT][SETTINGS_MAX + 1] = {
    [KIND_SLACK] = {TEXT(slack, app_token), PATH(slack, app_token_file)},
    [KIND_VICTOROPS] = {TEXT(victorops, api_key), PATH(victorops, api_key_file)},
};

static str setting_text(const struct setting *s, const void *conf, struct arena *mem)
{
    const void *value = (const char *)conf + s->offset;
    switch (s->type) {
    case SETTING_TEXT:
    case SETTING_FILE:
        return *(const str *)value;
    case SETTING_NUMBER:
        return arena_printf(mem, "%lld", (long long)*(const int64_t *)value);
    case SETTING_URL:
        return url_without_password(((const struct yaml_url *)value)->text, mem);
    case SETTING_NONE:
        break;
    }
    panic("unknown type of setting");
}

static uint64_t hash_of(const struct buf *text)
{
    uint8_t digest[SHA256_BYTES];
    sha256(buf_str(text), digest);
    struct cursor c = cursor_from(str_from(digest, sizeof(digest)));
    return cursor_u64le(&c);
}

// One half of the hash covers all of the settings. The other leaves out secret URL parameters, so
// that a rotated secret can be recognized.
uint64_t receiver_destination(enum receiver_kind_id kind, str name, const void *conf)
{
    defer(arena_done) struct arena mem = {0};
    struct buf whole = {.mem = &mem}, masked = {.mem = &mem};
    assert(SETTINGS[kind][0].type != SETTING_NONE);
    buf_put(&whole, name);
    buf_put(&masked, name);
    for (const struct setting *s = SETTINGS[kind]; s->type != SETTING_NONE; s++) {
        str text = setting_text(s, conf, &mem);
        size_t query_at = s->type == SETTING_URL ? MIN(str_find(text, '?'), text.n) : text.n;
        buf_put_c(&whole, '\0');
        buf_put(&whole, text);
        buf_put_c(&masked, '\0');
        buf_put(&masked, str_slice(text, 0, query_at));
        buf_put_shown_url(&masked, str_skip(text, query_at));
    }
    return hash_of(&masked) >> 32 << 32 | (uint32_t)hash_of(&whole);
}

static void visit_settings(const struct setting *list, const void *conf, receiver_setting_fn *visit,
                           void *owner)
{
    defer(arena_done) struct arena mem = {0};
    for (const struct setting *s = list; s->type != SETTING_NONE; s++)
        visit(owner, setting_text(s, conf, &mem), s->type == SETTING_FILE);
}

// For Slack's Web API, the bot token may also be given in http_config.
static bool slack_may_use_web_api(const struct slack_conf *conf)
{
    return conf->api_url_file.n || str_ends(conf->api_url.text, S("/chat.postMessage"));
}

void receiver_visit_recipient(enum receiver_kind_id kind, const struct integration_conf *conf,
                              receiver_setting_fn *visit, void *owner)
{
    visit_settings(SETTINGS[kind], conf, visit, owner);
    visit_settings(ACCOUNTS[kind], conf, visit, owner);
    if (kind == KIND_SLACK && conf->http && slack_may_use_web_api((const void *)conf)) {
        visit(owner, conf->http->credentials.text, false);
        visit(owner, conf->http->credentials.file, true);
    }
}

static bool slack_uses_app(const struct slack_conf *conf)
{
    return conf->app_token.n || conf->app_token_file.n;
}

// clang-format off
#define AS(kind)              ((const struct kind##_conf *)conf)
#define AT(kind, url)         (struct receiver_server){AS(kind)->url.text, {0}, {0}}
#define AT_OR_FILE(kind, url) (struct receiver_server){AS(kind)->url.text, AS(kind)->url##_file, {0}}

struct receiver_server receiver_server(enum receiver_kind_id kind, const void *conf)
{
    switch (kind) {
    case KIND_WEBHOOK:    return AT_OR_FILE(webhook, url);
    case KIND_EMAIL:      return (struct receiver_server){.host = AS(email)->smarthost.host};
    case KIND_PAGERDUTY:  return AT(pagerduty, url);
    case KIND_OPSGENIE:   return AT(opsgenie, api_url);
    case KIND_WECHAT:     return AT(wechat, api_url);
    case KIND_SLACK:      return slack_uses_app(conf) ? AT(slack, app_url) : AT_OR_FILE(slack, api_url);
    case KIND_VICTOROPS:  return AT(victorops, api_url);
    case KIND_PUSHOVER:   return (struct receiver_server){.url = S(PUSHOVER_URL)};
    case KIND_SNS:        return (struct receiver_server){.url = AS(sns)->api_url};
    case KIND_TELEGRAM:   return AT(telegram, api_url);
    case KIND_DISCORD:    return AT_OR_FILE(discord, webhook_url);
    case KIND_WEBEX:      return AT(webex, api_url);
    case KIND_MSTEAMS:    return AT_OR_FILE(msteams, webhook_url);
    case KIND_MSTEAMSV2:  return AT_OR_FILE(msteamsv2, webhook_url);
    case KIND_JIRA:       return AT(jira, api_url);
    case KIND_INCIDENTIO: return AT_OR_FILE(incidentio, url);
    case KIND_ROCKETCHAT: return AT(rocketchat, api_url);
    case KIND_MATTERMOST: return AT_OR_FILE(mattermost, webhook_url);
    case RECEIVER_KIND_COUNT: break;
    }
    panic("unknown kind of receiver");
}
// clang-format on
