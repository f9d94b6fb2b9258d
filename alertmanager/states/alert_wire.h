// SPDX-License-Identifier: Apache-2.0
// alert_wire.h: one alert as a record of the alerts' journal and snapshot. Ours alone: no other
// program reads it. Layout: docs/wire/alerts.md.
//
// Thread: core. Encoding allocates nothing; decoding borrows from the record.
#pragma once
#include "alertmanager/states/alert.h"
#include "base/core/arena.h"
#include "base/core/err.h"
#include "base/text/codec/cursor.h"

#define ALERT_RECORD_VERSION 1

struct alert_record {
    uint64_t number; // of two records about one label set the one with the higher number counts
    // Only releases without a ledger write these three.
    bool is_removed; // the record has nothing but the number and the labels
    bool may_have_sent_firing, may_have_sent_resolved;
    struct alert_draft
        draft; // completed: sorted, times set; lists in the arena, texts in the record
    time_ns updated_at;
};

// Appends the record of this version, with the end that was promised.
void alert_record_encode(const struct alert *a, uint64_t number, struct buf *out);

// Errors: ERR_UNSUPPORTED (another version), ERR_SYNTAX.
bool alert_record_decode(str record, struct arena *mem, struct alert_record *ret, struct err *err);

// A label set as the record has it, for other records. The labels that are read lie in mem and
// borrow their texts.
void alert_wire_put_labels(struct buf *out, const struct labels *l);
size_t alert_wire_take_labels(struct cursor *c, struct arena *mem, struct label **ret);
