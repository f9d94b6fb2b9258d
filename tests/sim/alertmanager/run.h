// SPDX-License-Identifier: Apache-2.0
// run.h: plays a plan with real programs on simulated machines, and records the history.
//
// The programs get flags, configuration files and HTTP requests. Only run_peer.c and run_vmalert.c
// include their headers.
#pragma once
#include "base/core/alloc.h"
#include "tests/sim/alertmanager/history.h"
#include "tests/sim/sim_env.h"

#define RUN_VMALERTS 2

struct run_peer {
    struct run *run;
    size_t index;
    str name, ip;
    struct sim_node *machine;
    struct am *am;  // NULL: it is down
    size_t version; // of the configuration on its disk
    bool is_stopping, is_paused;
    bool is_reload_pending; // until the pause ends
};

struct run {
    struct plan plan;
    struct history history;
    struct rand rand; // for the plan and the faults: a change of the product does not move them
    struct arena mem;
    struct sim_world *world;
    struct run_peer peers[PLAN_PEERS_MAX];
    struct sim_node *receiver, *client;
    struct {
        struct sim_node *machine;
        struct vmalert *app;
    } vmalerts[RUN_VMALERTS];
    struct plan_alert series[PLAN_ALERTS_MAX]; // what the datasource of the vmalerts holds
};

// run.c
struct run *run_new(uint64_t seed);
void run_play(struct run *run);
void run_free(struct run *run);
void run_until(struct run *run, mono_ns at);
str run_timestamp(struct run *run, mono_ns at); // RFC 3339
void run_call_api(struct run_peer *p, str method, str path, str body, http_done_fn *on_done,
                  void *owner);

// run_peer.c
void run_add_peers(struct run *run); // starts them and schedules their reloads
void run_peer_kill(struct run_peer *p);
void run_peer_stop(struct run_peer *p); // runs the world until the peer has shut down
void run_peer_restart(struct run_peer *p);
void run_peer_pause(struct run_peer *p, dur_ns length); // runs the world for that long
void run_peer_disable_claims(struct run_peer *p);

// run_receiver.c, run_sender.c, run_silences.c, run_vmalert.c
void run_add_receiver(struct run *run);
void run_add_sender(struct run *run);
void run_add_silences(struct run *run);
void run_add_vmalerts(struct run *run);
void run_kill_vmalerts(struct run *run);

// faults.c
const struct world_kind *world_kind_of(uint64_t seed);
