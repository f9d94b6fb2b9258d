// SPDX-License-Identifier: Apache-2.0
// accept.h: accepts connections while there are descriptors. Not for other folders.
//
// One loop accepts for every listening socket of this folder. When no descriptor is left it logs
// that and retries; new clients wait in the socket's backlog.
//
// Each client of a web server takes a slot. The slots together get half of the process'
// descriptors, so that its files and its own connections always find some. When the slots or the
// memory budget are used up, the client that has been idle longest is evicted for the next one.
//
// microhttpd touches a connection's whole buffer when it keeps it for another request. Kept
// connections get a quarter of the budget, and the others are closed after their response.
#pragma once
#include "base/env/http_server.h"
#include "base/io/loop/io.h"

#define LISTEN_BACKLOG    4096
#define CLIENT_SLOTS_MAX  8192 // or half of the descriptors, if that is less
#define CLIENT_SLOT_BYTES ((size_t)128 << 10)
#define CLIENT_IDLE_MIN   DUR_SECONDS(1) // before a client may be evicted

struct client_slot {
    struct list link; // env_uv.idle_slots; in no list while the client waits for us
    mono_ns idle_since;
    int fd;
    bool is_kept; // after a response
};

// `e` is the core's in all four.
void slot_acquire(struct env_uv *e, struct client_slot *slot, int fd);
void client_slot_release(struct env_uv *e,
                         struct client_slot *slot); // does not close the descriptor
// From any thread. Idle: we wait for the client. Busy: the client waits for us, or is being closed.
void slot_mark_idle(struct env_uv *e, struct client_slot *slot);
void slot_mark_busy(struct env_uv *e, struct client_slot *slot);

struct acceptor {
    struct env_uv *env;
    int fd; // the listening socket; -1 once it has stopped
    // Takes the descriptor, which does not block. May stop the acceptor, but not free it.
    void (*on_accept)(void *owner, int fd, const struct addr *peer);
    void *owner;
    bool uses_slots;                           // on_accept acquires one for each connection
    struct http_server_counts *counts;         // where failures are counted
    struct list link;                          // env_uv.acceptors
    struct timer retry;                        // set while accepting is paused
    mono_ns failing_since;                     // of a logged failure; 0: none
    mono_ns failure_logged_at, full_logged_at; // 0: never
};

// Bound and listening, or -1 with errno. Of an IPv6 address also for IPv4 where that is possible.
int socket_listen(const struct addr *a, struct addr *ret_bound /* may be NULL */);

void acceptor_start(struct acceptor *a); // the fields from `env` to `counts` are set
void acceptor_stop(struct acceptor *a);  // before the socket is closed; again: nothing
