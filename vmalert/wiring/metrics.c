// SPDX-License-Identifier: Apache-2.0
// What vmalert counts, under upstream's names (spec: vmalert HTTP §10).
#include "base/core/alloc.h"
#include "rules/group/orphans.h"
#include "vmalert/wiring/vmalert.h"

struct vmalert_metrics {
    struct metric_family *iteration_duration;
    struct metric_family *alerts_sent, *alerts_send_errors, *alerts_send_duration;
    struct metric_family *alerts_waiting, *alerts_put_off, *alerts_rejected, *alerts_held;
    struct metric_family *reads, *read_errors;
    struct metric *executions, *execution_errors, *memory_errors, *alerts_fired, *alerts_orphaned;
    struct metric *requests, *old_connections;
    struct metric_family *listener_accepts, *listener_errors, *listener_conns;
    struct metric *path_metrics, *path_favicon, *path_pprof;
    struct metric *wrong_basic_auth, *wrong_auth_key, *unsupported;
    struct vmrange *metrics_duration;
    struct metric *sd_requests, *sd_retries, *sd_watchers, *sd_watchers_created,
        *sd_watchers_stopped; // NULL without -notifier.config
    struct metric *reload_ok, *reload_time, *reloads, *reload_errors;
    struct timer rotate_timer;
};

static struct metric_family *family(struct vmalert *v, enum metric_kind kind, const char *name,
                                    const char *help, const char *labels)
{
    return metrics_family(v->metrics, kind, name, help, labels, NULL, 0);
}

static void on_rotate(void *owner)
{
    struct vmalert *v = owner;
    quantile_summary_rotate(v->families->iteration_duration);
    env_timer_after(v->env, &v->families->rotate_timer, QUANTILE_WINDOW / 2);
}

static void collect(void *owner);

static void init_discovery(struct vmalert *v)
{
    struct vmalert_metrics *m = v->families;
    m->sd_requests = metrics_counter(v->metrics, "vm_promscrape_discovery_requests_total",
                                     "Requests to discovery servers");
    m->sd_retries = metrics_counter(v->metrics, "vm_promscrape_discovery_retries_total",
                                    "Requests to discovery servers that were repeated at once");
    m->sd_watchers = metrics_gauge(v->metrics, "vm_promscrape_discovery_consul_service_watchers",
                                   "Services of Consul that are watched");
    m->sd_watchers_created =
        metrics_counter(v->metrics, "vm_promscrape_discovery_consul_service_watchers_created_total",
                        "Services of Consul that began to be watched");
    m->sd_watchers_stopped =
        metrics_counter(v->metrics, "vm_promscrape_discovery_consul_service_watchers_stopped_total",
                        "Services of Consul that are watched no longer");
}

static void collect_discovery(struct vmalert *v)
{
    struct vmalert_metrics *m = v->families;
    const struct sd_stats *stats = &v->discovery.stats;
    m->sd_requests->value = (double)stats->requests;
    m->sd_retries->value = (double)stats->retries;
    m->sd_watchers->value = (double)(stats->watchers_created - stats->watchers_stopped);
    m->sd_watchers_created->value = (double)stats->watchers_created;
    m->sd_watchers_stopped->value = (double)stats->watchers_stopped;
}

static void init_web(struct vmalert *v)
{
    struct vmalert_metrics *m = v->families;
    struct metric_family *paths =
        family(v, METRIC_COUNTER, "vm_http_requests_total", "Requests for the path", "path");
    struct metric_family *errors = family(v, METRIC_COUNTER, "vm_http_request_errors_total",
                                          "Requests that were rejected", "path,reason");
    struct metric_family *durations = family(v, METRIC_VMRANGE, "vm_http_request_duration_seconds",
                                             "Duration of responses", "path");
    m->listener_accepts = family(v, METRIC_COUNTER, "vm_tcplistener_accepts_total",
                                 "Accepted connections", "name,addr");
    m->listener_errors =
        family(v, METRIC_COUNTER, "vm_tcplistener_errors_total",
               "Failures to accept a connection; accepting is retried", "name,addr,type=accept");
    m->listener_conns =
        family(v, METRIC_GAUGE, "vm_tcplistener_conns", "Open connections", "name,addr");
    m->requests = metrics_counter(v->metrics, "vm_http_requests_all_total", "Requests");
    m->old_connections = metrics_counter(v->metrics, "vm_http_conn_timeout_closed_conns_total",
                                         "Connections that were closed because they were old");
    m->path_metrics = metric_get(paths, &S("/metrics"));
    m->path_favicon = metric_get(paths, &S("*/favicon.ico"));
    m->path_pprof = metric_get(paths, &S("/debug/pprof/"));
    m->wrong_basic_auth = metric_get(errors, (str[]){S("*"), S("wrong_basic_auth")});
    m->wrong_auth_key = metric_get(errors, (str[]){S("*"), S("wrong_auth_key")});
    m->unsupported = metric_get(errors, (str[]){S("*"), S("unsupported")});
    m->metrics_duration = vmrange_get(durations, &S("/metrics"));
}

