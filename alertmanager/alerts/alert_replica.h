// SPDX-License-Identifier: Apache-2.0
// alert_replica.h: an alert with its merge state, as peers exchange it. Layout:
// docs/wire/alerts.md.
//
// A record says where the writer's wall clock stood against its monotonic clock. The reader knows
// the offset between the two monotonic clocks, so it gets the remaining lifetime right, whatever
// the wall clocks show and however long the record has waited.
//
// Thread: core.
#pragma once
#include "alertmanager/alerts/alerts.h"

#define ALERT_REPLICA_BYTES_MAX ((size_t)2 << 20) // a larger alert stays on the peer that has it

struct alert_replica {
    struct alert *alert;
    struct alert_merge_state merge_state;
    uint64_t routes;       // alert_replication's hash of the writer's routes
    bool is_only_compared; // but a resolution may end a restored copy
    bool is_rollout;       // the writer has started or got its routes a short while ago
    uint64_t recipients;   // its slow hash of everything that may select a recipient
};

#define RECIPIENTS_NOT_SENT 0 // by an earlier release

void alert_replica_encode(const struct alert_replica *r, time_ns epoch, struct buf *out);

struct alert_replica_reader {
    struct label_store *labels;
    const struct alerts *alerts; // the replica shares the texts that it repeats; may be NULL
    struct arena *scratch;
    time_ns now;
    time_ns epoch; // by our wall clock, of the writer's monotonic clock
};

// ret->alert is the caller's. Errors: ERR_UNSUPPORTED (a later format), ERR_SYNTAX, ERR_LIMIT.
bool alert_replica_decode(const struct alert_replica_reader *reader, str record,
                          struct alert_replica *ret, struct err *err);
