// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/app.h"

#include "alertmanager/api/api.h"
#include "alertmanager/dispatch/dispatch_memory.h"
#include "alertmanager/wiring/am_events.h"
#include "alertmanager/wiring/am_history.h"
#include "alertmanager/wiring/am_traces.h"
#include "alertmanager/wiring/troubles.h"
#include "alertmanager/wiring/version.h"
#include "base/core/alloc.h"
#include "base/env/files.h"
#include "base/model/webconf.h"
#include "base/text/web/url.h"

#define HTTP_BODY_BYTES_MAX ((size_t)64 << 20) // of one request

// ---- addresses ---------------------------------------------------------------------------------

bool am_external_url(str given, str hostname, uint16_t port, struct arena *mem, str *ret,
                     str *ret_path, struct err *err)
{
    str text = given.n ? given : arena_printf(mem, "http://%.*s:%u/", STR(hostname), port);
    struct url url;
    if (!url_parse(text, mem, &url, err))
        return err_wrap(err, "failed to determine external URL");
    if (!str_eq(url.scheme, S("http")) && !str_eq(url.scheme, S("https")))
        return err_set(err, ERR_INVALID,
                       "failed to determine external URL: \"%.*s\": invalid \"%.*s\" scheme, only "
                       "'http' and 'https' are supported",
                       STR(text), STR(url.scheme));
    str path = str_trim_right(url.path, '/');
    if (path.n && path.p[0] != '/')
        path = arena_printf(mem, "/%.*s", STR(path));
    url.path = path;
    url.raw_path = (str){0};
    defer(buf_done) struct buf out = {0};
    buf_put_url(&out, &url);
    *ret = arena_str(mem, buf_str(&out));
    *ret_path = path;
    return true;
}

static bool init_external_url(struct am *am, struct err *err)
{
    str path = {0};
    if (!am_external_url(am->opt.web_external_url, am->opt.hostname, am->addrs[0].port, &am->mem,
                         &am->external_url, &path, err))
        return false;
    str prefix = am->opt.web_route_prefix.n ? am->opt.web_route_prefix : path;
    while (prefix.n && prefix.p[0] == '/')
        prefix = str_skip(prefix, 1);
    prefix = str_trim_right(prefix, '/');
    am->route_prefix = prefix.n ? arena_printf(&am->mem, "/%.*s", STR(prefix)) : (str){0};
    return true;
}

// The server reads the file by itself; here a bad one ends the start, and the log hears of TLS.
static bool read_web_config(struct am *am, struct webconf *ret, struct err *err)
{
    defer(buf_done) struct buf text = {0};
    *ret = (struct webconf){0};
    return am->opt.web_config_file.n == 0 ||
           (env_file_read(am->env, am->opt.web_config_file, WEBCONF_BYTES_MAX, &text, err) &&
            webconf_parse(arena_str(&am->mem, buf_str(&text)), S(""), &am->mem, ret, err));
}

static void warn_of_empty_headers(const struct am *am, const struct webconf *web)
{
    for (size_t i = 0; i < web->headers.count; i++) {
        if (web->headers.items[i].value.n == 0)
            log_warn(&am->log, "A header of the web configuration is empty and has no effect",
                     LOG_STR("header", web->headers.items[i].key));
    }
}

static void log_listening(const struct am *am, const struct addr *addr, bool has_tls)
{
    defer(buf_done) struct buf text = {0};
    if (addr->ip_bytes)
        buf_put_addr(&text, addr);
    else
        buf_put(&text, S("unix"));
    log_info(&am->log, "Listening on", LOG_STR("address", buf_str(&text)));
    log_write(&am->log, LOG_INFO, LOG_WHERE, has_tls ? S("TLS is enabled.") : S("TLS is disabled."),
              LOG_ATTRS(LOG_BOOL("http2", false), LOG_STR("address", buf_str(&text))));
}

