// SPDX-License-Identifier: Apache-2.0
// The runtime of one configuration: its templates, inhibitor, pipeline and dispatcher.
#include "alertmanager/config/readable.h"
#include "alertmanager/config/warnings/warnings.h"
#include "alertmanager/dispatch/route_labels.h"
#include "alertmanager/shadow/shadow.h"
#include "alertmanager/wiring/ack_notices.h"
#include "alertmanager/wiring/am.h"
#include "alertmanager/wiring/am_events.h"
#include "alertmanager/wiring/am_history.h"
#include "alertmanager/wiring/am_traces.h"
#include "alertmanager/wiring/metrics.h"
#include "alertmanager/wiring/receiver_hosts.h"
#include "alertmanager/wiring/receiver_test.h"
#include "alertmanager/wiring/version.h"
#include "base/core/memory/alloc.h"
#include "notify/delivery/delivery.h"
#include "notify/templates/tplcache.h"

// ---- hooks of the pipeline ---------------------------------------------------------------------

static struct span *begin_flush_span(void *owner, const struct notify_group *group)
{
    return am_traces_flush(((struct am *)owner)->traces, group);
}

static void on_attempt(void *owner, const struct attempt_report *report)
{
    struct am *am = owner;
    am_history_attempt(am, report);
    am_events_attempt(am, report);
    if (am->shadow)
        shadow_on_attempt(am->shadow, report);
}

static void on_cut_off(void *owner, const struct attempt_report *report)
{
    am_history_attempt(owner, report);
}

// ---- hooks of the dispatcher -------------------------------------------------------------------

static dur_ns silenced_for(void *owner, const struct labels *labels)
{
    struct am *am = owner;
    struct silence_ids ids;
    if (!silences_mutes(am->silences, (struct labels *)labels, &ids))
        return 0;
    return MAX(sub_saturated(ids.ends_at, env_now(am->env)), 1);
}

static void on_grouped(void *owner, const struct notify_group *group, const struct alert *a)
{
    struct am *am = owner;
    am_events_put(am, &(struct event){.kind = EVENT_ALERT_GROUPED, .group = group, .alert = a});
    am_traces_grouped(am->traces, group, a);
}

static void on_resolved(void *owner, const struct notify_group *group, const struct alert *a)
{
    am_events_put(owner, &(struct event){.kind = EVENT_ALERT_RESOLVED, .group = group, .alert = a});
}

static void on_flush_failed(void *owner, const struct notify_group *group, size_t alert_count,
                            const struct err *err)
{
    struct am *am = owner;
    struct log log = log_with(&am->log, LOG_STR("component", S("dispatcher")));
    receiver_failures_log_flush(&am->delivery.failures, &log, group, alert_count, err);
}

static struct labels *render_labels(void *owner, const struct route *route,
                                    struct notify_group *group, const struct notify_alerts *alerts)
{
    struct am *am = owner;
    return route_labels_render(route, &am->runtime->config->context, group, alerts, &am->log);
}

// ---- lifecycle ----------------------------------------------------------------------------------

#define GROWTH_BYTES_FREE ((uint64_t)2 << 20)

uint64_t am_runtime_bytes_granted(const struct am *am)
{
    return (am->runtime ? am->runtime->bytes + am->runtime->bytes / 8 : 0) + GROWTH_BYTES_FREE;
}

// Fails if the configuration leaves no room for alerts. A start fails only if not even an essential
// alert (alert_quota.h) fits, because it has no other configuration to keep.
static bool check_memory(struct am_runtime *r, struct err *err)
{
    const struct am_runtime *active = r->am->runtime;
    struct budget *budget = r->am->env->budget;
    uint64_t share = budget_share(budget, active ? BUDGET_WORK : BUDGET_ESSENTIAL);
    budget_reclaim(budget);
    uint64_t used = budget_measure(budget), freed = active ? active->bytes : 0;
    r->bytes = used - MIN(used, r->am->reload.bytes_before);
    if (r->bytes <= am_runtime_bytes_granted(r->am) || used - freed < share)
        return true;
    return err_set(err, ERR_BUDGET,
                   "the configuration needs %llu MiB, and leaves no room for alerts in the memory "
                   "budget of %llu MiB",
                   (unsigned long long)(r->bytes >> 20),
                   (unsigned long long)(budget_share(budget, BUDGET_ESSENTIAL) >> 20));
}

