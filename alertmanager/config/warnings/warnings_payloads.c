// SPDX-License-Identifier: Apache-2.0
// Finds the texts in a webhook's payload that may be sent as objects (payload.h).
#include "alertmanager/config/warnings/warnings_internal.h"
#include "notify/integrations/webhook.h"

static bool is_meant_as_json(str text)
{
    return str_contains(text, S("toJson")) ||
           (str_starts(text, S("{")) && !str_starts(text, S("{{"))) ||
           (str_starts(text, S("[")) && str_ends(text, S("]")));
}

static bool may_become_object(str text)
{
    return str_contains(text, S(": ")) || str_contains(text, S(":\n")) ||
           (str_contains(text, S("{{")) && str_contains(text, S("template \"")));
}

static void warn_of_value(struct warner *w, const struct webhook_conf *conf,
                          const struct yaml_node *v, bool has_key)
{
    if (!warner_wants(w, WARNING_PARSED_TEXT))
        return;
    for (size_t i = 0; v->kind == YAML_SEQUENCE && i < v->count; i++)
        warn_of_value(w, conf, v->items[i], has_key);
    for (size_t i = 0; v->kind == YAML_MAPPING && i < v->count; i++) {
        if (!str_list_has(conf->string_keys, v->members[i].key->text))
            warn_of_value(w, conf, v->members[i].value, true);
    }
    if (v->kind != YAML_SCALAR || !has_key || !may_become_object(v->text) ||
        is_meant_as_json(str_trim(v->text)))
        return;
    warner_add(w, WARNING_PARSED_TEXT, v, NULL,
               S("this string is read as YAML after rendering, so a text such as "
                 "\"db-1: disk is full\" is sent as an object"),
               S("if it is meant as text, list its key in the webhook's string_keys"));
}

void warn_of_payloads(struct warner *w, const struct config_receiver *r)
{
    const struct yaml_list *hooks = &r->lists[KIND_WEBHOOK];
    for (size_t i = 0; i < hooks->count; i++) {
        const struct webhook_conf *conf = YAML_PTR_LIST_AT(hooks, struct webhook_conf, i);
        if (conf->payload)
            warn_of_value(w, conf, conf->payload, false);
    }
}
