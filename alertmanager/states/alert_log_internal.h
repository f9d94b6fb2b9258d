// SPDX-License-Identifier: Apache-2.0
// alert_log_internal.h: what alert_log.c (writing) and alert_log_load.c (start-up) share.
#pragma once
#include "alertmanager/states/alert_log.h"
#include "alertmanager/states/alert_quota.h"
#include "alertmanager/states/alert_wire.h"
#include "alertmanager/states/journal/journal_batch.h"
#include "base/model/labels_map.h"

// The alerts that were read from the disk, between alert_log_open and alert_log_restore.
struct alerts_loaded {
    struct labels_map by_labels; // struct alert_loaded
    struct alert_quota quota;
    bool is_counted; // whether `quota` counts the loaded alerts; set once memory gets short
    // A bit set, indexed by the hash of an alert name, of the names that had a record left out for
    // lack of memory. It is NULL while there are none.
    uint8_t *full_names;
    struct arena mem;
};

struct alert_log {
    struct alert_log_options opt;
    struct journal *journal;
    struct alert_holder holder; // callbacks into the alert store; zero before alert_log_restore
    struct alert_log_stats stats;
    struct log log;
    uint64_t number; // the sequence number of the newest record

    struct alerts_loaded loaded;
    struct arena scratch;

    struct buf record; // the record being encoded
    struct journal_batch batch;

    size_t snapshot_cursor; // the next alert in the store to write to the snapshot

    bool is_closing;
};

// The journal's load hook. Keeps the newest record of each label set.
bool alert_log_load(void *owner, struct journal_loading *loading, str record, struct err *err);
void alert_log_forget_loaded(struct alert_log *log);
