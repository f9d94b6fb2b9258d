// SPDX-License-Identifier: Apache-2.0
// replay_note.h: the progress of a replay, saved in a file next to the remote write queues
// (docs/internals/wire/spool.md).
#pragma once
#include "vmalert/replay/replay.h"

struct replay_note {
    uint64_t task; // a hash of all the settings that identify this replay
    time_ns to;    // the end of the range, saved because it defaults to the current time
    struct replay_place place;
};

// Returns false if there is no usable note. The replay then starts over, which only costs time.
bool replay_note_read(struct env *env, str directory, struct replay_note *ret);
// Saves the note, or empties the file if note is NULL (nothing to resume). A failure is logged.
void replay_note_write(struct env *env, str directory, const struct replay_note *note);
