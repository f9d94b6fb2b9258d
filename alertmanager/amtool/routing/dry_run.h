// SPDX-License-Identifier: Apache-2.0
// dry_run.h: what a server would do with a set of alerts that all begin to fire at one instant.
//
// The alerts go through the server's own store, routing tree, inhibitor and templates. Those run on
// an env that has a stopped clock and no I/O at all, so nothing is sent and a result never varies.
#pragma once
#include "alertmanager/config/templates.h"
#include "alertmanager/dispatch/inhibit.h"
#include "base/service/zones.h"

struct dry_alert {
    const struct alert *alert;
    struct route_list routes;              // including the fallback routes
    struct inhibit_hit inhibition;         // its rule is NULL unless the alert is inhibited
    const struct overlay_silence *silence; // or NULL; the caller sets it before dry_run_flush
};

struct dry_group { // an aggregation group without its suppressed alerts; never empty
    const struct route *route;
    struct labels *labels;
    VEC(const struct alert *) alerts; // in the order of a notification
};

struct dry_run_options { // everything is borrowed
    const struct config *config;
    enum name_mode names;
    time_ns time;
    // The remaining members are for dry_run_render.
    const struct templates *templates;
    struct zones *zones;
    str external_url;
};

struct dry_run {
    struct dry_run_options opt;
    VEC(struct dry_alert) alerts; // in the order in which they were added
    struct map groups;            // struct dry_group; fallback routes have none

    struct env env;
    struct arena mem;
    struct label_store labels;
    struct alerts *store;
    struct inhibitor *inhibitor;
};

void dry_run_init(struct dry_run *run, const struct dry_run_options *opt);
void dry_run_done(struct dry_run *run);

// Errors: those for which the API rejects an alert; ERR_EXISTS if the labels were added before.
bool dry_run_add(struct dry_run *run, const struct yaml_str_map *labels,
                 const struct yaml_str_map *annotations, struct err *err);
// Finds the inhibitions and the groups. Call it once, after the last dry_run_add.
void dry_run_flush(struct dry_run *run);

struct dry_text {
    str template;
    bool is_html;
};

// Finds a templated field of a receiver, or its default, by a path such as slack_configs[0].title.
// The result is in `mem`. Errors: ERR_NOT_FOUND; ERR_INVALID if it is a secret or not a template.
bool dry_run_find_field(const struct config_receiver *receiver, str path, struct arena *mem,
                        struct dry_text *ret, struct err *err);
// Renders a text for the group's first notification, into run->mem. Errors: those of the template.
bool dry_run_render(struct dry_run *run, const struct dry_group *g, struct dry_text text, str *ret,
                    struct err *err);
