// SPDX-License-Identifier: Apache-2.0
// alert_replica.h: an alert with its merge state, as peers exchange it. Layout:
// docs/wire/alerts.md.
//
// A record has the offset between the writer's wall clock and its monotonic clock. The reader knows
// the offset between the two monotonic clocks, so it computes the remaining lifetime correctly,
// whatever the wall clocks show and however long the record has waited.
//
// Thread: core.
#pragma once
#include "alertmanager/alerts/alerts.h"

#define ALERT_REPLICA_BYTES_MAX ((size_t)2 << 20) // a larger alert stays on the peer that has it

struct alert_replica {
    struct alert *alert;
    struct alert_merge_state merge_state;
    uint64_t routes;       // alert_replication's hash of the writer's routes
    bool is_only_compared; // the reader does not store it, unless it resolves a restored alert
    bool is_rollout;       // the writer has recently started or changed its routes
    uint64_t recipients;   // a slow hash of the writer's settings that may select a recipient
};

#define RECIPIENTS_NOT_SENT 0 // the value in records of earlier releases

void alert_replica_encode(const struct alert_replica *r, time_ns epoch, struct buf *out);

struct alert_replica_reader {
    struct label_store *labels;
    const struct alerts *alerts; // the replica shares equal texts with these; may be NULL
    struct arena *scratch;
    time_ns now;
    time_ns epoch; // the local wall time at which the writer's monotonic clock was 0
};

// The caller owns ret->alert. Errors: ERR_UNSUPPORTED (a later format), ERR_SYNTAX, ERR_LIMIT.
bool alert_replica_decode(const struct alert_replica_reader *reader, str record,
                          struct alert_replica *ret, struct err *err);
