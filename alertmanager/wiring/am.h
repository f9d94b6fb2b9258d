// SPDX-License-Identifier: Apache-2.0
// am.h: the parts of a running alertmanager, for those that connect them (am_*.c), measure them
// (metrics*.c) and show them (api/).
//
//   cluster ─ notification log, silences (each a channel of it) ─ alert store ─ ledger ─
//   one `runtime` per loaded configuration: inhibitor, pipeline, dispatcher
//
// app.h starts and ends the whole.
#pragma once
#include "alertmanager/alerts/alert_replication.h"
#include "alertmanager/alerts/alerts.h"
#include "alertmanager/config/config.h"
#include "alertmanager/config/templates.h"
#include "alertmanager/config/zones.h"
#include "alertmanager/dispatch/dispatch.h"
#include "alertmanager/dispatch/inhibit.h"
#include "alertmanager/dispatch/muting.h"
#include "alertmanager/states/ack.h"
#include "alertmanager/states/nflog.h"
#include "alertmanager/states/silence.h"
#include "alertmanager/wiring/ledger_file.h"
#include "alertmanager/wiring/nflog_adapter.h"
#include "alertmanager/wiring/options.h"
#include "base/env/http_server.h"
#include "base/metrics/metrics.h"
#include "notify/delivery/pipeline.h"

struct am_metrics;
struct api;

// Counted by the API, shown by metrics.
struct am_api_counts {
    uint64_t received_firing, received_resolved, invalid; // alerts
    size_t gets_open;
    uint64_t gets_refused;
};

// What belongs to one loaded configuration; a reload replaces it as a whole.
struct am_runtime {
    struct list node; // in am->retired; not the one in force
    struct am *am;
    struct config *config;
    struct templates templates;
    struct tplcache *texts, *html_texts; // templated texts, compiled
    struct zones zones;                  // that templates asked for
    struct inhibitor *inhibitor;
    struct muting muting;
    struct pipeline *pipeline;
    struct dispatcher *dispatcher;
    struct receiver_hosts *hosts;
    struct list tests; // receiver_test.h
};

struct am {
    struct env *env;
    struct am_options opt;
    struct arena mem; // lives as long as the process
    struct log log;
    time_ns started_at;
    mono_ns started_mono;

    struct label_store labels;
    struct cluster *cluster; // NULL: no cluster
    struct peer_searches *peer_searches;
    struct cluster_watch watch;
    struct channel *nflog_channel, *silence_channel, *claim_channel; // NULL: no cluster
    struct channel *ack_channel;
    struct list settle_waiters;
    struct nflog *nflog;
    struct nflog_adapter nflog_adapter; // this and the ledger exist once nflog does
    struct ledger ledger;
    struct ledger_file *ledger_file; // NULL: it cannot be read; the ledger is in memory only
    struct silences *silences;
    struct acks *acks;           // NULL: their files cannot be read, or in safe mode
    struct alert_log *alert_log; // NULL: its files can't be read, alerts live in memory only
    struct alerts *alerts;
    struct alert_replication *replication; // NULL: alerts stay on this peer
    struct templates builtin_templates;
    struct am_runtime *runtime; // NULL before the first configuration is in force
    struct list retired;        // runtimes before it, whose messages have yet to be answered
    struct map egress;          // notify/delivery/egress.h; of all runtimes
    struct claims claims;       // theirs and other members'
    struct outages outages;     // of receivers; they outlive configurations
    struct decisions decisions; // about groups; the same
    struct am_events *events;   // am_events.h; NULL: none are recorded
    struct am_traces *traces;   // am_traces.h; NULL: none were asked for
    struct am_history *history; // am_history.h; NULL: disabled
    struct timer maintenance_timer;

    struct http_server **servers;
    struct addr *addrs;
    size_t server_count, servers_open;
    struct http_server_counts http; // of all servers
    str external_url;               // no slash at the end
    str route_prefix;               // "" or "/am"
    bool is_web_protected;          // by TLS or users, at the start
    struct api *api;                // api/api.h
    struct am_api_counts api_counts;

    // Counted here, shown by metrics.
    struct am_metrics *metrics;
    struct dispatch_stats dispatch_stats;
    uint64_t suppressed[NOTIFY_SUPPRESSION_COUNT];
    uint64_t suspected_duplicates;
    bool is_reload_ok;
    time_ns reloaded_at;
    time_ns reload_failed_at; // unless is_reload_ok: the first time since a good one
    struct err reload_error;  // of the last time

    bool is_stopping, are_states_closed;
    bool is_disk_lost;        // it did not answer at the end
    bool is_history_stuck;    // its worker still waited for the disk at the end
    bool is_snapshot_missing; // a last fold has failed; the journals are complete
    bool is_answer_awaited;   // of receivers, by the runtime in force
    size_t stop_steps_open;
    struct timer stop_timer;
    void (*on_runtime_drained)(struct am *); // set while it stops
    void (*on_stopped)(void *owner);
    void *stop_owner;
};

// am_runtime.c: one configuration in force.
struct am_runtime *am_runtime_new(struct am *am, struct config *config /* takes */,
                                  struct err *err);
void am_runtime_start(struct am *am, struct am_runtime *r); // its dispatcher begins
void am_runtime_free(struct am_runtime *r);                 // NULL is fine
// Another one is in force. What receivers have yet to answer is waited for; then it is freed.
void am_runtime_retire(struct am_runtime *r);

// am_reload.c
struct config *am_config_load(struct am *am, struct err *err);
void am_log_load_failed(struct am *am, const struct err *why);
// Puts a configuration in force: the old dispatcher ends, groups are built anew.
void am_runtime_apply(struct am *am, struct am_runtime *fresh /* takes */);
// am_slips.c: logs which templates of the configuration cannot be rendered.
void am_warn_of_slips(struct am *am, const struct am_runtime *r);
// Reads the configuration file again. False: it is bad; the one in force stays.
bool am_reload(struct am *am, struct err *err);

// am_cluster.c: the cluster as the pipeline and the states see it. False: cannot start.
bool am_cluster_start(struct am *am, struct err *err);
void am_cluster_join(struct am *am);
void am_cluster_free(struct am *am);
struct notify_cluster am_notify_cluster(struct am *am);
// The names of the live peers that do not take part in a channel, which may be NULL.
struct str_list am_peers_without(struct am *am, const struct channel *channel, struct arena *mem);
// May alerts and their history travel by gossip? It must not be a way around the API's protection.
bool am_may_gossip_alerts(const struct am *am);

// am_acks.c: acknowledgements, and how they meet the alerts and the peers.
struct acks_out am_acks_out(struct am *am);
void am_acks_join(struct am *am); // before cluster_join

// metrics.c
void am_metrics_init(struct am *am);
void am_metrics_free(struct am *am);
struct metrics *am_metrics_registry(struct am *am);
void am_metrics_watch_alerts(struct am *am); // once the store is there
void am_metrics_unwatch_alerts(struct am *am);
struct notify_counters *am_counters(void *owner, const struct integration *integration);
void am_metrics_reloaded(struct am *am); // counts receivers, integrations, rules
// A request was answered: by a route's pattern, in lower-case method.
void am_metrics_http(struct am *am, const char *handler, str method, int status, dur_ns took);
void am_metrics_http_size(struct am *am, const char *handler, str method, size_t bytes);
