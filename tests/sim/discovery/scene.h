// SPDX-License-Identifier: Apache-2.0
// scene.h: a set of notifiers on one machine, and the file that describes it.
#pragma once
#include "tests/sim/sim_env.h"
#include "tests/support/check.h"
#include "vmalert/notifiers/notifier.h"
#include "vmalert/notifiers/notifier_watch.h"

#define FILE_PATH "/notifiers.yml"

struct consul { // a server of it
    int64_t index;
    char index_text[24];
    const char *services; // JSON
    const char *nodes;    // of each service
    int status;           // 0: 200
    size_t asked_agent, asked_names, asked_nodes;
    struct buf last_nodes; // the newest path and query
};

struct scene {
    struct sim_world *world;
    struct sim_node *node;
    struct sd_hub hub;
    struct notifier_watch_options opt;
    struct notifiers *notifiers;
    struct notifier_watch *watch;
    struct err err;
    size_t ready_count, come_count, gone_count;
    struct consul consul;
};

void scene_init(struct scene *s, const char *text);
void put_file(struct scene *s, const char *text);
void start(struct scene *s);
void scene_done(struct scene *s);

void check_set_at(const struct scene *s, const char *want, const char *file, int line);
#define check_set(s, want) check_set_at((s), (want), __FILE__, __LINE__)

#define URL(address) "http://" address "/api/v2/alerts"

int test_dialogues(void);
int test_keys(void);
int test_kubernetes(void);
int test_lists(void);
int test_reload(void);
