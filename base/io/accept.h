// SPDX-License-Identifier: Apache-2.0
// accept.h: connections from others, as long as there are descriptors. Not for other folders.
//
// One loop accepts for every listening socket of this folder. Where no descriptor is left it says
// so and tries again until there is one; who comes in the meantime waits in the socket's backlog.
//
// Clients of the web servers are guests: together they may have half of the process' descriptors,
// so that its files and its own connections always find some. When the descriptors or the memory
// budget are used up, the guest that has let us wait for the longest time is sent away, and the
// next one comes in.
//
// microhttpd touches a connection's whole buffer when it keeps it for another request. Kept
// connections get a quarter of the budget, and the others are closed after their response.
#pragma once
#include "base/io/io.h"

#define GUESTS_MAX     8192 // or half of the descriptors, if that is less
#define GUEST_BYTES    ((size_t)128 << 10)
#define GUEST_PATIENCE DUR_SECONDS(1) // nobody is sent away earlier

struct guest {
    struct list link; // env_uv.guests while we wait for it; no list while it waits for us
    mono_ns waits_since;
    int fd;
    bool is_kept; // after a response
};

// `e` is the core's in all four.
void guest_enter(struct env_uv *e, struct guest *g, int fd);
void guest_leave(struct env_uv *e, struct guest *g); // its descriptor is no more the guest's
// These two from any thread.
void guest_await(struct env_uv *e, struct guest *g); // it is to move, and may be sent away
void guest_spare(struct env_uv *e, struct guest *g); // it waits for us, or is about to be closed

struct acceptor {
    struct env_uv *env;
    int fd; // the listening socket; -1 once it has stopped
    // Takes the descriptor, which does not block. May stop the acceptor, but not free it.
    void (*on_accept)(void *owner, int fd, const struct addr *peer);
    void *owner;
    bool has_guests;                   // on_accept makes guests of them
    struct http_server_counts *counts; // where failures are counted
    struct list link;                  // env_uv.acceptors
    struct timer retry;                // set: it accepts nobody for the moment
    mono_ns failing_since;             // and that has been said; 0: it is not
    mono_ns said_failing, said_full;   // when; 0: never
};

// Bound and listening, or -1 with errno. Of an IPv6 address also for IPv4 where that is possible.
int socket_listen(const struct addr *a, struct addr *ret_bound /* may be NULL */);

void acceptor_start(struct acceptor *a); // the fields from `env` to `counts` are set
void acceptor_stop(struct acceptor *a);  // before the socket is closed; again: nothing
