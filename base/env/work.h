// SPDX-License-Identifier: Apache-2.0
// work.h: jobs on other threads.
#pragma once
#include "base/env/env.h"

// What would hold up the core thread is done on others. Each class of work has threads of its own:
// it waits for its own kind only, and jobs beyond the threads' number begin in order.
enum work_class {
    // Somebody waits for the answer: what he sent is decoded, what he asked for is sorted. It
    // computes and never waits; 1 ms to 1 s, by the size that a request may have.
    WORK_PROMPT,
    // Seconds, and as many jobs as strangers like: whole states of peers, hashes of passwords.
    WORK_BULK,
    // Waits for a disk, for ever if that hangs: env_append, env_file_load and the like, one job for
    // each file.
    WORK_DISK,
    WORK_CLASSES
};

struct task {
    void (*run)(void *job);
    void *job;
};

#define WORK_PROMPT_THREADS_MAX 4
#define WORK_BULK_THREADS_MAX   2
#define WORK_DISK_THREADS_MAX   16

// run(job) on another thread: it may touch only the job, which holds immutable input and its own
// memory. on_done(job) comes on the core thread. Cannot be cancelled. How many jobs wait is for the
// caller to bound.
static inline void env_work(struct env *e, enum work_class class, void (*run)(void *job),
                            void (*on_done)(void *job), void *job)
{
    e->ops->work(e, class, run, on_done, job);
}

// For start-up: runs `own` here and `other` on another thread, if there is one, and waits for both.
// They share no memory; of the environment, `other` may use only the clock, the budget and
// env_file_read_at.
static inline void env_work_beside(struct env *e, struct task other, struct task own)
{
    if (e->ops->work_beside && e->ops->work_beside(other, own))
        return;
    other.run(other.job);
    own.run(own.job);
}
