// SPDX-License-Identifier: Apache-2.0
// am_history.h: records what happens in the program as events of the history (history/history.h).
//
// The functions do nothing if the history is disabled.
#pragma once
#include "alertmanager/history/history_sync.h"
#include "alertmanager/wiring/am.h"

struct am_history {
    struct history *store;
    struct history_sync *sync; // NULL: the history stays on this peer
    struct channel *channel;
    str peer;             // this peer's name in events
    struct arena scratch; // cleared before each event
};

void am_history_start(struct am *am); // before the alerts are restored
void am_history_join(struct am *am);  // before cluster_join
void am_history_free(struct am *am);
// Reports a store that was loaded during the start. If it has records of an earlier run, a missing
// history is a gap.
void am_history_loaded_state(struct am *am, const struct journal_report *report);

void am_history_episode(struct am *am, struct alert *a, struct alert_episode episode);
// Implements alert_replication_options.on_peer_episode. `owner` is the struct am.
void am_history_peer_episode(void *owner, struct alert *copy, time_ns began_at);
void am_history_attempt(struct am *am, const struct attempt_report *report);
void am_history_ack(struct am *am, const struct ack *ack);
// `expired_by` is the user whose request has expired the silence, or empty.
void am_history_silence(struct am *am, const struct silence *s, str expired_by);
// Records a peer's notification from its log entry, if that peer does not share its history.
void am_history_log_entry(struct am *am, const struct notify_group *group,
                          const struct notify_log_key *key, const struct notify_log_entry *entry);

// Records that an alert has become muted; implements muting.on_newly_muted. `owner` is the struct
// am.
void am_history_muted(void *owner, const struct route *route, const struct labels *labels,
                      enum notify_suppression how);
