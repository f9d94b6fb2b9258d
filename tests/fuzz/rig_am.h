// SPDX-License-Identifier: Apache-2.0
// rig_am.h: an Alertmanager on a rig.
#pragma once
#include "alertmanager/app.h"
#include "tests/fuzz/rig.h"
#include "tests/support/am_options.h"

// Returns options without a cluster and a history.
static inline struct am_options rig_am_options(struct rig *r)
{
    struct am_options opt = am_options_default(&r->mem);
    opt.config_file = S("/etc/alertmanager.yml");
    opt.storage_path = S("/data");
    opt.hostname = S("am");
    opt.cluster_listen = S("");
    return opt;
}

static inline struct am *rig_am_start(struct rig *r, const struct am_options *opt, str config)
{
    struct err err = ERR_INIT;
    sim_disk_put(r->node, opt->config_file.p, config);
    struct am *am = am_new(r->env, opt, &err);
    if (!am)
        panic("%.*s", STR(err_str(&err)));
    return am;
}

static inline void rig_am_stop(struct rig *r, struct am *am)
{
    bool is_stopped = false;
    am_stop(am, rig_set, &is_stopped);
    rig_wait(r, &is_stopped);
    am_free(am);
}
