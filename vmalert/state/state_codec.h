// SPDX-License-Identifier: Apache-2.0
// state_codec.h: pending and firing alerts as the bytes of the state file. Format:
// docs/wire/state.md.
#pragma once
#include "base/service/disk/file_reader.h"
#include "rules/group/detached_alerts.h"

#define STATE_FILE_BYTES_MAX ((size_t)256 << 20)
#define STATE_PIECE_BYTES    ((size_t)256 << 10) // of the file, that are in memory together
#define STATE_REFRESH_MAX    DUR_MINUTES(1)      // between writes, and a quarter of the lookback

// ---- writing -----------------------------------------------------------------------------------

// Rules are added within one turn of the event loop, which only takes references. Their alerts are
// encoded afterwards, in slices, whatever happens to the rules meanwhile.
struct state_encoder {
    time_ns written_at;
    struct buf heads;   // of records, one after another
    struct buf entries; // one for each alert
    size_t next_entry;
    struct buf record; // the open one
    size_t record_head_at;
    struct buf piece;        // of the file; the caller takes it
    size_t file_bytes;       // of all pieces
    size_t encoded, dropped; // alerts; dropped: beyond the size of a frame or of the file
};

void state_encoder_init(struct state_encoder *e, time_ns now);
void state_encoder_done(struct state_encoder *e);
// identity: NULL for that of the rule's configuration.
void state_encoder_add(struct state_encoder *e, const struct alerting_rule *r,
                       const struct rule_identity *identity);

enum state_progress { STATE_SLICE_OVER, STATE_PIECE_FULL, STATE_COMPLETE };

// slice: NULL for unlimited time.
enum state_progress state_encoder_run(struct state_encoder *e, struct slice *slice);

// ---- reading -----------------------------------------------------------------------------------

struct state_report {
    size_t restored;   // alerts
    size_t outdated;   // records that were written more than `lookback` from now
    bool is_too_large; // alerts of the largest rules were left out for lack of memory
    struct err damage; // the first; ERR_NONE: none
};

// Adds the alerts of every intact record to the orphans, as far as each rule's quota allows.
void state_decode(struct file_reader *file, const struct rules_shared *shared, dur_ns lookback,
                  struct detached_alerts *into, struct state_report *ret);
