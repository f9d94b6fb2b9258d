// SPDX-License-Identifier: Apache-2.0
// alert_replica.h: encodes and decodes a replica, which is the copy of an alert and its merge state
// that one peer sends to another.
//
// A record contains the offset between the sending peer's wall clock and its monotonic clock. The
// receiving peer knows the offset between the two monotonic clocks. From both it computes the time
// left until endsAt correctly, even if a wall clock is wrong or the record was delayed.
//
// Each record of the channel `alr` has its length in front. A malformed record is dropped and
// counted, and the others of its batch are merged. Numbers are little-endian, and times are
// nanoseconds. alert_merge_state.h explains the fields.
//
//   1 byte   the format, 1
//   1        flags. 1: is_only_compared, 2: remembered, 4: expired, 8: the five times follow,
//            32: is_rollout, 64: has_quick_hash
//   1        the phase. 0: resolved, 3: firing; 1 and 2 are read as 3
//   4 × 8    routes, the offset between the two clocks, version, clock_shift
//   varint   the milliseconds from the start or the resolution until updated_at
//   5 × 8    only with the flag 8: resolved_at, promised_until, hold.since, resolution_seen_at,
//            hold.returned_at. An unknown time is the lowest number, but 0 in the last field
//            a record of states/alert_wire.h, whose number is `recipients`
//
// `routes` is an xxHash64 of the route tree, and of 16 bits of each destination's hash.
// `recipients` is the slow_hash of every setting that may select a recipient, salted with `routes`.
//
// The first record of the channel `rts` is `routes` XOR `recipients`. While a peer announces
// another value there, and all peers have that channel, a replica has the announced value as its
// `routes`. The high half of `recipients` then covers only the alert's own receivers, each with a
// slow_hash that is salted with its name. The low half also covers the alert's routes. The
// receiving peer takes the replica if either field equals its own. If the peers have come from one
// configuration, its hash replaces the slow_hash of each unchanged receiver
// (alert_replication_routing.c).
//
// While all peers advertise quick hashes, and gossip is authenticated, the first 64 bits of a
// receiver's SHA-256 replace its slow_hash. A host that has the gossip key could then guess a weak
// secret.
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
