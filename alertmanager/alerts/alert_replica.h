// SPDX-License-Identifier: Apache-2.0
// alert_replica.h: encodes and decodes a replica, which is the copy of an alert and its merge state
// that one peer sends to another. Layout: docs/internals/wire/alerts.md.
//
// A record contains the offset between the sending peer's wall clock and its monotonic clock. The
// receiving peer knows the offset between the two monotonic clocks. From both it computes the time
// left until endsAt correctly, even if a wall clock is wrong or the record was delayed.
//
// Thread: core.
#pragma once
#include "alertmanager/alerts/alerts.h"

#define ALERT_REPLICA_BYTES_MAX ((size_t)2 << 20) // a larger alert is not replicated

struct alert_replica {
    struct alert *alert;
    struct alert_merge_state merge_state;
    uint64_t routes; // a hash of the sending peer's routing tree
    // The receiving peer only compares this copy with its own alert, and does not store it. The
    // exception: a resolved copy may replace a firing alert that the receiving peer has loaded from
    // disk.
    bool is_only_compared;
    bool is_rollout; // the sending peer has started or changed its routes in the last 10 minutes
    // A hash of the sending peer's receiver settings that determine who is notified. It is a slow
    // hash, because the settings include secrets.
    uint64_t recipients;
    bool has_quick_hash; // it is a quick one instead, which only authenticated peers get
    time_ns changed_at;  // set by decoding: alert_changed_at, by the sending peer's clock
};

void alert_replica_encode(const struct alert_replica *r, time_ns epoch, struct buf *out);

struct alert_replica_reader {
    struct label_store *labels;
    // The local store, to share equal annotations and URLs with.
    const struct alerts *alerts;
    struct arena *scratch;
    time_ns now;
    time_ns epoch; // the local wall time at which the sending peer's monotonic clock was 0
};

// The caller owns ret->alert. Errors: ERR_UNSUPPORTED (a later format), ERR_SYNTAX, ERR_LIMIT.
bool alert_replica_decode(const struct alert_replica_reader *reader, str record,
                          struct alert_replica *ret, struct err *err);
