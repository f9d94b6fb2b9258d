// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/client_files.h"

#include "alertmanager/config/config_httpconf.h"
#include "alertmanager/config/receivers/kinds.h"
#include "notify/integrations/email/email.h"

static void add_integration(struct file_checks *all, enum receiver_kind_id kind,
                            const struct yaml_struct *type, const struct integration_conf *conf)
{
    for (const struct yaml_field *f = type->fields; f->name; f++) {
        if (f->type == YAML_T_STR && str_ends(str_c(f->name), S("_file")))
            file_checks_add_secret(all, *(const str *)((const char *)conf + f->offset),
                                   str_ends(str_c(f->name), S("url_file")));
    }
    if (kind != KIND_EMAIL) {
        file_checks_add_http(all, conf->http, receiver_server(kind, conf).url, FILE_REPORTED);
        return;
    }
    const struct email_conf *email = (const struct email_conf *)conf;
    const struct httpconf smtp = {.tls = config_httpconf_tls(email->tls)};
    file_checks_add_tls(all, &smtp, S(""), FILE_REPORTED);
    file_checks_add_http(all, email->oauth2, S(""), FILE_REPORTED);
}

static void add_receiver(struct file_checks *all, const struct config_receiver *r)
{
    for (const struct yaml_field *f = CONFIG_RECEIVER_YAML.fields; f->name; f++) {
        str name, suffix;
        if (!str_cut_last(str_c(f->name), '_', &name, &suffix) || !str_eq(suffix, S("configs")))
            continue;
        const struct yaml_list *list = (const struct yaml_list *)((const char *)r + f->offset);
        for (size_t i = 0; i < list->count; i++) {
            file_checks_add_client(all, CLIENT_INTEGRATION, "%.*s/%.*s[%zu]", STR(r->name),
                                   STR(name), i);
            add_integration(all, (enum receiver_kind_id)(list - r->lists), f->sub,
                            YAML_PTR_LIST_AT(list, struct integration_conf, i));
        }
    }
}

// Upstream runs without an output that it cannot open.
static void add_event_output(struct file_checks *all, const struct event_output_conf *output,
                             struct arena *mem)
{
    file_checks_add_client(all, CLIENT_OPTIONAL, "event output %.*s", STR(output->id));
    if (output->kind == EVENT_OUTPUT_WEBHOOK) {
        const struct event_webhook_conf *c = (const struct event_webhook_conf *)output;
        file_checks_add_http(all, config_httpconf(c->http, mem), c->url.text, FILE_REPORTED);
    } else if (output->kind == EVENT_OUTPUT_KAFKA) {
        const struct event_kafka_conf *c = (const struct event_kafka_conf *)output;
        file_checks_add_http(all, config_httpconf_of_tls(c->tls, NULL, mem), S(""), FILE_REPORTED);
    }
}

void client_files_add(struct file_checks *all, const struct config *c, bool with_events)
{
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < c->receiver_count; i++) {
        if (c->receivers[i].is_routed)
            add_receiver(all, &c->receivers[i]);
    }
    bool has_events = c->recorder && with_events;
    for (size_t i = 0; has_events && i < c->recorder->output_count; i++)
        add_event_output(all, c->recorder->outputs[i], &mem);
    if (c->tracing) {
        const struct tracing_conf *t = c->tracing;
        file_checks_add_client(all, CLIENT_AUXILIARY, "tracing");
        file_checks_add_http(all,
                             config_httpconf_of_tls(t->insecure ? NULL : t->tls, &t->headers, &mem),
                             S(""), FILE_REFUSED);
    }
}