// On the sockets that systemd holds for us, or on those that the flags name.
static bool start_servers(struct am *am, struct err *err)
{
    struct webconf web;
    struct web_config *config = arena_new(&am->mem, struct web_config);
    if (!read_web_config(am, &web, err))
        return err_wrap(err, "alertmanager: HTTP listener failed");
    warn_of_empty_headers(am, &web);
    config->path = am->opt.web_config_file;
    am->is_web_protected = web.has_tls || web.users.count > 0;
    bool is_activated = am->opt.web_systemd_socket;
    size_t count = is_activated ? am->opt.socket_count : am->opt.web_listen.count;
    if (count == 0)
        return err_set(err, ERR_NOT_FOUND,
                       "alertmanager/app: no socket activation file descriptors found");
    am->servers = mem_array(struct http_server *, count);
    am->addrs = mem_array(struct addr, count);
    for (size_t i = 0; i < count; i++) {
        str listen = is_activated ? S("") : am->opt.web_listen.items[i];
        struct http_server_options options = {
            .listen = listen,
            .socket = is_activated ? AM_SOCKETS_FIRST + (int)i : 0,
            .body_bytes_max = HTTP_BODY_BYTES_MAX,
            .prepare = am_prepare,
            .handle = am_serve,
            .owner = am,
            .web_config = config->path.n ? config : NULL,
            .counts = &am->http,
        };
        struct addr *addr = &am->addrs[am->server_count];
        struct http_server *server = env_http_listen(am->env, &options, addr, err);
        if (!server && is_activated)
            return err_wrap(err, "alertmanager/app: systemd socket activation");
        if (!server)
            return err_wrap(err, "alertmanager/app: listen \"%.*s\"", STR(listen));
        am->servers[am->server_count++] = server;
        log_listening(am, addr, web.has_tls);
    }
    return true;
}

// ---- states ------------------------------------------------------------------------------------

static void report_load(struct am *am, const char *component, const struct journal_report *r)
{
    struct log log = log_with(&am->log, LOG_C("component", component));
    if (r->damage.code != ERR_NONE)
        log_error(&log, "Damaged state files: what could be read is used, a copy was set aside",
                  LOG_INT("records", r->snapshot_records + r->journal_records),
                  LOG_INT("bad_records", r->bad_records),
                  LOG_INT("skipped_bytes", r->skipped_bytes), LOG_ERR(&r->damage));
    if (r->torn_bytes)
        log_warn(&log, "The last write before a crash was incomplete and is ignored",
                 LOG_INT("bytes", r->torn_bytes));
}

static void report_set_aside(struct am *am, const char *component, const char *file,
                             const struct journal_stats *stats)
{
    struct log log = log_with(&am->log, LOG_C("component", component));
    str files = arena_printf(&am->mem, "%.*s/%s.set-aside.*",
                             STR(str_trim_right(am->opt.storage_path, '/')), file);
    if (stats->left_out > 0)
        log_error(&log, "Stored state exceeds the memory budget; what is not loaded is set aside",
                  LOG_INT("records", stats->left_out), LOG_STR("files", files));
    else if (stats->set_aside > 0)
        log_warn(&log, "State that was set aside is not loaded", LOG_STR("files", files));
}

static void on_maintenance(void *owner)
{
    struct am *am = owner;
    nflog_maintain(am->nflog, NULL, NULL);
    silences_maintain(am->silences, NULL, NULL);
    if (am->alert_log)
        alert_log_fold(am->alert_log);
    if (am->acks)
        acks_maintain(am->acks);
    ledger_gc(&am->ledger);
    if (am->ledger_file)
        ledger_file_compact(am->ledger_file);
    egress_gc(&am->egress, env_mono(am->env));
    env_timer_after(am->env, &am->maintenance_timer, am->opt.data_maintenance_interval);
}

