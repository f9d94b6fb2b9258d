// SPDX-License-Identifier: Apache-2.0
// nflog_adapter.h: the notification log (states/nflog.h) as the ledger sees it.
#pragma once
#include "alertmanager/states/nflog.h"
#include "notify/notify.h"

struct nflog_adapter {
    struct env *env;
    struct nflog *nflog;
    struct list writes; // that are not on the disk yet
    struct arena scratch;
};

struct notify_log nflog_adapter_init(struct nflog_adapter *a, struct env *env, struct nflog *nflog);
void nflog_adapter_done(struct nflog_adapter *a); // before nflog_free

// Both borrow from the entry; the memos last until the adapter's next use.
struct notify_log_key nflog_adapter_key(const struct nflog_entry *e);
struct notify_log_entry nflog_adapter_entry(struct nflog_adapter *a, const struct nflog_entry *e);
time_ns nflog_adapter_finished_at(const struct nflog_entry *e); // an nflog_finished_fn
