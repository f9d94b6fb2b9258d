// SPDX-License-Identifier: Apache-2.0
// ledger_log.h: between the ledger and the notification log, which is what peers exchange.
//
// The log has one entry per position of an integration in a receiver. An entry of ours has
// upstream's two lists of hashes and, in a field that upstream passes on unread, a tag of the
// destination and the writer's episodes. Each entry is merged into a record once, on arrival, so
// that nothing is lost when a later entry replaces it or when it expires.
//
// An entry belongs to the record with its tag. Without such a record it belongs to the one at its
// position, as upstream has it: peers may reach one service by different URLs.
//
// An amendment is an entry without a notification: an alert finished unnotified, or the
// integration moved. It is stamped just after the entry it replaces, so it restarts no
// repeat_interval and loses against any notification.
#pragma once
#include "notify/ledger/ledger.h"

#define LEDGER_LOGGED_MAX          100000 // episodes of one entry; above, it has only the two lists
#define LEDGER_LOGGED_FINISHED_MAX 256    // of them, finished ones that have left the group

// The record that the entry changed, or NULL.
struct ledger_record *ledger_merge(struct ledger *l, const struct notify_log_key *key,
                                   const struct notify_log_entry *entry);
// Merges the entry at the record's position, if it is new. False: the log has no entry there.
bool ledger_sync(struct ledger_record *r, const struct notify_group *group);

// Was the entry written for this integration's destination? False also where it does not say.
bool ledger_entry_is_for(const struct notify_log_entry *entry, const struct integration *in);
bool ledger_entry_is_amendment(const struct notify_log_entry *entry);
// Since when the destination needs nothing more about any alert of the entry; TIME_MAX: it does.
time_ns ledger_entry_finished_at(const struct notify_log_entry *entry);

// Logs r->last, which plan_delivered has recorded; see notify_log.write.
struct notify_log_write *ledger_log_notification(struct ledger_record *r,
                                                 const struct notify_group *group,
                                                 notify_logged_fn *on_logged, void *owner);
void ledger_log_amendment(struct ledger_record *r,
                          const struct notify_group *group); // if r->is_log_stale
