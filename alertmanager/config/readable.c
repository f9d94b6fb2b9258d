// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/readable.h"

#include "alertmanager/config/receivers/kinds.h"
#include "base/text/gotpl/gotpl.h"
#include "notify/integrations/aws/sns.h"
#include "notify/integrations/common/endpoint.h"
#include "notify/integrations/discord.h"
#include "notify/integrations/email/email.h"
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
#include "notify/integrations/wechat.h"

#define CALL(name) "{{ template \"tocsin." name "\" . }}"
// clang-format off
#define FIELD_AT(ID, kind, name, member, ours) \
    {KIND_##ID, #name, offsetof(struct kind##_conf, member), #kind ".default." #name, CALL(ours)}
// clang-format on
#define READABLE(ID, kind, name, ours) FIELD_AT(ID, kind, name, name, ours)

const struct readable_field READABLE_FIELDS[] = {
    READABLE(DISCORD, discord, title, "discord.title"),
    READABLE(DISCORD, discord, message, "discord.text"),
    {KIND_EMAIL, "headers.Subject", 0, "email.default.subject", CALL("plain.title")},
    {KIND_EMAIL, "text", 0, NULL, CALL("plain.text")},
    READABLE(EMAIL, email, html, "email.html"),
    FIELD_AT(JIRA, jira, summary, summary.text, "plain.title"),
    FIELD_AT(JIRA, jira, description, description.text, "jira.text"),
    FIELD_AT(MATTERMOST, mattermost, title, own.title, "plain.title"),
    FIELD_AT(MATTERMOST, mattermost, fallback, own.fallback, "plain.title"),
    FIELD_AT(MATTERMOST, mattermost, text, own.text, "mattermost.text"),
    FIELD_AT(MATTERMOST, mattermost, color, own.color, "color"),
    READABLE(MSTEAMS, msteams, title, "plain.title"),
    READABLE(MSTEAMS, msteams, summary, "plain.title"),
    READABLE(MSTEAMS, msteams, text, "msteams.text"),
    READABLE(MSTEAMSV2, msteamsv2, title, "msteams.title"),
    READABLE(MSTEAMSV2, msteamsv2, text, "msteams.text"),
    READABLE(OPSGENIE, opsgenie, message, "plain.title"),
    READABLE(OPSGENIE, opsgenie, description, "plain.text"),
    READABLE(PAGERDUTY, pagerduty, description, "plain.title"),
    {KIND_PAGERDUTY, "details.alerts", 0, NULL, CALL("pagerduty.detail")},
    READABLE(PUSHOVER, pushover, title, "plain.title"),
    READABLE(PUSHOVER, pushover, message, "pushover.text"),
    READABLE(ROCKETCHAT, rocketchat, title, "plain.title"),
    READABLE(ROCKETCHAT, rocketchat, text, "rocketchat.text"),
    READABLE(ROCKETCHAT, rocketchat, color, "color"),
    READABLE(SLACK, slack, title, "slack.title"),
    READABLE(SLACK, slack, fallback, "slack.title"),
    READABLE(SLACK, slack, text, "slack.text"),
    READABLE(SLACK, slack, color, "color"),
    READABLE(SNS, sns, subject, "sns.title"),
    READABLE(SNS, sns, message, "sns.text"),
    READABLE(TELEGRAM, telegram, message, "telegram.html"),
    READABLE(VICTOROPS, victorops, entity_display_name, "plain.title"),
    READABLE(VICTOROPS, victorops, state_message, "plain.text"),
    READABLE(WEBEX, webex, message, "webex.text"),
    READABLE(WECHAT, wechat, message, "wechat.text"),
    {0},
};

str readable_default(const struct templates *sets, str usual)
{
    for (const struct readable_field *f = READABLE_FIELDS; sets->are_readable && f->name; f++) {
        if (f->usual && str_contains(usual, str_c(f->usual)) &&
            str_at(usual, str_find_str(usual, str_c(f->usual)) + strlen(f->usual)) == '"')
            return tpl_is_redefined(sets->text, str_c(f->usual)) ? usual : str_c(f->text);
    }
    return usual;
}

// ---- the kinds' own rules ----------------------------------------------------------------------

static str telegram_text(const struct telegram_conf *c)
{
    if (str_eq(c->parse_mode, S("Markdown")))
        return S(CALL("telegram.markdown"));
    if (str_eq(c->parse_mode, S("MarkdownV2")))
        return S(CALL("telegram.markdownv2"));
    return c->parse_mode.n ? S(CALL("telegram.html")) : S(CALL("telegram.text"));
}

// Returns the field's text in the markup that the integration's other settings select.
static str text_for(const struct readable_field *f, const void *conf)
{
    const struct jira_conf *jira = conf;
    const struct pushover_conf *pushover = conf;
    const struct wechat_conf *wechat = conf;
    str text = str_c(f->text);
    if (str_eq(text, S(CALL("jira.text"))) && endpoint_ends_in(jira->api_url.text, S("3")))
        return S(CALL("jira.adf"));
    if (str_eq(text, S(CALL("pushover.text"))) && pushover->html)
        return S(CALL("pushover.html"));
    if (f->kind == KIND_WECHAT && str_eq(wechat->message_type, S("markdown")))
        return S(CALL("wechat.markdown"));
    return f->kind == KIND_TELEGRAM ? telegram_text(conf) : text;
}

// A text part is only added to an HTML part that says the same.
static void add_text_part(struct email_conf *c)
{
    if (!c->text.p)
        c->text = S(CALL("plain.text"));
}

// Gmail begins a new thread when the subject changes after its tag, so a mail with threading has a
// subject of its own. But a site's own title stays, since the site's mail filters may match it.
static bool is_thread_subject_used(const struct tpl_set *set)
{
    if (tpl_is_own(set, S("tocsin.thread")) || tpl_is_own(set, S("tocsin.email.thread")))
        return true;
    return !tpl_is_own(set, S("tocsin.title")) && !tpl_is_own(set, S("tocsin.plain.title"));
}

static void replace_subject(struct email_conf *c, str subject, const struct tpl_set *set)
{
    bool is_readable = subject.p != EMAIL_USUAL_SUBJECT.p;
    if (c->threading.is_enabled && is_readable && is_thread_subject_used(set))
        subject = S(CALL("email.thread"));
    for (size_t i = 0; i < c->headers.count; i++) {
        if (c->headers.items[i].value.p == EMAIL_USUAL_SUBJECT.p)
            c->headers.items[i].value = subject;
    }
}

static void complete_pagerduty(struct pagerduty_conf *c, struct arena *mem)
{
    static const struct pagerduty_link LINKS[] = {
        {S_INIT("{{ .AckURL }}"), S_INIT("Open in Tocsin")},
        {S_INIT("{{ .Brief.RunbookURL }}"), S_INIT("Runbook")},
        {S_INIT("{{ .Brief.DashboardURL }}"), S_INIT("Dashboard")},
        {S_INIT("{{ .Brief.GraphURL }}"), S_INIT("Graph")},
        {S_INIT("{{ .Brief.SilenceURL }}"), S_INIT("Silence")},
    };
    if (!c->has_own_links)
        c->links = (struct yaml_list){(void *)LINKS, ARRAY_LEN(LINKS)};
    if (!c->has_own_details)
        c->details = pagerduty_details_with(S("alerts"), S(CALL("pagerduty.detail")), mem);
}

// ---- replacing ---------------------------------------------------------------------------------

static str *text_in(void *conf, const struct readable_field *f)
{
    return (str *)((char *)conf + f->offset);
}

// An unset field still points to the default's bytes. An equal text from the file does not.
static void replace_field(struct config *c, const struct readable_field *f)
{
#define TYPE_OF(id, ...) &id##_YAML,
    static const struct yaml_struct *const TYPES[] = {RECEIVER_KINDS(TYPE_OF)};
    defer(arena_done) struct arena mem = {0};
    void *defaults = arena_alloc(&mem, TYPES[f->kind]->bytes);
    TYPES[f->kind]->set_defaults(&(struct yaml_binder){.mem = &mem}, defaults);
    for (size_t r = 0; r < c->receiver_count; r++) {
        const struct yaml_list *list = &c->receivers[r].lists[f->kind];
        for (size_t i = 0; i < list->count; i++) {
            void *conf = YAML_PTR_LIST_AT(list, void, i);
            if (text_in(conf, f)->p != text_in(defaults, f)->p)
                continue;
            *text_in(conf, f) = text_for(f, conf);
            if (f->kind == KIND_EMAIL)
                add_text_part(conf);
        }
    }
}

void readable_apply(struct config *c, const struct templates *sets)
{
    if (!sets->are_readable)
        return;
    for (const struct readable_field *f = READABLE_FIELDS; f->name; f++) {
        if (f->offset && !tpl_is_redefined(sets->text, str_c(f->usual)))
            replace_field(c, f);
    }
    str subject = readable_default(sets, EMAIL_USUAL_SUBJECT);
    for (size_t r = 0; r < c->receiver_count; r++) {
        const struct yaml_list *mails = &c->receivers[r].lists[KIND_EMAIL];
        const struct yaml_list *pagers = &c->receivers[r].lists[KIND_PAGERDUTY];
        for (size_t i = 0; i < mails->count; i++)
            replace_subject(YAML_PTR_LIST_AT(mails, struct email_conf, i), subject, sets->text);
        for (size_t i = 0; i < pagers->count; i++)
            complete_pagerduty(YAML_PTR_LIST_AT(pagers, struct pagerduty_conf, i), &c->mem);
    }
}
