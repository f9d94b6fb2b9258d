// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/victorops.h"

#include "notify/integrations/common/attempt.h"
#include "notify/integrations/common/endpoint.h"
#include "notify/json_members.h"
#include "notify/templates/fit.h"

#define STATE_MESSAGE_RUNES_MAX 20480

#define FIXED_FIELDS 5

static str message_type(const struct notify_attempt *a, str configured)
{
    if (attempt_is_resolved(a))
        return S("RECOVERY");
    return str_is_one_of(configured, "INFO WARNING CRITICAL") ? configured : S("CRITICAL");
}

// VictorOps displays a field named "vo_annotate.<kind>.<title>" as a link (u), an image (i) or a
// note (s). Its rules may route by any other field.
static str render_custom_field(struct notify_attempt *a, const struct yaml_str_pair *field)
{
    if (str_starts(field->key, S("vo_annotate.u.")))
        return text_link(&a->texts, "custom_fields", field->value);
    if (str_starts(field->key, S("vo_annotate.")))
        return text_decoration(&a->texts, "custom_fields", field->value);
    return text_detail(&a->texts, "custom_fields", field->value);
}

// The body is one flat object, sorted by key.
static void put_body(struct notify_attempt *a)
{
    const struct victorops_conf *conf = a->integration->conf;
    const struct yaml_str_map *custom = &conf->custom_fields;
    struct yaml_str_map fields = {
        arena_array(a->mem, struct yaml_str_pair, FIXED_FIELDS + custom->count), 0};
    str type = text_detail(&a->texts, "message_type", conf->message_type);
    str message =
        text_main_runes(&a->texts, "state_message", conf->state_message, STATE_MESSAGE_RUNES_MAX);
    str name = text_heading(&a->texts, "entity_display_name", conf->entity_display_name);
    str tool = text_detail(&a->texts, "monitoring_tool", conf->monitoring_tool);
    fields.items[fields.count++] = (struct yaml_str_pair){S("message_type"), message_type(a, type)};
    fields.items[fields.count++] = (struct yaml_str_pair){S("entity_id"), attempt_group_hash(a)};
    fields.items[fields.count++] = (struct yaml_str_pair){S("entity_display_name"), name};
    fields.items[fields.count++] = (struct yaml_str_pair){S("state_message"), message};
    fields.items[fields.count++] = (struct yaml_str_pair){S("monitoring_tool"), tool};
    for (size_t i = 0; i < custom->count; i++) {
        str value = render_custom_field(a, &custom->items[i]);
        if (value.n || !a->message.is_plain)
            fields.items[fields.count++] = (struct yaml_str_pair){custom->items[i].key, value};
    }
    yaml_str_map_sort(&fields);

    struct json_writer w = attempt_json(a);
    json_put_str_map(&w, &fields);
}

static str render_url(struct notify_attempt *a)
{
    const struct victorops_conf *conf = a->integration->conf;
    str key = attempt_secret(a, conf->api_key, conf->api_key.n ? S("") : conf->api_key_file,
                             "failed to read API key from file");
    if (attempt_failed(a))
        return S("");
    str routing_key = attempt_render(a, conf->routing_key);
    if (attempt_failed(a)) {
        err_wrap(&a->err, "templating error");
        return S("");
    }
    str path = arena_printf(a->mem, "%.*s/%.*s", STR(key), STR(routing_key));
    return endpoint_append(conf->api_url.text, path, a->mem);
}

static void victorops_begin(struct notify_attempt *a)
{
    str url = render_url(a);
    if (!attempt_failed(a))
        put_body(a);
    attempt_send(a, &(struct attempt_request){.url = url, .body = attempt_body(a)},
                 attempt_judge_plain);
}

const struct integration_ops VICTOROPS_OPS = {ATTEMPT_OPS("victorops", victorops_begin)};
