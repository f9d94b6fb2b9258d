// SPDX-License-Identifier: Apache-2.0
// scene.h: three peers, and one service with a rate limit.
//
// Each alert has a number, and a group of its own. The receivers "chat" and "other" have the
// service's URL; "guarded" has it too, and a fallback without a limit. The URL of "channels" has
// the alert name. "declared" declares 20 requests a minute, 5 of them at once, and "hourly" 20
// an hour, 10 at once.
#pragma once
#include "tests/sim/sim_env.h"

#define PEERS          3
#define NUMBERS        1500
#define GROUP_WAIT     DUR_SECONDS(5)
#define GROUP_INTERVAL DUR_SECONDS(30)
#define FALLBACK_AFTER DUR_MINUTES(1)

struct limit {
    size_t count; // requests per `period`
    dur_ns period;
    bool is_bucket;      // refills steadily, and not at the end of each period
    bool is_per_address; // each peer has the whole limit
    bool is_silent;      // a 429 has no Retry-After
    bool bans_first_peer;
    size_t banned_below; // alerts with a lower number are always refused
    dur_ns response_time;
    int status; // of a request that is not accepted; 0: 429
};

struct arrivals {
    size_t count;
    mono_ns at; // of the first
};

struct scene {
    struct arena mem;
    struct sim_world *world;
    struct sim_node *client, *machines[PEERS];
    struct am *peers[PEERS];
    struct limit limit;
    struct usage {
        size_t count;
        mono_ns since;
    } usage[PEERS];
    struct arrivals firing[NUMBERS], resolved[NUMBERS], fallback[NUMBERS];
    size_t accepted, refused;
    size_t fails_once; // the number of an alert whose next request is not accepted; 0: none
    mono_ns requested_at;
    dur_ns gap_max; // between two requests
};

struct batch {
    const char *name, *receiver;
    size_t first, count;
    bool is_resolved;
};

struct scene *scene_new(struct limit limit);
void scene_free(struct scene *s);
void scene_kill(struct scene *s, size_t peer);
void scene_start(struct scene *s, size_t i);          // a peer that was killed
void scene_post(struct scene *s, struct batch batch); // to every peer
// Runs until the service has accepted the batch, and returns how long that took.
dur_ns scene_await(struct scene *s, struct batch batch);
size_t scene_duplicates(struct scene *s);         // after some more flushes
str scene_get(struct scene *s, const char *path); // from the first peer