// What loads first has the first claim on memory.
static bool start_states(struct am *am, struct err *err)
{
    str folder = str_trim_right(am->opt.storage_path, '/');
    struct journal_report report = {0};
    if (!env_dir_make(am->env, am->opt.storage_path, err))
        return err_wrap(err, "unable to create data directory");
    enum matcher_mode mode = am_matcher_mode(&am->opt);
    am->silences = silences_new(am->env,
                                &(struct silences_options){
                                    .path = arena_printf(&am->mem, "%.*s/silences", STR(folder)),
                                    .retention = am->opt.data_retention,
                                    .count_max = (size_t)MAX(am->opt.silences_max, 0),
                                    .silence_bytes_max = (size_t)MAX(am->opt.silence_bytes_max, 0),
                                    .names = config_name_mode(mode),
                                },
                                &report, err);
    if (!am->silences)
        return err_wrap(err, "error creating silence");
    report_load(am, "silences", &report);
    report_set_aside(am, "silences", "silences", silences_journal_stats(am->silences));
    am->nflog = nflog_new(am->env,
                          &(struct nflog_options){
                              .path = arena_printf(&am->mem, "%.*s/nflog", STR(folder)),
                              .finished_at = nflog_adapter_finished_at,
                              .retention = am->opt.data_retention,
                          },
                          &report, err);
    if (!am->nflog)
        return err_wrap(err, "error creating notification log");
    report_load(am, "nflog", &report);
    report_set_aside(am, "nflog", "nflog", nflog_journal_stats(am->nflog));
    ledger_init(&am->ledger, &(struct ledger_options){
                                 .env = am->env,
                                 .log = nflog_adapter_init(&am->nflog_adapter, am->env, am->nflog),
                                 .firing_owed_max = am->opt.dispatch_give_up_after,
                                 .retention = am->opt.data_retention,
                             });
    timer_init(&am->maintenance_timer, on_maintenance, am);
    env_timer_after(am->env, &am->maintenance_timer, am->opt.data_maintenance_interval);
    return true;
}

// What upstream forgets at its end never stops a start.
static void open_alert_log(struct am *am, const struct config *config)
{
    struct journal_report report = {0};
    struct err err = ERR_INIT;
    str folder = str_trim_right(am->opt.storage_path, '/');
    struct alert_log_options options = {
        .env = am->env,
        .labels = &am->labels,
        .path = arena_printf(&am->mem, "%.*s/alerts.state", STR(folder)),
        .retention = am->opt.data_retention,
        .safe_mode = am->opt.safe_mode,
        .resolve_timeout = config->global->resolve_timeout,
    };
    am->alert_log = alert_log_open(&options, &report, &err);
    if (!am->alert_log)
        log_error(&am->log, "Alerts from before the restart cannot be read, and none will be kept",
                  LOG_ERR(&err));
    else
        report_load(am, "alerts", &report);
}

static void open_ledger_file(struct am *am, struct task beside)
{
    struct journal_report report = {0};
    struct err err = ERR_INIT;
    str folder = str_trim_right(am->opt.storage_path, '/');
    str path = arena_printf(&am->mem, "%.*s/ledger.state", STR(folder));
    enum journal_start start = am->opt.safe_mode ? JOURNAL_SET_ASIDE : JOURNAL_LOAD;
    am->ledger_file = ledger_file_open(&am->ledger, path, start, beside, &report, &err);
    if (!am->ledger_file) {
        log_error(&am->log, "The ledger cannot be read; a restart will forget owed notifications",
                  LOG_ERR(&err));
        return;
    }
    ledger_gc(&am->ledger); // of groups that resolved before a long downtime
    report_load(am, "ledger", &report);
    report_set_aside(am, "ledger", "ledger.state", ledger_file_stats(am->ledger_file));
}

static void open_acks(struct am *am)
{
    struct journal_report report = {0};
    struct err err = ERR_INIT;
    str folder = str_trim_right(am->opt.storage_path, '/');
    const struct acks_options options = {
        .env = am->env,
        .labels = &am->labels,
        .path = arena_printf(&am->mem, "%.*s/acks.state", STR(folder)),
        .out = am_acks_out(am),
    };
    am->acks = acks_new(&options, &report, &err);
    if (!am->acks) {
        log_error(&am->log, "Acknowledgements cannot be read; this peer will not honour any",
                  LOG_ERR(&err));
        return;
    }
    report_load(am, "acks", &report);
    report_set_aside(am, "acks", "acks.state", acks_journal_stats(am->acks));
}

static void on_episode(void *owner, struct alert *a, struct alert_episode episode)
{
    struct am *am = owner;
    if (am->are_states_closed)
        return;
    if (am->acks && episode.outcome != OUTCOME_FIRING)
        acks_resolve(am->acks, a);
    am_history_episode(am, a, episode);
}

struct alerts_start {
    struct am *am;
    const struct config *config;
};

