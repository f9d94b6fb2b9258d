// SPDX-License-Identifier: Apache-2.0
// alert_wire.h: encodes an alert as a record for the alerts' journal and snapshot. Only Tocsin
// reads this format. Numbers are big-endian, and times are Unix nanoseconds.
//
//   1 byte   ALERT_RECORD_VERSION
//   1        flags. 1: resolve_timeout has set the end. Only read: 2: is_removed,
//            4: may_have_sent_firing, 8: may_have_sent_resolved
//   varint   the number
//            the labels: a varint count, then each name and value with a varint length in front,
//            sorted by name
//   8 + 4    startsAt, and its offset from UTC in seconds
//   8 + 4    endsAt as the sender gave it, in the same form
//   8        updated_at. An endsAt that is not later is a resolution, or an expiry that a flush saw
//            the annotations, in the form of the labels
//            the generator URL, with a varint length in front
//
// A record of another version is left out, and its file counts as damaged. A snapshot's record has
// the newest number at the moment of its encoding, so it includes all journal records up to that
// number.
//
// The record of a hold has no flags, annotations or URL. Its startsAt is the lowest number, which
// marks it. Its endsAt is the last return from a long hold, or 0. Its updated_at is the arrival of
// the last observed report before the hold, or 0 if the alert is not held.
//
// Thread: core. Encoding allocates nothing; decoding borrows from the record.
#pragma once
#include "alertmanager/states/alert.h"
#include "base/core/errors/err.h"
#include "base/core/memory/arena.h"
#include "base/text/codec/cursor.h"

#define ALERT_RECORD_VERSION 1

struct alert_record {
    uint64_t number; // among the records of one label set, the highest number wins
    // The next three flags are set only in files from releases without the notification ledger.
    bool is_removed; // the record has nothing but the number and the labels
    bool may_have_sent_firing, may_have_sent_resolved;
    struct alert_draft draft; // the alert; its arrays are in the arena, its strings in the record
    time_ns updated_at;
};

// Appends the record of this version, with endsAt as the sender gave it.
void alert_record_encode(const struct alert *a, uint64_t number, struct buf *out);

// Appends the record of an alert's hold. It must follow the alert's record, and have its number.
// It has the form of an alert without a start, which earlier releases skip as not newer.
void alert_hold_record_encode(const struct labels *labels, const struct sender_hold *hold,
                              uint64_t number, struct buf *out);
// Returns false if the decoded record is that of an alert.
bool alert_record_get_hold(const struct alert_record *r, struct sender_hold *ret);

// Errors: ERR_UNSUPPORTED (another version), ERR_SYNTAX.
bool alert_record_decode(str record, struct arena *mem, struct alert_record *ret, struct err *err);

// The encoding of a label set, for use in other kinds of records. The decoded array is allocated in
// `mem`, and its strings point into the input.
void alert_wire_put_labels(struct buf *out, const struct labels *l);
size_t alert_wire_take_labels(struct cursor *c, struct arena *mem, struct label **ret);
