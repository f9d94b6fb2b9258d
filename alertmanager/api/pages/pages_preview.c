// SPDX-License-Identifier: Apache-2.0
// POST /api/v2/pages/preview {"template": "…"}: renders each templated field of a group's receiver,
// or the given template, with the group's alerts.
//
// The fields are taken from the receiver as the status page prints it, so they include no secrets.
// A given template could call any template of the configuration, so it needs
// --web.enable-receiver-tests.
#include "alertmanager/api/pages/pages.h"
#include "alertmanager/config/receivers/kinds.h"
#include "base/text/yaml/yaml_print.h"
#include "notify/templates/notify_data.h"
#include "notify/templates/tplfuncs.h"

#define ALERTS_MAX_SHOWN 50
#define TEXTS_MAX        64
#define BODY_BYTES_MAX   ((size_t)32 << 10)

static const struct tpl_limits LIMITS = {
    .steps = 100000, .output_bytes = 256 << 10, .memory_bytes = 8 << 20};

struct preview {
    struct json_writer w;
    const struct notify_context *context;
    const struct tpldata *data;
    struct buf field; // the path of the field being visited
    size_t text_count;
};

static void put_text(struct preview *p, str text, bool is_html)
{
    const struct notify_context *c = p->context;
    defer(arena_done) struct arena mem = {0};
    struct tplfuncs_context clock = {
        .now = env_now(c->env), .local = c->local, .find_zone = c->find_zone, .owner = c->zones};
    struct tpl_run run = {.data = tpldata_value(p->data),
                          .mem = &mem,
                          .context = &clock,
                          .limits = &LIMITS,
                          .local = c->local};
    struct buf out = {.mem = &mem};
    struct err err = ERR_INIT;
    tpl_render(is_html ? c->html_templates : c->templates, text, &run, &out, &err);
    json_object_begin(&p->w);
    json_member_str(&p->w, "field", buf_str(&p->field));
    json_member_str(&p->w, "template", text);
    json_member_str(&p->w, "text", buf_str(&out));
    json_member_nonempty(&p->w, "error", err_str(&err));
    json_object_end(&p->w);
}

static bool says(const struct yaml_node *mapping, str key, str value)
{
    const struct yaml_node *node = yaml_get(mapping, key);
    return node && str_eq(node->text, value);
}

// An email's `html` is HTML, and so is a Telegram or Pushover message if another field says so.
static bool is_html_field(const struct yaml_node *mapping, str key)
{
    if (str_eq(key, S("message")))
        return says(mapping, S("parse_mode"), S("HTML")) || says(mapping, S("html"), S("true"));
    return str_eq(key, S("html")) && yaml_get(mapping, S("smarthost"));
}

static void put_texts(struct preview *p, const struct yaml_node *node, bool is_html)
{
    size_t n = p->field.n;
    if (node->kind == YAML_SCALAR && has_template(node->text) && p->text_count++ < TEXTS_MAX)
        put_text(p, node->text, is_html);
    for (size_t i = 0; i < node->count; i++, p->field.n = n) {
        if (node->kind == YAML_SEQUENCE) {
            buf_printf(&p->field, "[%zu]", i);
            put_texts(p, node->items[i], false);
        } else {
            str key = node->members[i].key->text;
            buf_printf(&p->field, "%s%.*s", n ? "." : "", STR(key));
            put_texts(p, node->members[i].value, is_html_field(node, key));
        }
    }
}

static void put_receiver(struct preview *p, const struct config_receiver *receiver,
                         struct arena *mem)
{
    struct buf printed = {.mem = mem};
    struct yaml_node *node;
    yaml_print(&printed, &CONFIG_RECEIVER_YAML, receiver);
    if (yaml_parse(buf_str(&printed), &(struct yaml_options){0}, mem, &node, NULL))
        put_texts(p, node, false);
}

static void respond(struct web_request *r, const struct pages_group *g, str given)
{
    struct arena *mem = r->x->mem;
    struct notify_group *group = (struct notify_group *)group_notify(g->live);
    struct preview p = {.w = pages_response_begin(r),
                        .context = &r->am->runtime->config->context,
                        .field = {.mem = mem}};
    struct notify_alerts alerts;
    group->list(group, env_now(r->am->env), &alerts);
    struct integration integration = {.context = p.context, .receiver = g->route->receiver->name};
    struct notify_message message = {
        .group = group,
        .alerts = alerts.items,
        .alert_count = MIN(group_alert_count(g->live), (size_t)ALERTS_MAX_SHOWN),
        .reason = NOTIFY_FIRST,
        .route_labels = group_route_labels(g->live),
        .mem = mem,
    };
    p.data = notify_data(&integration, &message, message.alert_count);
    json_member_u64(&p.w, "alerts", message.alert_count);
    json_member_array(&p.w, "texts");
    if (given.n)
        put_text(&p, given, false);
    else
        put_receiver(&p, g->route->receiver, mem);
    json_array_end(&p.w);
    group->release(group, &alerts);
    pages_response_end(r, &p.w);
}

void pages_post_preview(struct web_request *r, UNUSED str id)
{
    struct pages_group g;
    if (!pages_group_read(r, &g))
        return;
    const json *body =
        r->x->body.n <= BODY_BYTES_MAX ? json_parse(r->x->body, false, r->x->mem, NULL) : NULL;
    str given = body ? json_str(json_get(body, S("template"))) : S("");
    if (!body)
        api_reply_text(r, 400, S("the body must be JSON of at most 32 KiB"));
    else if (given.n && !r->am->opt.web_enable_receiver_tests)
        api_reply_text(r, 403, S("trying out templates needs --web.enable-receiver-tests"));
    else if (!g.live)
        api_reply_text(r, 404, S("this group has no alerts now"));
    else
        respond(r, &g, given);
    labels_unref(g.labels);
}