static void start_alerts(void *job)
{
    const struct alerts_start *start = job;
    struct am *am = start->am;
    open_alert_log(am, start->config);
    am->alerts = alerts_new(&(struct alerts_options){
        .env = am->env,
        .labels = &am->labels,
        .per_alertname_limit = (size_t)MAX(am->opt.alerts_per_name_limit, 0),
        .gc_interval = am->opt.alerts_gc_interval,
        .log = am->alert_log,
    });
    alerts_on_episode(am->alerts, on_episode, am);
    struct dispatch_restore restore = {
        .budget = am->env->budget,
        .alerts = am->alerts,
        .log_entry_count = nflog_stats(am->nflog)->store.count,
        .forecast = {.labels = &am->labels, .root = start->config->route},
    };
    dispatch_restore_begin(&restore);
    alerts_read_log(am->alerts);
    dispatch_restore_end(&restore);
    if (am->alert_log)
        report_set_aside(am, "alerts", "alerts.state", alert_log_journal_stats(am->alert_log));
}

static void start_replication(struct am *am)
{
    if (!am->cluster || !am->opt.cluster_replicate_alerts || am->opt.safe_mode)
        return;
    if (!am_may_gossip_alerts(am)) {
        log_warn(&am->log, "Alerts are not replicated, because the API is protected and gossip is "
                           "in clear text; encrypt gossip, or pass --cluster.replicate-alerts");
        return;
    }
    am->replication = alert_replication_new(
        &(struct alert_replication_options){am->env, &am->labels, am->alerts, am->cluster});
}

// ---- start -------------------------------------------------------------------------------------

static void log_start(struct am *am)
{
    const struct am_features *f = &am->opt.features;
    const struct {
        bool is_on;
        const char *warning;
    } features[] = {
        {f->alert_names_in_metrics, "Alert names in metrics enabled"},
        {f->receiver_name_in_metrics, "Experimental receiver name in metrics enabled"},
        {f->group_key_in_metrics, "Experimental group key in metrics enabled"},
        {f->classic_mode, "Classic mode enabled"},
        {f->utf8_strict_mode, "UTF-8 strict mode enabled"},
        {f->auto_gomemlimit,
         "--enable-feature=auto-gomemlimit is deprecated: use --auto-gomemlimit"},
        {f->event_recorder, "Experimental event recorder enabled"},
        {f->muted_alerts_in_nflog,
         "muted-alerts-in-nflog has no effect: the ledger keeps muted alerts"},
    };
    for (size_t i = 0; i < ARRAY_LEN(features); i++) {
        if (features[i].is_on)
            log_write(&am->log, LOG_WARN, LOG_WHERE, str_c(features[i].warning), LOG_ATTRS());
    }
    log_info(&am->log, "Starting Alertmanager",
             LOG_STR("version",
                     arena_printf(&am->mem,
                                  "(version=" AM_VERSION ", branch=" AM_BRANCH ", revision=%s)",
                                  TOCSIN_COMMIT)));
    log_info(&am->log, "Build context", LOG_C("build_context", AM_BUILD_CONTEXT));
}

// All that needs neither states nor the API: the configuration with its templates, and listeners.
// What can fail comes before anything is written.
static struct am_runtime *prepare(struct am *am, struct err *err)
{
    if (!am_cluster_start(am, err))
        return NULL;
    struct config *config = am_config_load(am, err);
    if (!config) {
        am_log_load_failed(am, err);
        err_wrap(err, "error loading configuration file");
        return NULL;
    }
    if (start_servers(am, err) && init_external_url(am, err))
        return am_runtime_new(am, config, err);
    config_unref(config);
    return NULL;
}

static bool start(struct am *am, struct err *err)
{
    log_start(am);
    struct am_runtime *first = prepare(am, err);
    if (!first)
        return false;
    if (!start_states(am, err)) {
        am_runtime_free(first);
        return false;
    }
    if (am->opt.safe_mode) {
        log_write(&am->log, LOG_ERROR, LOG_WHERE, safe_mode_meaning(am->opt.safe_mode),
                  LOG_ATTRS());
    } else {
        open_acks(am);
        am_history_start(am);
    }
    open_ledger_file(am, (struct task){start_alerts, &(struct alerts_start){am, first->config}});
    start_replication(am);
    am_cluster_join(am);
    am_metrics_watch_alerts(am);
    am->api = api_new(am);
    am_runtime_apply(am, first);
    return true;
}