struct am_runtime *am_runtime_new(struct am *am, struct config *config, struct err *err)
{
    struct am_runtime *r = mem_new(struct am_runtime);
    r->am = am;
    r->config = config;
    r->zones.env = am->env;
    list_init(&r->tests);
    list_init(&r->ack_notices);
    if (!templates_load(&r->templates, &am->reload.builtin_templates, am->env, &config->templates,
                        err)) {
        err_wrap(err, "failed to parse templates");
        am_runtime_free(r);
        return NULL;
    }
    readable_apply(config, &r->templates);
    if (!am_runtime_check_files(r, err) || !check_memory(r, err)) {
        am_runtime_free(r);
        return NULL;
    }
    config_warnings(config, &(struct warning_options){.env = am->env, .routes = &r->warned_routes},
                    &r->warnings);
    r->texts = tplcache_new(r->templates.text);
    r->html_texts = tplcache_new(r->templates.html);
    config->context = (struct notify_context){
        .env = am->env,
        .templates = r->templates.text,
        .html_templates = r->templates.html,
        .texts = r->texts,
        .html_texts = r->html_texts,
        .failed_texts = am->metrics->failed_texts,
        .partial_failures = am->metrics->partial_failures,
        .are_messages_readable = r->templates.are_readable,
        .external_url = am->web.external_url,
        .user_agent = S("Alertmanager/" AM_VERSION),
        .aws = am->opt.aws,
        .keep_ack_list = am_acks_keep_list,
        .ack_lists = am,
        .dry_run = am->shadow ? shadow_dry_run(am->shadow) : NULL,
        .started_at = am->started_mono,
        .local = zones_find_local(&r->zones, am->opt.tz),
        .find_zone = zones_find,
        .zones = &r->zones,
    };
    return r;
}

static void share_owed_pages(void *owner, const struct alert *a, str owed_pages)
{
    alert_replication_send_owed_pages(((struct am *)owner)->replication, a, owed_pages);
}

void am_runtime_start(struct am *am, struct am_runtime *r)
{
    bool is_traced = r->config->tracing && am->traces;
    r->hosts = am->shadow ? NULL : receiver_hosts_new(am->env, r->config);
    r->inhibitor = inhibitor_new(&(struct inhibitor_options){
        .env = am->env,
        .labels = &am->labels,
        .alerts = am->alerts,
        .rules = r->config->rules,
        .rule_count = r->config->rule_count,
    });
    if (am->shadow)
        shadow_attach(am->shadow, &(struct shadow_server){r->config, r->inhibitor, &am->labels,
                                                          am->alerts, am->silences});
    r->muting = (struct muting){
        .env = am->env,
        .inhibitor = r->inhibitor,
        .silenced_for = silenced_for,
        .on_newly_muted = am->history ? am_history_muted : NULL,
        .owner = am,
    };
    r->pipeline = pipeline_new(&(struct pipeline_options){
        .env = am->env,
        .muters = muting_muters(&r->muting),
        .cluster = am_notify_cluster(am),
        .ledger = &am->ledger,
        .counters = am_counters,
        .counters_owner = am,
        .suppressed = am->delivery.suppressed,
        .failures = &am->delivery.failures,
        .decisions = &am->delivery.decisions,
        .egress = &am->delivery.egress,
        .claims = &am->delivery.claims,
        .slot_pool = &am->delivery.slot_pool,
        .observer =
            {
                .begin_span = is_traced ? begin_flush_span : NULL,
                .on_muted = am->events ? am_events_muted : NULL,
                .on_attempt = am->history || am->events || am->shadow ? on_attempt : NULL,
                .on_cut_off = on_cut_off,
                .owner = am,
            },
    });
    r->dispatcher = dispatcher_new(&(struct dispatcher_options){
        .env = am->env,
        .config = r->config,
        .alerts = am->alerts,
        .labels = &am->labels,
        .inhibitor = r->inhibitor,
        .pipeline = r->pipeline,
        .ledger = &am->ledger,
        .acks = am->acks,
        .waits = am->waits,
        .start_at = add_saturated(am->started_mono, am->opt.dispatch_start_delay),
        .unmute_delay_max = am->opt.dispatch_unmute_delay_max,
        .old_alerts_skip_wait = am->opt.dispatch_old_alerts_skip_wait,
        .is_safe_mode = am->opt.safe_mode != SAFE_MODE_OFF,
        .stats = &am->delivery.dispatch_stats,
        .on_flush_failed = on_flush_failed,
        .render_labels = render_labels,
        .share_owed_pages = am->replication ? share_owed_pages : NULL,
        .on_grouped = am->events || is_traced ? on_grouped : NULL,
        .on_resolved = am->events ? on_resolved : NULL,
        .owner = am,
    });
}

