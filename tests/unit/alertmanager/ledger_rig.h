// SPDX-License-Identifier: Apache-2.0
// ledger_rig.h: a ledger over a real notification log, both without a disk.
#pragma once
#include "alertmanager/wiring/nflog_adapter.h"
#include "notify/delivery/egress.h"
#include "notify/ledger/ledger.h"

struct ledger_rig {
    struct nflog_adapter adapter;
    struct ledger ledger;
    struct map egress;
};

static inline void ledger_rig_init(struct ledger_rig *r, struct env *env)
{
    const struct nflog_options options = {.retention = DUR_HOURS(120)};
    struct notify_log log =
        nflog_adapter_init(&r->adapter, env, nflog_new(env, &options, NULL, NULL));
    ledger_init(&r->ledger, &(struct ledger_options){env, log, DUR_HOURS(1), options.retention});
    r->egress = (struct map){0};
}

static inline void ledger_rig_done(struct ledger_rig *r)
{
    egress_done(&r->egress);
    ledger_done(&r->ledger);
    nflog_adapter_done(&r->adapter);
    nflog_free(r->adapter.nflog);
}
