// SPDX-License-Identifier: Apache-2.0
// state_file.h: saves the pending and firing alerts under -storageDataPath, and
// restores them after a restart.
//
//              a change, or the refresh interval        a piece is full
//     IDLE ─────────────────────────────────► ENCODING ───────────────► WRITING
//      ▲                                          ▲─────────────────────────┤ the piece is written
//      └────────────────────────────────────────────────────────────────────┘ replaced, or failed
//
// A write atomically replaces either the snapshot of all alerts, or the file of the changes since
// that snapshot (state_changes.h). No write-ahead log is needed: no request waits for the write, a
// restored alert is only provisional, and the first evaluation corrects any changes lost in a
// crash. The snapshot is also rewritten periodically without changes, because the time of the last
// write decides whether its alerts are restored.
//
// A disk failure never stops the program: it is logged and counted, and the write is retried.
// Thread: core. Memory: 8 bytes per alert; during a write, one piece of the file and 32 more.
#pragma once
#include "base/env/safe_mode.h"
#include "vmalert/state/state_codec.h"

#define STATE_FILE_NAME        "vmalert.state"
#define STATE_WRITE_GAP_MIN    DUR_SECONDS(1)
#define STATE_BYTES_PER_SECOND ((size_t)2 << 20)  // A larger file is written less often.
#define STATE_SMALL_BYTES      ((size_t)16 << 10) // A smaller snapshot has no file of changes.
#define STATE_RETRY            DUR_SECONDS(10)
#define STATE_CLOSE_MAX        DUR_SECONDS(5)

struct state_file;

struct state_file_options {
    const struct rules_shared *shared;
    str directory;
    dur_ns lookback;
    enum safe_mode safe_mode; // In safe mode the file is renamed without being read.
    struct metrics *metrics;
    void (*add_rules)(void *owner, struct state_encoder *e); // adds every rule that has alerts
    void *owner;
};

// Reads the file synchronously, so call it only once. Its alerts are added to `into`. If they
// do not all fit into the memory budget, those of the largest rules are omitted and the file is
// renamed.
struct state_file *state_file_open(const struct state_file_options *opt,
                                   struct detached_alerts *into);
// Returns when the previous process stored those alerts, and whether one of them was missing.
struct downtime state_file_downtime(const struct state_file *f);

void state_file_note_change(void *state_file); // the rules_shared.on_alerts_changed callback

// Writes the current alerts one last time and ignores later changes. Calls on_closed once, within
// STATE_CLOSE_MAX.
void state_file_close(struct state_file *f, void (*on_closed)(void *owner), void *owner);
// Returns whether a write is in progress. After on_closed, that means that the disk hangs.
bool state_file_is_writing(const struct state_file *f);

// Call only when no write is in progress, or when the env no longer runs. Accepts NULL.
void state_file_free(struct state_file *f);
