// SPDX-License-Identifier: Apache-2.0
// work.h: jobs on other threads.
#pragma once
#include "base/env/env.h"

// Work that would block the core thread runs on worker threads. Each class has its own thread pool,
// so a job waits only for jobs of its class. Queued jobs start in order.
enum work_class {
    // CPU-bound work for which a client is waiting, such as decoding a request or sorting a
    // response. A job never blocks, and takes 1 ms to 1 s, as the request size limits allow.
    WORK_PROMPT,
    // Jobs that may take seconds and that remote parties can cause in any number: decoding a peer's
    // full state, hashing a password.
    WORK_BULK,
    // Blocking file I/O (env_append, env_file_load and the like), one job per file. A job never
    // ends if the disk hangs.
    WORK_DISK,
    // Queries and changes of a database. They have one thread, because the allocator keeps freed
    // memory for each thread that has done such work.
    WORK_DATABASE,
    WORK_CLASSES
};

struct task {
    void (*run)(void *job);
    void *job;
};

#define WORK_PROMPT_THREADS_MAX 4
#define WORK_BULK_THREADS_MAX   2
#define WORK_DISK_THREADS_MAX   16

// Calls run(job) on a worker thread, then on_done(job) on the core thread. run may touch only the
// job, which holds immutable input and its own memory. A job cannot be cancelled, and the caller
// must limit how many are queued. A job of WORK_DISK may also call env_dir_make and env_file_id.
static inline void env_work(struct env *e, enum work_class class, void (*run)(void *job),
                            void (*on_done)(void *job), void *job)
{
    e->ops->work(e, class, run, on_done, job);
}
