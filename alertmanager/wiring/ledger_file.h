// SPDX-License-Identifier: Apache-2.0
// ledger_file.h: keeps the ledger (notify/ledger/ledger.h) in "<storage.path>/ledger.state" and its
// journals. A record above FRAMES_RECORD_BYTES_MAX is not kept, with a warning; after a restart it
// is rebuilt from the notification log.
//
// Thread: core. Layout: frames of the kind `ledger`, with the records of
// notify/ledger/ledger_wire.h.
#pragma once
#include "alertmanager/states/journal/journal.h"
#include "notify/ledger/ledger.h"

struct ledger_file;

// Loads the ledger's records, and from then on saves its changes. Errors (NULL): see journal_open.
struct ledger_file *ledger_file_open(struct ledger *ledger, str path, enum journal_start start,
                                     struct journal_report *report, struct err *err);
void ledger_file_compact(struct ledger_file *f);
void ledger_file_close(struct ledger_file *f, file_done_fn *on_done, void *owner); // see journal.h
void ledger_file_free(struct ledger_file *f); // before ledger_done; NULL is fine

const struct journal_stats *ledger_file_stats(const struct ledger_file *f);
