// SPDX-License-Identifier: Apache-2.0
// removal_watch.h: notices that state files or their directory were removed or replaced.
//
// Writes to a removed file succeed, so nothing else would notice before the next snapshot.
// Thread: core. A worker looks at the paths; a disk that hangs or fails is not reported here.
#pragma once
#include "base/env/env.h"

#define REMOVAL_WATCH_INTERVAL DUR_SECONDS(5)
#define REMOVAL_WATCH_PATHS    3

struct removal_watch;

struct watched_file {
    str path;
    uint64_t id; // the env_file_id that it must have; 0: any
};

struct removal_hooks {
    // Sets the files that must exist by now, and leaves the others empty.
    void (*list)(void *owner, struct watched_file ret[REMOVAL_WATCH_PATHS]);
    // A listed file is missing or replaced, or the directory has been since the last look.
    // is_replaced: that is not the directory of the start, which the lock and the sandbox refer to.
    void (*on_removed)(void *owner, bool is_replaced, const struct err *why);
    void *owner;
};

// For start-up. Returns NULL if the directory cannot be watched.
struct removal_watch *removal_watch_new(struct env *env, str directory, struct removal_hooks hooks);
void removal_watch_free(struct removal_watch *w); // NULL is fine
