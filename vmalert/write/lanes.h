// SPDX-License-Identifier: Apache-2.0
// lanes.h: regroups batches, off the core thread, so that no two have a series in common. They can
// then be sent at the same time, and each series still arrives in order.
#pragma once
#include "vmalert/write/batch.h"

struct lanes {
    // Plain batches, oldest first; afterwards at most as many others. A worker's meanwhile.
    struct list batches;
    size_t rows;
    bool has_job;
    void (*on_done)(void *owner); // NULL: it has been freed meanwhile
    void *owner;
};

struct lanes *lanes_new(void);
void lanes_free(struct lanes *l); // at any time; no callback comes. NULL is fine

void lanes_add(struct lanes *l, struct batch *takes);
void lanes_regroup(struct lanes *l, struct env *env, void (*on_done)(void *owner), void *owner);
struct batch *lanes_take(struct lanes *l); // NULL: none is left
