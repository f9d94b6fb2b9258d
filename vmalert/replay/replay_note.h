// SPDX-License-Identifier: Apache-2.0
// replay_note.h: the progress of a replay, saved in a file next to the remote write queues.
//
// The file `replay` consists of frames (base/service/disk/frames.h) of the kind `replay` and the
// generation 1. It is replaced when all samples before the position are on disk. Its record has
// five little-endian u64: the hash, the end of the range in Unix nanoseconds, the group, the rule,
// and the nanoseconds of that rule that are done.
//
// The same command resumes an interrupted replay. It starts over if the rules, times, labels or
// URLs differ, or if samples were dropped. An alerting rule with `for` is queried from the start
// again, but written only from where it stopped.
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
