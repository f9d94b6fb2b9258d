// SPDX-License-Identifier: Apache-2.0
// replay_note.h: how far a replay has come, in a file beside the queues (docs/wire/spool.md).
#pragma once
#include "vmalert/replay/replay.h"

struct replay_note {
    uint64_t task; // a hash of all that makes it this replay and no other
    time_ns to;    // which may have been "now"
    struct replay_place place;
};

// False: there is none that can be used; beginning anew costs only time.
bool replay_note_read(struct env *env, str directory, struct replay_note *ret);
// NULL: there is nothing to go on with. A failure is logged.
void replay_note_write(struct env *env, str directory, const struct replay_note *note);