static void collect_web(struct vmalert *v)
{
    struct vmalert_metrics *m = v->families;
    for (size_t i = 0; i < v->listener_count; i++) {
        const struct vmalert_listener *l = &v->listeners[i];
        const str values[] = {l->has_tls ? S("https") : S("http"), l->address};
        metric_get(m->listener_accepts, values)->value = (double)l->counts.accepted;
        metric_get(m->listener_errors, values)->value = (double)l->counts.accept_errors;
        metric_get(m->listener_conns, values)->value = (double)l->counts.open;
    }
    m->requests->value = (double)v->web.requests;
    m->old_connections->value = (double)v->web.old_connections;
    m->path_metrics->value = (double)v->web.metrics;
    m->path_favicon->value = (double)v->web.favicon;
    m->path_pprof->value = (double)v->web.pprof;
    m->wrong_basic_auth->value = (double)v->web.wrong_basic_auth;
    m->wrong_auth_key->value = (double)v->web.wrong_auth_key;
    m->unsupported->value = (double)v->web.unsupported;
}

void vmalert_metrics_served(struct vmalert *v, dur_ns duration)
{
    vmrange_observe(v->families->metrics_duration, dur_to_seconds(duration));
}

void vmalert_metrics_init(struct vmalert *v)
{
    struct vmalert_metrics *m = v->families = mem_new(struct vmalert_metrics);
    v->metrics = metrics_new();
    m->iteration_duration = family(v, METRIC_QUANTILES, "vmalert_iteration_duration_seconds",
                                   "Time an evaluation of the group took", "group,file");
    m->alerts_sent = family(v, METRIC_COUNTER, "vmalert_alerts_sent_total",
                            "Alerts sent to the notifier", "addr");
    m->alerts_send_errors = family(v, METRIC_COUNTER, "vmalert_alerts_send_errors_total",
                                   "Alerts that could not be sent to the notifier", "addr");
    m->alerts_send_duration = family(v, METRIC_VMRANGE, "vmalert_alerts_send_duration_seconds",
                                     "Time a request to the notifier took", "addr");
    m->alerts_waiting =
        family(v, METRIC_GAUGE, "tocsin_notifier_alerts_waiting",
               "Alerts that wait for the notifier's response to an earlier request", "addr");
    m->alerts_put_off = family(v, METRIC_COUNTER, "tocsin_notifier_alerts_put_off_total",
                               "Alerts deferred because the notifier queue was full", "addr");
    m->alerts_rejected = family(v, METRIC_COUNTER, "tocsin_notifier_alerts_rejected_total",
                                "New alerts that the notifier rejected for lack of memory", "addr");
    m->alerts_held = family(
        v, METRIC_GAUGE, "tocsin_notifier_alerts_held",
        "Remembered alerts that are resent only if the notifier lists them as active", "addr");
    m->reads = family(v, METRIC_COUNTER, "tocsin_notifier_reads_total",
                      "Requests for the notifier's active alerts", "addr");
    m->read_errors = family(v, METRIC_COUNTER, "tocsin_notifier_read_errors_total",
                            "Failed requests for the notifier's active alerts", "addr");
    m->executions = metrics_counter(v->metrics, "vmalert_execution_total", "Evaluations of rules");
    m->execution_errors = metrics_counter(v->metrics, "vmalert_execution_errors_total",
                                          "Failed evaluations of rules");
    m->memory_errors = metrics_counter(v->metrics, "tocsin_rule_memory_errors_total",
                                       "Evaluations of rules that failed for lack of memory");
    m->alerts_fired =
        metrics_counter(v->metrics, "vmalert_alerts_fired_total", "Alerts that became firing");
    m->alerts_orphaned = metrics_gauge(v->metrics, "tocsin_alerts_orphaned",
                                       "Pending and firing alerts that match no loaded rule");
    skipped_files_expose(&v->skipped_files, v->metrics);
    m->reload_ok = metrics_gauge(v->metrics, "vmalert_config_last_reload_successful",
                                 "Whether the last reload was successful");
    m->reload_time =
        metrics_gauge(v->metrics, "vmalert_config_last_reload_success_timestamp_seconds",
                      "When rules were last loaded");
    m->reloads =
        metrics_counter(v->metrics, "vmalert_config_last_reload_total", "Requested reloads");
    m->reload_errors = metrics_counter(v->metrics, "vmalert_config_last_reload_errors_total",
                                       "Reloads that failed");
    if (v->opt->notifier_config.n)
        init_discovery(v);
    init_web(v);
    vmalert_metrics_init_rules(v);
    vmalert_metrics_init_process(v);
    metrics_on_collect(v->metrics, collect, v);
    timer_init(&m->rotate_timer, on_rotate, v);
    env_timer_after(v->env, &m->rotate_timer, QUANTILE_WINDOW / 2);
}

