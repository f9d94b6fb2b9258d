// SPDX-License-Identifier: Apache-2.0
// state_file.h: -storageDataPath: the pending and firing alerts in one file, for the next process.
//
//              a change, or the refresh interval        a piece is full
//     IDLE ─────────────────────────────────► ENCODING ───────────────► WRITING
//      ▲                                          ▲─────────────────────────┤ the piece is written
//      └────────────────────────────────────────────────────────────────────┘ replaced, or failed
//
// The file is replaced atomically, so it is always whole. It needs no write-ahead log: no request
// waits for it, a restored alert is only remembered, and the first evaluation corrects what the
// last seconds before a crash have changed. Unchanged alerts are rewritten regularly, since the
// time of the last write decides whether they are restored.
//
// No failure of the disk stops anything: it is logged, counted and retried.
// Thread: core. Memory: during a write, one piece of the file and 24 bytes for each alert.
#pragma once
#include "base/core/safe_mode.h"
#include "vmalert/state/state_codec.h"

#define STATE_FILE_NAME        "vmalert.state"
#define STATE_WRITE_GAP_MIN    DUR_SECONDS(1)
#define STATE_BYTES_PER_SECOND ((size_t)2 << 20) // a larger file has longer gaps
#define STATE_RETRY            DUR_SECONDS(10)
#define STATE_CLOSE_MAX        DUR_SECONDS(5)

struct state_file;

struct state_file_options {
    const struct rules_shared *shared;
    str directory;
    dur_ns lookback;
    enum safe_mode safe_mode; // the file is set aside unread
    struct metrics *metrics;
    void (*add_rules)(void *owner, struct state_encoder *e); // all that have alerts
    void *owner;
};

// Reads the file, at once: for a start. Its alerts become orphans. If they do not all fit into
// the memory budget, those of the largest rules are left out and the file is renamed.
struct state_file *state_file_open(const struct state_file_options *opt,
                                   struct detached_alerts *into);

void state_file_note_change(void *state_file); // rules_shared.on_alerts_changed

// Writes the alerts that the rules have now, and nothing later. Calls back once, within
// STATE_CLOSE_MAX.
void state_file_close(struct state_file *f, void (*on_closed)(void *owner), void *owner);
bool state_file_is_writing(const struct state_file *f); // after the close: the disk hangs

// Once no write is under way, or the env is dead. NULL is fine.
void state_file_free(struct state_file *f);
