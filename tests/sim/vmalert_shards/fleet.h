// SPDX-License-Identifier: Apache-2.0
// fleet.h: vmalerts that shard their groups. Each has its own rule file and its own faults on the
// way to the datasource and to the one Alertmanager.
//
// Group i has the alert Ai with the expression mi. While `is_watching`, every event checks that all
// these alerts fire at the Alertmanager.
#pragma once
#include "tests/sim/seeds.h"
#include "tests/support/check.h"
#include "vmalert/app.h"

#define MEMBERS_MAX 4
#define GROUPS      6
#define EXTRA       GROUPS          // the number of an alert that only some files have
#define INTERVAL    DUR_SECONDS(10) // every other group has a shorter one
#define FOR         (6 * INTERVAL)  // an alert that is pending again expires at the Alertmanager
#define FAILOVER    (5 * INTERVAL)  // from a fault until the member has given up its groups
#define FAILBACK    (9 * INTERVAL)  // probes that timed out are repeated after four intervals

enum fault {
    NO_FAULT,
    SOURCE_ERRORS,
    SOURCE_HANGS,
    SOURCE_IS_PARTIAL,
    NOTIFIER_ERRORS,
    NOTIFIER_HANGS,
};

struct rules {
    const char *group_fields;          // YAML, each followed by a comma; NULL: none
    const char *rule_fields;           // the same
    const char *expr_suffix;           // NULL: none
    const char *first_rule;            // an expression that every group has first; NULL: none
    const char *only_rule;             // of one more group
    bool has_extra_rule, has_namesake; // in group 0; of group 0, in another file
};

struct member {
    struct fleet *fleet;
    struct sim_node *node;
    struct vmalert *app; // NULL: it is not running
    enum fault fault;
    bool is_unnumbered; // all have one host name, so their first choices collide
};

struct alert {
    time_ns starts_at, ends_at; // as last posted
    mono_ns queried_at;         // with success
};

struct fleet {
    struct sim_world *world;
    struct arena mem;
    struct member members[MEMBERS_MAX];
    size_t count, replicas;
    const char *peers; // the value of -cluster.peer
    struct alert alerts[GROUPS + 1];
    bool has_storage; // -storageDataPath
    bool is_hot;      // the expressions return a series
    bool is_watching;
    bool is_placement_fixed; // every event checks that it is `placement`
    uint64_t placement;
};

// The seed chooses the storage, and the numbers of members and replicas: always one to spare.
void fleet_init(struct fleet *f, uint64_t seed);
void fleet_resize(struct fleet *f, size_t count); // before the start
void fleet_done(struct fleet *f);

void fleet_run(struct fleet *f, dur_ns min, dur_ns max);
struct member *fleet_pick_holder(struct fleet *f); // a member that holds a group
void fleet_set_faults(struct fleet *f, enum fault fault);

void fleet_start(struct fleet *f, const struct rules *rules); // the members that are not running
void fleet_fire(struct fleet *f);                             // and watch
void fleet_resolve(struct fleet *f);                          // checks that they resolve in time

uint64_t fleet_placement(const struct fleet *f); // a bit for each member and group
void fleet_fix_placement(struct fleet *f);
bool fleet_is_firing(const struct fleet *f, size_t alert);
void fleet_check_settled(const struct fleet *f); // each group has its replicas, and is evaluated
double fleet_metric(const struct fleet *f, const char *name); // the sum

void member_write_rules(struct member *m, const struct rules *rules);
void member_reload(struct member *m, const struct rules *rules);
void member_start(struct member *m);
void member_stop(struct member *m);
void member_kill(struct member *m);
size_t member_group_count(const struct member *m); // that it holds