void vmalert_metrics_free(struct vmalert *v)
{
    if (!v->families)
        return;
    env_timer_cancel(v->env, &v->families->rotate_timer);
    metrics_free(v->metrics);
    mem_free(v->families);
}

void vmalert_metrics_iteration(void *owner, const struct group *g, dur_ns duration)
{
    struct vmalert *v = owner;
    const str values[] = {g->conf->name, g->file};
    quantile_summary_observe(quantile_summary_get(v->families->iteration_duration, values),
                             dur_to_seconds(duration));
}

void vmalert_metrics_group_gone(void *owner, const struct group *g)
{
    struct vmalert *v = owner;
    metric_remove(v->families->iteration_duration, (const str[]){g->conf->name, g->file});
}

void vmalert_metrics_notifier(struct vmalert *v, struct notifier *n)
{
    n->stats.duration = vmrange_get(v->families->alerts_send_duration, &n->shown);
}

void vmalert_metrics_notifier_gone(struct vmalert *v, struct notifier *n)
{
    n->stats.duration = NULL;
    for (size_t i = 0; i < notifiers_count(v->notifiers); i++) {
        if (str_eq(notifiers_at(v->notifiers, i)->shown, n->shown))
            return; // another kind of discovery found it as well
    }
    metric_remove(v->families->alerts_send_duration, &n->shown);
}

// ---- computed at each exposition ---------------------------------------------------------------

// Notifiers come and go: their families are made anew from what is there.
static void collect(void *owner)
{
    struct vmalert *v = owner;
    struct vmalert_metrics *m = v->families;
    struct metric_family *const families[] = {
        m->alerts_sent, m->alerts_send_errors, m->alerts_waiting, m->alerts_put_off,
        m->alerts_held, m->alerts_rejected,    m->reads,          m->read_errors};
    for (size_t i = 0; i < ARRAY_LEN(families); i++)
        metric_remove_all(families[i]);
    for (size_t i = 0; v->notifiers && i < notifiers_count(v->notifiers); i++) {
        const struct notifier *n = notifiers_at(v->notifiers, i);
        struct notifier_queue_stats queue = notifier_queue_stats(n->queue);
        metric_add(metric_get(m->alerts_sent, &n->shown), (double)n->stats.sent);
        metric_add(metric_get(m->alerts_send_errors, &n->shown), (double)n->stats.errors);
        metric_add(metric_get(m->alerts_waiting, &n->shown), (double)queue.waiting);
        metric_add(metric_get(m->alerts_put_off, &n->shown), (double)n->stats.put_off);
        metric_add(metric_get(m->alerts_rejected, &n->shown), (double)n->stats.rejected);
        metric_add(metric_get(m->alerts_held, &n->shown), (double)queue.held);
        metric_add(metric_get(m->reads, &n->shown), (double)n->stats.reads);
        metric_add(metric_get(m->read_errors, &n->shown), (double)n->stats.read_errors);
    }
    if (v->watch)
        collect_discovery(v);
    collect_web(v);
    m->executions->value = (double)v->counters.executions;
    m->execution_errors->value = (double)v->counters.execution_errors;
    m->memory_errors->value = (double)v->counters.memory_errors;
    m->alerts_fired->value = (double)v->counters.alerts_fired;
    m->reload_ok->value = !v->reload_error && v->skipped_files.count == 0;
    m->alerts_orphaned->value = v->hooks.orphans ? (double)orphans_count(v->hooks.orphans) : 0;
    time_ns reloaded_s = v->reloaded_at / DUR_SECONDS(1);
    m->reload_time->value = (double)reloaded_s;
    m->reloads->value = (double)v->reloads;
    m->reload_errors->value = (double)v->reload_errors;
}

void vmalert_metrics_put(struct vmalert *v, struct buf *out)
{
    metrics_expose_vm(v->metrics, v->opt->metrics_expose_metadata, out);
}
