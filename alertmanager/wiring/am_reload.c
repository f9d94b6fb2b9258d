// SPDX-License-Identifier: Apache-2.0
// Loads a configuration, and makes it the active one.
#include "alertmanager/dispatch/dispatch_memory.h"
#include "alertmanager/wiring/am.h"
#include "alertmanager/wiring/am_events.h"
#include "alertmanager/wiring/am_traces.h"

#define ERRORS_LOGGED_MAX 20

static void log_errors(struct am *am, const struct config_findings *findings)
{
    struct log log = log_with(&am->log, LOG_STR("component", S("configuration")));
    for (size_t i = 0; i < MIN(findings->count, (size_t)ERRORS_LOGGED_MAX); i++) {
        const struct config_finding *f = &findings->items[i];
        const struct diagnostic *d = &f->diagnostic;
        log_error(&log, "The configuration has an error", LOG_STR("file", d->file),
                  LOG_INT("line", d->place.line), LOG_STR("key", f->key),
                  LOG_STR("err", d->message), LOG_STR("help", d->advice));
    }
}

// Appends the place of the error whose text *err has, or else of any error.
static void add_place(const struct config_findings *findings, struct err *err)
{
    const struct config_finding *chosen = NULL;
    const struct err before = *err;
    for (size_t i = findings->count; i-- > 0;) {
        const struct config_finding *f = &findings->items[i];
        bool is_named = str_contains(err_str(err), f->diagnostic.message) ||
                        str_starts(f->diagnostic.message, err_str(err));
        if (is_named || !chosen)
            chosen = f;
    }
    if (!chosen || chosen->diagnostic.place.line == 0)
        return;
    const struct diagnostic *d = &chosen->diagnostic;
    str text = str_starts(d->message, err_str(&before)) ? d->message : err_str(&before);
    err_set(err, before.code, "%.*s (%.*s:%u%s%.*s)", STR(text), STR(d->file), d->place.line,
            chosen->key.n ? ": " : "", STR(chosen->key));
}

struct config *am_config_load(struct am *am, struct err *err)
{
    defer(config_findings_done) struct config_findings findings = {0};
    struct config_options options = {.env = am->env,
                                     .matchers = am_matcher_mode(&am->opt),
                                     .log = &am->log,
                                     .env_find =
                                         am->opt.config_expand_env ? am->opt.env_find : NULL,
                                     .findings = &findings};
    struct config *config = config_load_file(am->opt.config_file, &options, NULL, err);
    config_findings_sort(&findings);
    log_errors(am, &findings);
    if (!config && err)
        add_place(&findings, err);
    return config;
}

void am_log_load_failed(struct am *am, const struct err *why)
{
    struct log log = log_with(&am->log, LOG_STR("component", S("configuration")));
    log_error(&log, "Loading configuration file failed", LOG_STR("file", am->opt.config_file),
              LOG_ERR(why));
}

static void log_unused_receivers(struct am *am, const struct config *config)
{
    struct log log = log_with(&am->log, LOG_STR("component", S("configuration")));
    for (size_t i = 0; i < config->receiver_count; i++) {
        if (!config->receivers[i].is_routed)
            log_info(&log, "skipping creation of receiver not referenced by any route",
                     LOG_STR("receiver", config->receivers[i].name));
    }
}

static void warn_of_intervals(void *owner, const struct route *r)
{
    struct am *am = owner;
    if (r->primary) // it has the intervals of its primary route
        return;
    if (r->repeat_interval > am->opt.data_retention)
        log_warn(&am->log,
                 "repeat_interval is greater than the data retention period. It can lead to "
                 "notifications being repeated more often than expected.",
                 LOG_DUR("repeat_interval", r->repeat_interval),
                 LOG_DUR("retention", am->opt.data_retention), LOG_STR("route", r->key));
    if (r->repeat_interval < r->group_interval)
        log_warn(&am->log,
                 "repeat_interval is less than group_interval. Notifications will not repeat until "
                 "the next group_interval.",
                 LOG_DUR("repeat_interval", r->repeat_interval),
                 LOG_DUR("group_interval", r->group_interval), LOG_STR("route", r->key));
}

static bool has_integration(void *owner, const struct outage *x)
{
    const struct config *config = owner;
    const struct config_receiver *r = config_find_receiver(config, str_c(x->receiver));
    for (size_t i = 0; r && r->is_routed && i < r->integration_count; i++) {
        if (outage_is_of(x, r->integrations[i]))
            return true;
    }
    return false;
}

void am_runtime_apply(struct am *am, struct am_runtime *fresh)
{
    struct am_runtime *old = am->runtime;
    log_unused_receivers(am, fresh->config);
    route_walk(fresh->config->route, warn_of_intervals, am);
    am_warn_of_template_errors(&am->log, fresh);
    am_runtime_find_warnings(fresh);
    am_events_configure(am, fresh->config);
    am_traces_configure(am, fresh->config);
    am->runtime = fresh;
    am_runtime_start(am, fresh);
    if (am->replication)
        alert_replication_set_config(am->replication, fresh->config);
    if (old) {
        dispatcher_move_waiters(old->dispatcher, fresh->dispatcher);
        am_runtime_retire(old);
    }
    outages_reloaded(&am->delivery.outages, has_integration, fresh->config);
    am->reload.state = AM_RELOAD_OK;
    am->reload.succeeded_at = env_now(am->env);
    am_metrics_reloaded(am);
}

static bool load_and_apply(struct am *am, struct err *err)
{
    if (am->cluster && !cluster_reload_keys(am->cluster, err))
        return false;
    struct config *config = am_config_load(am, err);
    if (config && am->runtime && !dispatch_reload_fits(am->runtime->dispatcher, config->route, err))
        config_unref(take(&config));
    struct am_runtime *fresh = config ? am_runtime_new(am, config, err) : NULL;
    if (fresh)
        am_runtime_apply(am, fresh);
    return fresh != NULL;
}

bool am_reload(struct am *am, struct err *err)
{
    struct log log = log_with(&am->log, LOG_STR("component", S("configuration")));
    struct err why = ERR_INIT;
    if (am_is_stopping(am))
        return err_set(err, ERR_CANCELED, "shutting down");
    log_info(&log, "Loading configuration file", LOG_STR("file", am->opt.config_file));
    if (load_and_apply(am, &why)) {
        am->env->reload_count++;
        log_info(&log, "Completed loading of configuration file",
                 LOG_STR("file", am->opt.config_file));
        return true;
    }
    if (am->reload.state == AM_RELOAD_OK)
        am->reload.failed_since = env_now(am->env);
    am->reload.state = AM_RELOAD_FAILED;
    am->reload.error = why;
    am_log_load_failed(am, &why);
    if (err)
        *err = why;
    return false;
}
