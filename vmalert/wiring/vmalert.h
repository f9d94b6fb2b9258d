// SPDX-License-Identifier: Apache-2.0
// vmalert.h: the parts of a running vmalert, for those that connect them (vmalert_*.c), measure
// them (metrics*.c) and show them (web/). app.h starts and ends the whole.
#pragma once
#include "base/env/http_server.h"
#include "base/metrics/metrics.h"
#include "vmalert/datasource/datasource_http.h"
#include "vmalert/flags/options.h"
#include "vmalert/flags/password.h"
#include "vmalert/flags/push_metrics.h"
#include "vmalert/load/findings.h"
#include "vmalert/load/reread.h"
#include "vmalert/load/rule_urls.h"
#include "vmalert/load/skipped_files.h"
#include "vmalert/notifiers/notifier.h"
#include "vmalert/notifiers/notifier_names.h"
#include "vmalert/notifiers/notifier_watch.h"
#include "vmalert/write/remote_write.h"

// What a page of the web server asks of its reader: nothing; the name and password of -httpAuth.*;
// the key of a flag, or else these.
enum web_access { WEB_FREE, WEB_BASIC, WEB_FLAGS, WEB_METRICS, WEB_PPROF, WEB_RELOAD };
#define WEB_ACCESS_COUNT 6

struct web_stats {
    uint64_t requests, old_connections; // the second: closed since they were
    uint64_t wrong_basic_auth, wrong_auth_key, unsupported;
    uint64_t metrics, favicon, pprof; // requests for them
};

struct vmalert_listener {
    struct http_server_counts counts;
    str address; // as the flag has it
    bool has_tls;
};

// One -remoteWrite.url.
struct write_target {
    str name;           // in metrics and logs: "1:secret-url"
    uint64_t id;        // of the URL without its secrets
    size_t backlog_max; // series; a replay waits while more are queued
    struct remote_write_options opt;
    struct remote_write *writer;
};

struct vmalert {
    struct env *env;
    const struct vmalert_options *opt;
    struct arena mem; // lives as long as the process
    struct label_store labels;
    struct rules_counters counters;
    struct rules_shared shared;
    struct group_hooks hooks;
    struct tpl_set *templates; // shared.templates.base
    struct reread_sums sums;   // of the texts in force
    struct rule_texts link;    // -external.alert.source; none: the built-in link

    struct http_datasource *datasource, *remote_read; // the second may be NULL
    struct datasource remote_read_interface;
    struct notifiers *notifiers;  // NULL: none configured
    struct notifier_watch *watch; // of -notifier.config; NULL: not given
    struct notifier_names notifier_names;
    struct write_target *targets; // of remote write
    size_t target_count;

    struct sd_hub discovery;
    struct notifier_search **searches; // of -notifier.selector, and of URLs with srv+
    size_t search_count;
    size_t unanswered_count; // of these and the watch: groups start when it is known whom to tell
    bool has_discovered_notifier; // ever

    struct group **groups; // sorted by file, then in the order of the file
    size_t group_count;
    struct skipped_files skipped_files;
    struct findings findings;
    struct state_file *state;       // NULL: no -storageDataPath
    struct rule_files *files;       // of a replay; running groups have copies of their own
    struct rule_files *first_files; // their groups start when notifiers are known; NULL: they have

    struct shares *shares;                 // which of the groups are ours; NULL: all
    struct notifier_probe *notifier_probe; // for the shares; NULL: none
    struct list gatherings; // requests that wait for other members (web/web_cluster.h)

    struct list graphs;      // requests that wait for the datasource (web/web_graph.h)
    struct list live_checks; // requests that run them (web/web_lint.h)
    struct http_server **servers;
    struct addr *addrs;                 // bound addresses of the servers
    struct vmalert_listener *listeners; // beside the servers
    size_t listener_count;
    size_t server_count, stop_steps_open;
    struct password passwords[WEB_ACCESS_COUNT]; // WEB_FREE: none
    struct web_stats web;
    mono_ns started_at; // ours, not a request's

    struct metrics *metrics;
    struct vmalert_metrics *families;
    struct replay_job *replay;     // NULL: not in that mode
    struct push_metrics *push;     // NULL: nobody wants them pushed
    struct rule_urls *reload_urls; // being asked for a reload, or read by it; NULL: none are
    struct reread *reread;         // the reload under way; NULL: none is, or it asks URLs
    bool reload_is_asked, reload_again;
    char *reload_error;             // heap; NULL: the last reload was fine
    void (*on_reloaded)(str error); // when no reload is left to do; empty: all was loaded
    uint64_t reloads, reload_errors;
    time_ns reloaded_at;
    struct timer check_timer;
    struct rule_files *new_files; // being put in force, a few groups a turn; NULL: none are
    size_t new_at;                // the next of their groups
    struct map known;             // groups by ID, meanwhile
    struct timer new_timer;
    struct timer folder_timer;    // looks again at a folder that has lost all its rules
    mono_ns folder_missing_since; // 0: none has
    bool is_stopping;
    size_t drains_open; // what must end before on_stopped
    void (*on_stopped)(void *owner);
    void *stop_owner;
    void (*on_servers_stopped)(void *owner);
    struct timer stop_timer;
    mono_ns stop_at; // when the delay of the shutdown is over
};

