// SPDX-License-Identifier: Apache-2.0
#include "rules/rule/rule_identity.h"

#include "base/core/hash.h"

static uint64_t hash_text(uint64_t hash, str text)
{
    return fnv1a64_byte(fnv1a64(hash, text), 0xff);
}

static uint64_t hash_labels(uint64_t hash, const struct yaml_str_map *labels)
{
    for (size_t i = 0; i < labels->count; i++)
        hash = hash_text(hash_text(hash, labels->items[i].key), labels->items[i].value);
    return hash;
}

struct rule_identity rule_identity_of(const struct group_conf *group, const struct rule_conf *conf)
{
    return (struct rule_identity){{
        [IDENTITY_ID] = conf->id,
        [IDENTITY_NAME] = hash_text(FNV1A64_INIT, conf->name),
        [IDENTITY_LABELS] = hash_labels(hash_labels(FNV1A64_INIT, &group->labels), &conf->labels),
        [IDENTITY_GROUP] = hash_text(FNV1A64_INIT, group->name),
        [IDENTITY_FILE] = rule_identity_file(group->file),
        [IDENTITY_TENANT] = rule_identity_tenant(group),
    }};
}

uint64_t rule_identity_file(str name)
{
    return hash_text(FNV1A64_INIT, name);
}

// Headers may hold a token, so the hash is cut to 32 bits before it is stored.
uint64_t rule_identity_tenant(const struct group_conf *group)
{
    const struct http_header *headers = group->notifier_headers;
    uint64_t hash = FNV1A64_INIT;
    for (size_t i = 0; i < group->notifier_header_count; i++)
        hash = hash_text(hash_text(hash, headers[i].name), headers[i].value);
    return group->notifier_header_count ? MAX((uint32_t)(hash ^ hash >> 32), 1) : 0;
}

// ---- labels ------------------------------------------------------------------------------------

bool rule_identity_is_own_label(const struct rules_shared *shared, str name)
{
    return str_eq(name, S("alertname")) ||
           (str_eq(name, S("alertgroup")) && !shared->no_alertgroup_label);
}

bool rule_identity_may_export(const struct rules_shared *shared, const struct group_conf *group,
                              const struct rule_conf *conf, str name)
{
    if (!str_starts(name, S("exported_")))
        return false;
    str displaced = str_skip(name, S("exported_").n);
    for (size_t i = 0; i < shared->templates.external_label_count; i++) {
        if (str_eq(shared->templates.external_labels[i].name, displaced))
            return true;
    }
    return rule_identity_is_own_label(shared, displaced) ||
           yaml_str_map_find(&conf->labels, displaced) ||
           yaml_str_map_find(&group->labels, displaced);
}

struct fit {
    const struct rules_shared *shared;
    const struct group_conf *group;
    const struct rule_conf *conf;
    const struct labels *alert;
};

// Returns whether the alert's label `name` has the value that the rule would give it. That is
// `value`, unless the group or rule overrides it, with the precedence of alerting_labels.
static bool label_fits(const struct fit *f, str name, str value)
{
    if (rule_identity_may_export(f->shared, f->group, f->conf, name))
        return true;
    const str *written = yaml_str_map_find(&f->conf->labels, name);
    if (!written)
        written = yaml_str_map_find(&f->group->labels, name);
    if (str_eq(name, S("alertname")))
        value = f->conf->name;
    else if (str_eq(name, S("alertgroup")) && !f->shared->no_alertgroup_label)
        value = f->group->name;
    else if (written)
        value = *written;
    return rule_text_is_template(value) || str_eq(value, labels_value(f->alert, name, NULL));
}

static bool labels_fit(const struct fit *f, const struct yaml_str_map *labels)
{
    for (size_t i = 0; i < labels->count; i++) {
        if (!label_fits(f, labels->items[i].key, labels->items[i].value))
            return false;
    }
    return true;
}

bool rule_identity_fits(const struct rules_shared *shared, const struct group_conf *group,
                        const struct rule_conf *conf, const struct labels *alert)
{
    const struct fit f = {shared, group, conf, alert};
    for (size_t i = 0; i < shared->templates.external_label_count; i++) {
        const struct label *external = &shared->templates.external_labels[i];
        if (!label_fits(&f, external->name, external->value))
            return false;
    }
    return label_fits(&f, S("alertname"), conf->name) &&
           (shared->no_alertgroup_label || label_fits(&f, S("alertgroup"), group->name)) &&
           labels_fit(&f, &group->labels) && labels_fit(&f, &conf->labels);
}
