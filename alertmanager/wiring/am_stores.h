// SPDX-License-Identifier: Apache-2.0
// am_stores.h: the six stores that keep state on disk, each in a snapshot and its journals.
//
// Health problems and metrics iterate over AM_STORES. The program
// does not start without the notification log and the silences; it runs without any of the others.
#pragma once
#include "alertmanager/wiring/ledger_file.h"
#include "alertmanager/wiring/nflog_adapter.h"

struct am;
struct config;

enum am_store_id {
    AM_STORE_NFLOG,
    AM_STORE_SILENCES,
    AM_STORE_ALERTS,
    AM_STORE_ACKS,
    AM_STORE_LEDGER,
    AM_STORE_WAITS,
    AM_STORE_COUNT
};

struct am_store {
    const char *name;              // in metrics, health problems and the log
    const char *file;              // the snapshot's name under --storage.path
    const char *unwritable_effect; // what users are shown while the disk rejects writes
    const char *loss_effect;       // what users are shown after stored records were lost
};

extern const struct am_store AM_STORES[AM_STORE_COUNT];

struct am_stores {
    const struct journal_stats *journals[AM_STORE_COUNT]; // NULL: the store is not open
    struct nflog_adapter nflog_adapter; // initialized together with am.nflog and am.ledger
    struct alert_log *alert_log;        // NULL: alerts are kept in memory only
    struct ledger_file *ledger_file;    // NULL: the ledger is kept in memory only
    struct timer maintenance_timer;
};

// Call the next five functions in this order, since a store that loads earlier gets memory first.
// am_stores_open_required loads the silences and the notification log, and starts the periodic
// maintenance.
bool am_stores_open_required(struct am *am, struct err *err);
void am_stores_open_acks(struct am *am); // skipped in safe mode
void am_stores_open_ledger(struct am *am);
void am_stores_open_waits(struct am *am);
void am_stores_open_alerts(struct am *am, const struct config *config);

size_t am_stores_open_count(const struct am_stores *stores);
// Writes the last snapshots. on_closed is called once for each open store, with `am` as its owner.
void am_stores_close(struct am *am, file_done_fn *on_closed);
// Returns true if a write of any store has been waiting for JOURNAL_RESPONSE_MAX.
bool am_stores_disk_hangs(const struct am_stores *stores);