// ---- vmalert_reload.c: the groups in force -----------------------------------------------------

// Reads the rules for a start, into first_files.
bool vmalert_load_groups(struct vmalert *v, struct err *err);
// The groups of the first files, once it is known whom to tell; later: nothing.
void vmalert_start_groups(void *owner);
void vmalert_free_groups(struct vmalert *v);
struct group *vmalert_find_group(const struct vmalert *v, uint64_t id); // or NULL

// Rereads rules and templates, at once or when the URLs among -rule have answered. Errors are
// logged, counted and shown; the old rules stay then.
// is_asked: SIGHUP or /-/reload, not the periodic check.
void vmalert_reload(struct vmalert *v, bool is_asked);
void vmalert_check_regularly(struct vmalert *v); // every -configCheckInterval

// ---- vmalert_cluster.c -------------------------------------------------------------------------

bool vmalert_cluster_init(struct vmalert *v, struct err *err); // after the servers, before groups
void vmalert_cluster_free(struct vmalert *v);                  // before the groups

// ---- vmalert_link.c ----------------------------------------------------------------------------

bool vmalert_link_init(struct vmalert *v, struct err *err); // again after templates have changed
// The page of an alert: what a notification's generatorURL points to. An alert_link_fn.
void vmalert_alert_link(void *owner, const struct group *g, const struct alerting_rule *rule,
                        const struct rule_alert *a, struct buf *out);

// ---- vmalert_clients.c, vmalert_notifiers.c: whom it asks, and whom it tells -------------------

bool vmalert_datasource_init(struct vmalert *v, struct err *err);
bool vmalert_notifiers_init(struct vmalert *v, struct err *err);
// Whether alerts would go nowhere because discovery has yet to find its first notifier.
bool vmalert_awaits_notifiers(const struct vmalert *v);
void vmalert_notifiers_free(struct vmalert *v);
// The headers and the credentials of one client's flags. The scheme wins over an Authorization
// among the headers.
bool vmalert_read_client(struct vmalert *v, str headers_text, const struct client_flags *flags,
                         const char *prefix, const struct http_header **ret_headers,
                         size_t *ret_count, const struct httpconf **ret_conf, struct err *err);

// ---- vmalert_state.c ---------------------------------------------------------------------------

void vmalert_state_init(struct vmalert *v); // before the groups start; without its flag: nothing
void vmalert_state_free(struct vmalert *v);

// ---- vmalert_tracing.c -------------------------------------------------------------------------

bool vmalert_tracing_init(struct vmalert *v, struct err *err); // without its flag: nothing

// ---- vmalert_write.c: remote write to all targets ----------------------------------------------

bool vmalert_write_init(struct vmalert *v, struct err *err); // without its flag: nothing
void vmalert_write_free(struct vmalert *v);
// Returns how often on_drained will come.
size_t vmalert_write_drain(struct vmalert *v, void (*on_drained)(void *owner), void *owner);
struct remote_write_stats vmalert_write_stats(const struct vmalert *v); // the sums

// ---- vmalert_replay.c --------------------------------------------------------------------------

// Replays all rules, sends what they give and calls back once. err: ERR_NONE, or "replay failed:
// …". print: for standard output. False: it was not started.
bool vmalert_replay(struct vmalert *v, void (*print)(void *owner, str text),
                    void (*on_done)(void *owner, const struct err *err), void *owner,
                    struct err *err);
double vmalert_replay_progress(const struct vmalert *v); // of one that was started: 0 to 1
void vmalert_replay_free(struct vmalert *v);

// ---- metrics*.c --------------------------------------------------------------------------------

void vmalert_metrics_init(struct vmalert *v);
void vmalert_metrics_init_process(struct vmalert *v); // metrics_process.c
void vmalert_metrics_free(struct vmalert *v);
void vmalert_metrics_init_rules(struct vmalert *v);
void vmalert_metrics_put(struct vmalert *v, struct buf *out);
// group_hooks.on_iteration
void vmalert_metrics_iteration(void *owner, const struct group *g, dur_ns duration);
void vmalert_metrics_group_gone(void *owner, const struct group *g);
void vmalert_metrics_notifier(struct vmalert *v, struct notifier *n);
void vmalert_metrics_notifier_gone(struct vmalert *v, struct notifier *n);
void vmalert_metrics_write(void *owner); // metrics_write.c: collects
void vmalert_metrics_write_histograms(struct vmalert *v, struct remote_write_options *to);
void vmalert_metrics_served(struct vmalert *v, dur_ns duration); // one answer of /metrics

extern const char VMALERT_VERSION[]; // "vmalert-…-v1.150.0-tocsin"
