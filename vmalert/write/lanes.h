// SPDX-License-Identifier: Apache-2.0
// lanes.h: regroups batches on a worker thread so that no two share a series. The batches can then
// be sent concurrently, and each series still arrives in order.
#pragma once
#include "vmalert/write/batch.h"

struct lanes {
    // Uncompressed batches, oldest first. The job replaces them with at most as many regrouped
    // ones, and the worker owns the list while it runs.
    struct list batches;
    size_t rows;
    bool has_job;
    void (*on_done)(void *owner); // NULL if lanes_free was called during the job
    void *owner;
};

struct lanes *lanes_new(void);
// Frees the batches. If the job is running, they are freed when it ends, and its callback is not
// called. Accepts NULL.
void lanes_free(struct lanes *l);

void lanes_add(struct lanes *l, struct batch *takes);
void lanes_regroup(struct lanes *l, struct env *env, void (*on_done)(void *owner), void *owner);
struct batch *lanes_take(struct lanes *l); // NULL when none is left