// The parts that hold nothing of the world yet.
static struct am *am_new_empty(struct env *env, const struct am_options *opt, struct err *err)
{
    struct am *am = mem_new(struct am);
    am->env = env;
    am->opt = *opt;
    am->log = env->log;
    am->started_at = env_now(env);
    am->started_mono = env_mono(env);
    list_init(&am->settle_waiters);
    label_store_init(&am->labels, env_random(env));
    if (!am_options_check(&am->opt, err)) {
        label_store_done(&am->labels);
        mem_free(am);
        return NULL;
    }
    am_metrics_init(am);
    list_init(&am->retired);
    claims_init(&am->claims, env);
    outages_init(&am->outages, env);
    decisions_init(&am->decisions, env, am->outages.seed);
    templates_init_builtin(&am->builtin_templates);
    return am;
}

struct am *am_new(struct env *env, const struct am_options *opt, struct err *err)
{
    struct am *am = am_new_empty(env, opt, err);
    if (am && start(am, err))
        return am;
    am_free(am);
    return NULL;
}

// ---- stop --------------------------------------------------------------------------------------

static void on_left(void *owner, const struct err *err)
{
    struct am *am = owner;
    if (err->code != ERR_NONE)
        log_warn(&am->log, "teardown step failed", LOG_STR("step", S("cluster peer leave")),
                 LOG_ERR(err));
    am->on_stopped(am->stop_owner);
}

static void leave(struct am *am)
{
    env_timer_cancel(am->env, &am->stop_timer);
    if (am->cluster)
        cluster_leave(am->cluster, AM_LEAVE_MAX, on_left, am);
    else
        am->on_stopped(am->stop_owner);
}

static void on_state_closed(void *owner, const struct err *err)
{
    struct am *am = owner;
    if (err && err->code != ERR_NONE) {
        am->is_snapshot_missing = true;
        log_error(&am->log, "teardown step failed", LOG_STR("step", S("maintenance")),
                  LOG_ERR(err));
    }
    if (--am->stop_steps_open == 0 && !am->is_disk_lost)
        leave(am);
}

// A large snapshot may take its time, but a disk that says nothing is not waited for.
static void on_stop_timer(void *owner)
{
    struct am *am = owner;
    am->is_disk_lost = nflog_journal_stats(am->nflog)->is_silent ||
                       silences_journal_stats(am->silences)->is_silent ||
                       (am->acks && acks_journal_stats(am->acks)->is_silent) ||
                       (am->alert_log && alert_log_journal_stats(am->alert_log)->is_silent) ||
                       (am->ledger_file && ledger_file_stats(am->ledger_file)->is_silent);
    if (!am->is_disk_lost) {
        env_timer_after(am->env, &am->stop_timer, DUR_SECONDS(1));
        return;
    }
    log_error(&am->log, "The disk does not respond; state that was not written is lost");
    leave(am);
}

static void on_drained(void *owner)
{
    on_state_closed(owner, NULL);
}

static void on_history_closed(void *owner, const struct err *err)
{
    struct am *am = owner;
    am->is_history_stuck = err->code != ERR_NONE;
    if (am->is_history_stuck)
        log_warn(&am->log, "The last history events are lost", LOG_ERR(err));
    on_drained(am);
}

// The last events and spans leave while the states are written.
static void drain(struct am *am)
{
    if (am->history) {
        am->stop_steps_open++;
        history_close(am->history->store, on_history_closed, am);
    }
    if (am->events) {
        am->stop_steps_open++;
        am_events_put(am, &(struct event){.kind = EVENT_SHUTDOWN});
        recorder_drain(am->events->recorder, on_drained, am);
    }
    if (am->traces) {
        am->stop_steps_open++;
        am_traces_end_waits(am);
        tracer_drain(am->traces->tracer, on_drained, am);
    }
}

