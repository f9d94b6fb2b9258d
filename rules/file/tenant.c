// SPDX-License-Identifier: Apache-2.0
#include "rules/file/tenant.h"

#include "rules/file/rule_file.h"

static bool parse_id(str text, uint32_t *ret)
{
    uint64_t id;
    if (!str_to_u64(text, &id) || id > UINT32_MAX)
        return false;
    *ret = (uint32_t)id;
    return true;
}

bool tenant_parse(str text, struct tenant *ret, struct err *err)
{
    str account, project;
    struct tenant tenant = {0};
    bool has_project = str_cut(text, ':', &account, &project);
    if (!parse_id(account, &tenant.account) || (has_project && !parse_id(project, &tenant.project)))
        return err_set(
            err, ERR_SYNTAX,
            "invalid tenant \"%.*s\": want accountID or accountID:projectID, each from 0 "
            "to %u",
            STR(text), UINT32_MAX);
    *ret = tenant;
    return true;
}

bool tenant_is_label(str name)
{
    return str_eq(name, TENANT_ACCOUNT_LABEL) || str_eq(name, TENANT_PROJECT_LABEL);
}

bool tenant_check_path(str path, str prefix, struct err *err)
{
    size_t at = str_find_str(path, prefix);
    struct tenant tenant;
    if (at == STR_NONE)
        return true;
    path = str_skip(path, at + prefix.n);
    str name = str_take_until(&path, '/');
    if (!str_eq(name, S("multitenant")) && !tenant_parse(name, &tenant, NULL))
        return true;
    return err_set(err, ERR_INVALID,
                   "with -clusterMode the URL must end before %.*s%.*s: vmalert adds that part",
                   STR(prefix), STR(name));
}

// Rejects a tenant label with a different value, which would send the results to another tenant.
static bool check_label(const struct yaml_str_map *labels, str name, str value, struct err *err)
{
    for (size_t i = 0; i < labels->count; i++) {
        const struct yaml_str_pair *label = &labels->items[i];
        if (str_eq(label->key, name) && !str_eq(label->value, value))
            return err_set(err, ERR_INVALID,
                           "label %.*s is \"%.*s\", but the group's tenant sets it to \"%.*s\"",
                           STR(name), STR(label->value), STR(value));
    }
    return true;
}

static bool add_label(struct group_conf *g, str name, uint32_t id, struct arena *mem,
                      struct err *err)
{
    str value = arena_printf(mem, "%u", id);
    if (!check_label(&g->labels, name, value, err))
        return false;
    for (const struct rule_conf *r = g->rules; r < g->rules + g->rule_count; r++) {
        if (!check_label(&r->labels, name, value, err))
            return err_wrap(err, "rule \"%.*s\"", STR(r->name));
    }
    struct yaml_str_map all = {.items =
                                   arena_array(mem, struct yaml_str_pair, g->labels.count + 1)};
    for (size_t i = 0; i < g->labels.count; i++) {
        if (!str_eq(g->labels.items[i].key, name))
            all.items[all.count++] = g->labels.items[i];
    }
    all.items[all.count++] = (struct yaml_str_pair){name, value};
    yaml_str_map_sort(&all);
    g->labels = all;
    return true;
}

bool tenant_assign(struct group_conf *g, const struct tenant_options *opt, struct arena *mem,
                   struct err *err)
{
    if (opt->mode == TENANTS_REJECTED && g->tenant.n)
        return err_set(err, ERR_INVALID, "tenant \"%.*s\" needs -clusterMode", STR(g->tenant));
    if (opt->mode != TENANTS_REQUIRED)
        return true;
    bool is_graphite = g->type == RULE_GRAPHITE;
    if (g->tenant.n == 0)
        g->tenant = is_graphite ? opt->default_graphite : opt->default_prometheus;
    if (g->tenant.n == 0)
        return err_set(
            err, ERR_INVALID,
            "-clusterMode needs a tenant: set `tenant` in the group, or -defaultTenant.%s",
            is_graphite ? "graphite" : "prometheus");
    struct tenant t = {0};
    if (!tenant_parse(g->tenant, &t, err))
        return false;
    g->tenant = t.project ? arena_printf(mem, "%u:%u", t.account, t.project)
                          : arena_printf(mem, "%u", t.account);
    return add_label(g, TENANT_ACCOUNT_LABEL, t.account, mem, err) &&
           add_label(g, TENANT_PROJECT_LABEL, t.project, mem, err);
}
