// SPDX-License-Identifier: Apache-2.0
// ledger_rig.h: a ledger over a real notification log, both without a disk, and the other
// parts that the pipelines of a process share.
#pragma once
#include "alertmanager/wiring/nflog_adapter.h"
#include "notify/delivery/pipeline.h"
#include "notify/standalone.h"

struct ledger_rig {
    struct nflog_adapter adapter;
    struct ledger ledger;
    struct map egress;
    struct receiver_failures failures;
    struct decisions decisions;
    struct claims claims;
};

static inline void ledger_rig_init(struct ledger_rig *r, struct env *env)
{
    const struct nflog_options options = {.retention = DUR_HOURS(120)};
    struct notify_log log =
        nflog_adapter_init(&r->adapter, env, nflog_new(env, &options, NULL, NULL));
    ledger_init(&r->ledger, &(struct ledger_options){env, log, DUR_HOURS(1), options.retention});
    r->egress = (struct map){0};
    receiver_failures_init(&r->failures, env);
    decisions_init(&r->decisions, env, 1);
    claims_init(&r->claims, env);
}

// Adds the rig's parts and a cluster without peers.
static inline struct pipeline_options *ledger_rig_complete(struct ledger_rig *r,
                                                           struct pipeline_options *opt)
{
    opt->env = r->ledger.opt.env;
    opt->cluster = NOTIFY_STANDALONE;
    opt->ledger = &r->ledger;
    opt->egress = &r->egress;
    opt->failures = &r->failures;
    opt->decisions = &r->decisions;
    opt->claims = &r->claims;
    return opt;
}

static inline void ledger_rig_done(struct ledger_rig *r)
{
    claims_done(&r->claims);
    decisions_done(&r->decisions);
    receiver_failures_done(&r->failures);
    egress_done(&r->egress);
    ledger_done(&r->ledger);
    nflog_adapter_done(&r->adapter);
    nflog_free(r->adapter.nflog);
}
