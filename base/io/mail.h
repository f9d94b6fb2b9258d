// SPDX-License-Identifier: Apache-2.0
// mail.h: the one way from a thread to a loop. Not for other folders.
//
// A letter is part of what it is about, and hands that over: from the moment it leaves, the sender
// does not touch what the receiver will. Letters of one kind from one thread are opened in order.
// Cost: a lock, and a system call if the receiver sleeps.
#pragma once
#include <uv.h>

#include "base/core/list.h"

struct letter {
    struct list link;
    struct mailbox *to;
    void (*open)(void *owner); // on the receiver's thread; may send the letter on, or free it
    void *owner;
};

struct mailbox {
    uv_async_t bell;
    uv_mutex_t lock; // of `arrived`
    struct list arrived;
    struct list outgoing; // this loop's, until its turn ends
};

void mailbox_init(struct mailbox *m, uv_loop_t *loop);
void mailbox_close(struct mailbox *m);    // no other thread knows it any more
void mailbox_open_all(struct mailbox *m); // now; otherwise the loop does, in slices
void mailbox_flush(struct mailbox *m);    // `outgoing` leaves

// From any thread, at once.
void mail_send(struct mailbox *to, struct letter *l, void (*open)(void *owner), void *owner);
// From a loop, when its turn ends: those who led to this call may go on looking.
void mail_send_later(struct mailbox *from, struct mailbox *to, struct letter *l,
                     void (*open)(void *owner), void *owner);
// Runs fn on the other loop, and waits. All that either has sent until then has arrived afterwards.
// Only the core thread may wait for another one. `to` may be `from`.
void mail_call(struct mailbox *from, struct mailbox *to, void (*fn)(void *owner), void *owner);
