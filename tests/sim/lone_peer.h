// SPDX-License-Identifier: Apache-2.0
// lone_peer.h: a world with one Alertmanager, its receivers at 10.0.1.1, and a client of its API.
#pragma once
#include "alertmanager/app.h"
#include "base/env/http_client.h"
#include "tests/sim/seeds.h"
#include "tests/sim/sim_env.h"
#include "tests/support/am_options.h"
#include "tests/support/check.h"

// It is fixed, so that a post and a flush of the same moment have one order in all runs of a seed.
#define LONE_PEER_LATENCY DUR_US(300)

struct lone_peer {
    struct am_options opt; // may be changed until lone_peer_start
    struct arena mem;
    struct sim_world *world;
    struct sim_node *client, *machine;
    struct am *am;
};

// Returns the world, which lone_peer_done frees.
static inline struct sim_world *lone_peer_init(struct lone_peer *p, uint64_t seed,
                                               sim_http_service_fn *on_notification, void *owner)
{
    struct sim_world *world =
        sim_world_new(&(struct sim_options){.seed = seed,
                                            .log_level = seeds_log_level(),
                                            .latency_min = LONE_PEER_LATENCY,
                                            .latency_max = LONE_PEER_LATENCY});
    *p = (struct lone_peer){.world = world};
    p->client = sim_node_new(world, "client", "10.0.2.1");
    p->machine = sim_node_new(world, "peer", "10.0.0.1");
    sim_http_service(world, "phones", "10.0.1.1", 80, on_notification, owner);
    p->opt = am_options_default(&p->mem);
    p->opt.config_file = S("/config.yml");
    p->opt.storage_path = S("/data");
    p->opt.hostname = S("peer");
    p->opt.cluster_listen = S("");
    return world;
}

static inline void lone_peer_start(struct lone_peer *p, str config)
{
    if (seeds_log_level())
        fprintf(stderr, "%.*s", STR(config));
    sim_disk_put(p->machine, "/config.yml", config);
    struct err err = ERR_INIT;
    p->am = am_new(sim_node_env(p->machine), &p->opt, &err);
    check_err(&err, "");
    sim_run(p->world, DUR_SECONDS(10));
}

static inline void lone_peer_done(struct lone_peer *p)
{
    sim_node_crash(p->client);
    sim_node_crash(p->machine);
    am_free(p->am);
    sim_world_free(p->world);
    arena_done(&p->mem);
}

// Starts a request to /api/v2/`path`. The URL is kept in `mem`.
static inline void lone_peer_call(struct lone_peer *p, const char *method, str path, str body,
                                  struct arena *mem, http_done_fn *on_done, void *owner)
{
    const struct http_request request = {
        .method = str_c(method),
        .url = arena_printf(mem, "http://10.0.0.1:9093/api/v2/%.*s", STR(path)),
        .headers = &(struct http_header){S("Content-Type"), S("application/json")},
        .header_count = 1,
        .body = body,
        .timeout = DUR_SECONDS(10),
    };
    env_http(sim_node_env(p->client), &request, on_done, owner);
}
