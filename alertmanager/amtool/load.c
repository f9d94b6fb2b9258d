// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/load.h"

#include "alertmanager/amtool/client.h"
#include "alertmanager/config/diff/skeleton.h"
#include "alertmanager/config/overlay.h"

struct config_options load_options(const struct amtool *t)
{
    return (struct config_options){.env = t->env,
                                   .matchers = amtool_matcher_mode(t),
                                   .log = &t->env->log,
                                   .env_find = t->expand_env ? t->world->env_find : NULL};
}

struct config_options load_printed_options(const struct amtool *t)
{
    struct config_options options = load_options(t);
    options.env_find = NULL;
    return options;
}

struct config *load_config_file(struct amtool *t, str path, struct err *err)
{
    struct config_options options = load_options(t);
    defer(config_findings_done) struct config_findings findings = {0};
    options.findings = &findings;
    struct config *config = config_load_file(path, &options, NULL, err);
    load_put_findings(t, &findings);
    if (config)
        load_overlay(t, config, &options);
    return config;
}

void load_overlay(struct amtool *t, struct config *config, const struct config_options *options)
{
    if (t->overlay_file.n == 0)
        return;
    overlay_apply(config, options, &(struct overlay_options){.path = t->overlay_file});
    load_put_findings(t, &config->overlay->problems);
}

void load_put_findings(struct amtool *t, struct config_findings *findings)
{
    config_findings_sort(findings);
    for (size_t i = 0; i < findings->count; i++)
        config_finding_put(&findings->items[i], t->world->has_error_colours, &t->notes);
    if (config_findings_count(findings, DIAGNOSTIC_ERROR) >= CONFIG_ERRORS_MAX)
        buf_printf(&t->notes, "Only the first %d errors are shown.\n", CONFIG_ERRORS_MAX);
}

// Loads the active configuration of the server, which omits the secrets.
static struct config *load_config_of_server(struct amtool *t, struct err *err)
{
    const json *status;
    struct config_options options = load_printed_options(t);
    if (!load_status(t, &status, err))
        return NULL;
    const json *original = member(member(status, "config"), "original");
    struct config *config = config_load(json_str(original), S(""), &options, err);
    if (config)
        skeleton_add_overlay(config, json_str(original), &options);
    return config;
}

struct config *load_config_chosen(struct amtool *t, struct err *err)
{
    if (t->has_url && t->routes.config_file.n)
        buf_put(&t->notes, S("Warning: --config.file flag overrides the --alertmanager.url.\n"));
    if (t->routes.config_file.n)
        return load_config_file(t, t->routes.config_file, err);
    if (t->has_url)
        return load_config_of_server(t, err);
    t->has_plain_error = true;
    err_set(err, ERR_INVALID,
            "You have to specify one of --config.file or --alertmanager.url flags.");
    return NULL;
}

bool load_status(struct amtool *t, const json **ret, struct err *err)
{
    struct client client;
    struct client_call call = {.op = CLIENT_GET_STATUS};
    if (!client_open(&client, t, err) || !client_do(&client, &call, err))
        return false;
    *ret = call.value;
    return true;
}
