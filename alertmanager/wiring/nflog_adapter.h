// SPDX-License-Identifier: Apache-2.0
// nflog_adapter.h: implements struct notify_log, which the ledger uses, with states/nflog.h.
#pragma once
#include "alertmanager/states/nflog.h"
#include "notify/notify.h"

struct nflog_adapter {
    struct env *env;
    struct nflog *nflog;
    struct list writes; // notify_log_write: writes that are not on the disk yet
    struct arena scratch;
};

struct notify_log nflog_adapter_init(struct nflog_adapter *a, struct env *env, struct nflog *nflog);
void nflog_adapter_done(struct nflog_adapter *a); // before nflog_free

// Both results borrow from the entry. The integrations' stored values (`memos`) are valid until the
// adapter's next use.
struct notify_log_key nflog_adapter_key(const struct nflog_entry *e);
struct notify_log_entry nflog_adapter_entry(struct nflog_adapter *a, const struct nflog_entry *e);
time_ns nflog_adapter_finished_at(const struct nflog_entry *e); // an nflog_finished_fn
