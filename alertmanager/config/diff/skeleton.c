// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/diff/skeleton.h"

#include "alertmanager/config/overlay.h"
#include "base/text/unicode.h"
#include "base/text/yaml/yaml.h"

#define PLACEHOLDER "webhook_configs: [{url: 'http://unused.invalid'}],"

static void put_node(struct buf *out, const struct yaml_node *node);

static void put_member(struct buf *out, const struct yaml_member *m)
{
    put_node(out, m->key);
    buf_put(out, S(": "));
    put_node(out, m->value);
    buf_put_c(out, ',');
}

// Writes YAML's flow style, whose double-quoted scalars have all of Go's escapes. YAML_DEPTH_MAX
// bounds the recursion.
static void put_node(struct buf *out, const struct yaml_node *node)
{
    switch (node->kind) {
    case YAML_NULL: // upstream prints an empty regular expression as null, which does not load
        buf_put(out, S("''"));
        return;
    case YAML_SCALAR:
        if (node->is_plain && (str_eq(node->text, S("true")) || str_eq(node->text, S("false"))))
            buf_put(out, node->text);
        else
            buf_put_quoted(out, node->text);
        return;
    case YAML_SEQUENCE:
        buf_put_c(out, '[');
        yaml_each (i, node) {
            put_node(out, node->items[i]);
            buf_put_c(out, ',');
        }
        buf_put_c(out, ']');
        return;
    case YAML_MAPPING:
        buf_put_c(out, '{');
        yaml_each (i, node)
            put_member(out, &node->members[i]);
        buf_put_c(out, '}');
        return;
    }
}

typedef void put_fn(struct buf *out, const struct yaml_node *mapping);

static void put_list(struct buf *out, const struct yaml_node *mapping, const char *key,
                     put_fn *put_members)
{
    const struct yaml_node *list = yaml_get(mapping, str_c(key));
    buf_printf(out, "%s: [", key);
    for (size_t i = 0; list && list->kind == YAML_SEQUENCE && i < list->count; i++) {
        buf_put_c(out, '{');
        if (list->items[i]->kind == YAML_MAPPING)
            put_members(out, list->items[i]);
        buf_put(out, S("},\n"));
    }
    buf_put(out, S("],"));
}

static void put_kept(struct buf *out, const struct yaml_node *mapping, const char *keys)
{
    for (size_t i = 0; mapping->kind == YAML_MAPPING && i < mapping->count; i++) {
        if (str_is_one_of(mapping->members[i].key->text, keys))
            put_member(out, &mapping->members[i]);
    }
}

static void put_rule(struct buf *out, const struct yaml_node *rule)
{
    put_kept(out, rule,
             "source_match source_match_re source_matchers target_match target_match_re "
             "target_matchers equal");
}

static void put_period(struct buf *out, const struct yaml_node *period)
{
    put_kept(out, period, "times weekdays days_of_month months years location");
}

static void put_interval(struct buf *out, const struct yaml_node *interval)
{
    put_kept(out, interval, "name");
    put_list(out, interval, "time_intervals", put_period);
}

static void put_route(struct buf *out, const struct yaml_node *route)
{
    put_kept(out, route,
             "receiver match match_re matchers continue escalation mute_time_intervals "
             "active_time_intervals group_by group_wait group_interval repeat_interval");
    put_list(out, route, "routes", put_route);
}

static void put_receiver(struct buf *out, const struct yaml_node *receiver)
{
    bool has_integrations = false;
    yaml_each (i, receiver) {
        const struct yaml_member *m = &receiver->members[i];
        if (str_eq(m->key->text, S("name")) || str_eq(m->key->text, S("fallback")))
            put_member(out, m);
        has_integrations |= str_ends(m->key->text, S("_configs")) && m->value->count > 0;
    }
    buf_put(out, has_integrations ? S(PLACEHOLDER) : S(""));
}

bool skeleton_put(str printed, struct buf *out, struct err *err)
{
    defer(arena_done) struct arena mem = {0};
    struct yaml_node *document;
    if (!yaml_parse(printed, &(struct yaml_options){0}, &mem, &document, err))
        return false;
    const struct yaml_node *route = yaml_get(document, S("route"));
    if (!route || route->kind != YAML_MAPPING)
        return err_set(err, ERR_SYNTAX, "it has no route");
    buf_put(out, S("{route: {"));
    put_route(out, route);
    buf_put(out, S("},"));
    put_list(out, document, "receivers", put_receiver);
    put_list(out, document, "inhibit_rules", put_rule);
    put_list(out, document, "time_intervals", put_interval);
    put_list(out, document, "mute_time_intervals", put_interval);
    buf_put(out, S("}\n"));
    return true;
}

static bool put_overlay(str printed, struct buf *out, struct err *err)
{
    defer(arena_done) struct arena mem = {0};
    struct yaml_node *document;
    if (!yaml_parse(printed, &(struct yaml_options){0}, &mem, &document, err))
        return false;
    buf_put(out, S("{"));
    put_list(out, document, "receivers", put_receiver);
    put_kept(out, document, "fallbacks escalations silences");
    buf_put(out, S("}\n"));
    return true;
}

void skeleton_add_overlay(struct config *config, str printed, const struct config_options *options)
{
    defer(buf_done) struct buf comment = {0}, skeleton = {0};
    if (!overlay_read_comment(printed, &comment) ||
        !put_overlay(buf_str(&comment), &skeleton, NULL))
        return;
    str text = buf_str(&skeleton);
    overlay_apply(config, options, &(struct overlay_options){.text = &text});
}

struct config *skeleton_load(str printed, const struct config_options *options, struct err *err)
{
    defer(buf_done) struct buf text = {0};
    struct config *config =
        skeleton_put(printed, &text, err) ? config_load(buf_str(&text), S(""), options, err) : NULL;
    if (config)
        skeleton_add_overlay(config, printed, options);
    return config;
}