static void close_states(struct am *am)
{
    api_abandon_all(am->api); // those that the servers have given up on
    am_runtime_free(am->runtime);
    am->runtime = NULL;
    env_timer_cancel(am->env, &am->maintenance_timer);
    am->are_states_closed = true;
    am->stop_steps_open =
        2 + (am->alert_log != NULL) + (am->ledger_file != NULL) + (am->acks != NULL);
    drain(am);
    env_timer_cancel(am->env, &am->stop_timer);
    timer_init(&am->stop_timer, on_stop_timer, am);
    env_timer_after(am->env, &am->stop_timer, DUR_SECONDS(1));
    if (am->alert_log)
        alert_log_close(am->alert_log, on_state_closed, am);
    if (am->ledger_file)
        ledger_file_close(am->ledger_file, on_state_closed, am);
    if (am->acks)
        acks_close(am->acks, on_state_closed, am);
    nflog_close(am->nflog, on_state_closed, am);
    silences_close(am->silences, on_state_closed, am);
}

static void continue_stopping(struct am *am)
{
    if (am->servers_open == 0 && !am->is_answer_awaited && list_is_empty(&am->retired))
        close_states(am);
}

static void on_server_stopped(void *owner)
{
    struct am *am = owner;
    am->servers_open--;
    continue_stopping(am);
}

static void on_dispatcher_drained(void *owner)
{
    struct am *am = owner;
    am->is_answer_awaited = false;
    continue_stopping(am);
}

static void free_retired(struct am *am)
{
    list_each_safe (node, &am->retired)
        am_runtime_free(list_item(node, struct am_runtime, node));
}

static void on_answers_late(void *owner)
{
    struct am *am = owner;
    log_warn(&am->log, "Receivers did not respond before the shutdown; their notifications may be "
                       "sent again after the next start");
    free_retired(am);
    on_dispatcher_drained(am);
}

void am_stop(struct am *am, void (*on_stopped)(void *owner), void *owner)
{
    size_t count = am->server_count;
    am->is_stopping = true;
    am->on_runtime_drained = continue_stopping;
    am->on_stopped = on_stopped;
    am->stop_owner = owner;
    log_info(&am->log, "Shutting down gracefully");
    am->servers_open = count;
    am->server_count = 0;
    for (size_t i = 0; i < count; i++)
        env_http_server_stop(am->env, am->servers[i], AM_STOP_GRACE, on_server_stopped, am);
    am->is_answer_awaited = true;
    dispatcher_drain(am->runtime->dispatcher, on_dispatcher_drained, am);
    timer_init(&am->stop_timer, on_answers_late, am);
    env_timer_after(am->env, &am->stop_timer, AM_ANSWER_MAX);
}

struct am *am_fold(struct env *env, const struct am_options *opt, void (*on_stopped)(void *owner),
                   void *owner, struct err *err)
{
    struct am *am = am_new_empty(env, opt, err);
    if (!am || !start_states(am, err)) {
        am_free(am);
        return NULL;
    }
    am->on_stopped = on_stopped;
    am->stop_owner = owner;
    close_states(am);
    return am;
}

static void ignore_stopped(UNUSED void *owner)
{
}

void am_free(struct am *am)
{
    if (!am)
        return;
    for (size_t i = 0; i < am->server_count; i++)
        env_http_server_stop(am->env, am->servers[i], 0, ignore_stopped, NULL);
    env_timer_cancel(am->env, &am->maintenance_timer);
    env_timer_cancel(am->env, &am->stop_timer);
    api_free(am->api);
    free_retired(am);
    am_runtime_free(am->runtime);
    am_events_free(am);
    am_history_free(am);
    am_traces_free(am);
    egress_done(&am->egress);
    claims_done(&am->claims);
    outages_done(&am->outages);
    decisions_done(&am->decisions);
    am_metrics_unwatch_alerts(am);
    alert_replication_free(am->replication);
    alert_log_free(am->alert_log);
    alerts_free(am->alerts);
    am_cluster_free(am);
    ledger_file_free(am->ledger_file);
    if (am->nflog) {
        ledger_done(&am->ledger);
        nflog_adapter_done(&am->nflog_adapter);
    }
    nflog_free(am->nflog);
    silences_free(am->silences);
    acks_free(am->acks);
    am_metrics_free(am);
    label_store_done(&am->labels);
    mem_free(am->servers);
    mem_free(am->addrs);
    templates_done(&am->builtin_templates);
    arena_done(&am->mem);
    mem_free(am);
}
