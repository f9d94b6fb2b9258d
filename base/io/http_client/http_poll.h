// SPDX-License-Identifier: Apache-2.0
// http_poll.h: watches curl's sockets, and serves the ready ones in turn.
//
// The sockets share one time slice per loop iteration, because a handshake takes a millisecond and
// each response causes more work. They have an epoll instance of their own, so a ready socket costs
// nothing until its turn. libuv would report it again in each iteration, and 48 times over once
// 1,024 sockets are ready.
//
// Thread: core.
#pragma once
#include "base/io/loop/io.h"

struct http_poll {
    struct env_uv *env;
    poll_fn *on_ready;
    void *owner;
    int epoll_fd;       // -1: not open yet
    struct buf watches; // a byte for each descriptor: its events; 0: not watched
    bool is_behind;     // set when a time slice is used up; the owner clears it
};

void http_poll_init(struct http_poll *p, struct env_uv *e, poll_fn *on_ready, void *owner);
void http_poll_done(struct http_poll *p);
// Must have succeeded before the first socket is watched. Errors: ERR_IO, if no descriptor is left.
bool http_poll_open(struct http_poll *p, struct err *err);

void http_poll_set(struct http_poll *p, int fd, int events); // POLL_READ, POLL_WRITE; 0: stop
// Stops reporting an idle keep-alive connection. It stays watched until it becomes readable,
// because the next request usually comes first and then needs no system call.
void http_poll_set_idle(struct http_poll *p, int fd);
