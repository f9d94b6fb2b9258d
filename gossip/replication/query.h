// SPDX-License-Identifier: Apache-2.0
// query.h: channel_query, and the response to a peer's. Both travel on the peer's link.
#pragma once
#include "base/env/env.h"
#include "gossip/channel.h"

struct frame;
struct peer_cursor;

// The latest query of a channel.
struct query {
    uint32_t id;
    struct buf records;  // until it ends
    struct list waiters; // one, or none if it was removed
    struct timer timer;  // its end; set while it runs
};

enum peer_query_state {
    QUERY_NONE,
    QUERY_DUE,  // waits for the link
    QUERY_SENT, // until the response is merged
};

// One peer's part in it.
struct peer_query {
    enum peer_query_state state;
    bool is_awaited;
    struct waiter merged; // for the response
};

void query_init(struct channel *ch);
void query_done(struct channel *ch);

void query_send(struct peer_cursor *pc);         // if it is due; the link is open
void query_resend(struct peer_cursor *pc);       // the link is gone: the next one carries the query
void query_stop_waiting(struct peer_cursor *pc); // the peer is suspect or unreachable
void query_forget(struct peer_cursor *pc);       // the cursor closes

// Frames of the peer. False: the frame is too long, or there is no room for it.
bool query_respond(struct peer_cursor *pc, const struct frame *f, struct err *err);
bool query_on_response(struct peer_cursor *pc, const struct frame *f, struct err *err);