void am_runtime_free(struct am_runtime *r)
{
    if (!r)
        return;
    list_remove(&r->node);
    if (list_is_empty(&r->am->reload.retired))
        env_timer_cancel(r->am->env, &r->am->reload.retired_check);
    receiver_tests_end(&r->tests);
    ack_notices_cancel(r);
    receiver_hosts_free(r->hosts);
    file_checks_free(r->files);
    dispatcher_free(r->dispatcher);
    pipeline_free(r->pipeline);
    inhibitor_free(r->inhibitor);
    tplcache_free(r->texts);
    tplcache_free(r->html_texts);
    templates_done(&r->templates);
    zones_done(&r->zones);
    config_findings_done(&r->warnings);
    route_list_done(&r->warned_routes);
    config_unref(r->config);
    mem_free(r);
}

// ---- former configurations, whose requests are still under way ---------------------------------

// The most replaced configurations that may still have requests under way. Beyond this, the oldest
// one's requests are cancelled.
#define RETIRED_MAX            8
#define RETIRED_BYTES_FREE     ((uint64_t)1 << 20)
#define RETIRED_CHECK_INTERVAL DUR_MS(50)

static void on_drained(void *owner)
{
    struct am_runtime *r = owner;
    struct am *am = r->am;
    if (am->runtime)
        dispatcher_follow_drained(am->runtime->dispatcher, r->dispatcher);
    if (am->reload.running) // the configuration that is being loaded would seem smaller by this one
        am->reload.bytes_before -= MIN(am->reload.bytes_before, r->bytes);
    am_runtime_free(r);
    if (am->stop.on_runtime_drained)
        am->stop.on_runtime_drained(am);
}

// A receiver that is gone may only have been renamed, so its requests are awaited.
static bool has_other_connection(const struct integration *in, const void *config)
{
    const struct config_receiver *receiver = config_find_receiver(config, in->receiver);
    for (size_t i = 0; receiver && i < receiver->integration_count; i++) {
        if (receiver->integrations[i]->connection == in->connection)
            return false;
    }
    return receiver != NULL;
}

// An edit of a URL, a proxy or TLS settings may be the repair for a request that hangs.
static void abandon_outdated_requests(struct am *am)
{
    list_each (node, &am->reload.retired) {
        const struct am_runtime *r = list_item(node, struct am_runtime, node);
        delivery_abandon_requests(r->pipeline, has_other_connection, am->runtime->config);
    }
}

// Former configurations may stay while alerts have as much room again as they use, and at least a
// sixteenth of their share. That room is for whatever arrives before the next check.
static bool has_room_for_retired(struct am *am)
{
    struct budget *budget = am->env->budget;
    uint64_t bytes = 0;
    list_each (node, &am->reload.retired) {
        const struct am_runtime *r = list_item(node, struct am_runtime, node);
        bytes += MAX(r->bytes, r->config->mem.used_bytes); // its load may have reused freed memory
    }
    // A storm has filled the budget, and a small configuration is reloaded. Cancelling would free
    // next to nothing, and the peers would not learn which of the requests have arrived.
    if (bytes < RETIRED_BYTES_FREE)
        return true;
    uint64_t needed = MAX(bytes, budget_share(budget, BUDGET_STATE) / 16);
    if (budget_available(budget, BUDGET_STATE) >= needed)
        return true;
    budget_reclaim(budget);
    return budget_available(budget, BUDGET_STATE) >= needed;
}

static bool is_any(UNUSED const struct integration *in, UNUSED const void *arg)
{
    return true;
}

// The active configuration sends those notifications again.
static void abandon_oldest_requests(struct am *am)
{
    list_each (node, &am->reload.retired) {
        const struct am_runtime *r = list_item(node, struct am_runtime, node);
        if (delivery_abandon_requests(r->pipeline, is_any, NULL))
            return;
    }
}

// A receiver hangs at 10:00:00, and a reload at 10:00:01 keeps the former configuration for that
// request. A storm or the next reload at 10:00:20 needs the memory. Alerts would be rejected until
// the request times out at 10:01:00, which is worse than a duplicate.
static void check_retired(void *owner)
{
    struct am *am = owner;
    if (!has_room_for_retired(am))
        abandon_oldest_requests(am);
    env_timer_after(am->env, &am->reload.retired_check, RETIRED_CHECK_INTERVAL);
}

void am_runtime_retire(struct am_runtime *r)
{
    list_append(&r->am->reload.retired, &r->node);
    dispatcher_drain(r->dispatcher, on_drained, r);
    dispatcher_forget_alerts(r->dispatcher);
    abandon_outdated_requests(r->am);
    inhibitor_free(take(&r->inhibitor));
    struct list *retired = &r->am->reload.retired;
    if (list_length(retired) > RETIRED_MAX)
        am_runtime_free(list_item(retired->next, struct am_runtime, node));
    env_timer_cancel(r->am->env, &r->am->reload.retired_check);
    timer_init(&r->am->reload.retired_check, check_retired, r->am);
    check_retired(r->am);
}
