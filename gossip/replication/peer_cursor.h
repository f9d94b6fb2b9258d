// SPDX-License-Identifier: Apache-2.0
// peer_cursor.h: how far one peer is in one channel, and the batch on its way there.
//
//        change log:   first ······ acked ── in the batch ── sent ── waiting ── end
//
// One batch is under way at a time; what is broadcast meanwhile forms the next one. A batch travels
// on the peer's link if that is open, otherwise on a memberlist stream of its own, and is kept
// until it is acknowledged:
//
//   CURSOR_OFF ◄─► CURSOR_IDLE ─► CURSOR_ON_LINK or CURSOR_ON_STREAM ─ acknowledged ─► CURSOR_IDLE
//                                        ▲               │ failed
//                                        └─ CURSOR_RETRY ◄┘
//
// A cursor that falls off the log jumps to its end, and the peer gets the full state. On a link the
// full state fills batches behind the updates, so it delays none and is never in memory as a whole.
#pragma once
#include "gossip/cluster.h"
#include "gossip/replication/query.h"

#define BATCH_BYTES_MAX ((size_t)256 << 10) // of updates, and as much again of a full state

struct peer;
struct session;

enum cursor_state {
    CURSOR_OFF, // the peer lacks the channel's capability
    CURSOR_IDLE,
    CURSOR_ON_LINK,
    CURSOR_ON_STREAM,
    CURSOR_RETRY,
};

// What is owed to the peer once the present transfer has ended.
enum state_due {
    DUE_NOTHING,
    DUE_STATE,    // our full state
    DUE_EXCHANGE, // and a request for the peer's
};

enum state_transfer {
    TRANSFER_NONE,
    TRANSFER_STARTED, // the peer has acknowledged none of it
    TRANSFER_RUNNING,
};

struct batch {
    struct buf records;
    uint8_t flags;   // enum frame_flag
    bool is_full;    // more updates were waiting
    bool ends_state; // it holds the last records of a full state
    mono_ns sent_at;
};

struct peer_cursor {
    struct peer *peer;
    struct channel *channel;
    struct list node; // in channel.cursors
    enum cursor_state state;
    uint64_t acked, sent; // positions in the change log
    struct batch batch;   // empty while idle

    struct session *stream;    // while CURSOR_ON_STREAM
    mono_ns stream_not_before; // spacing, or backoff
    uint32_t failed_streams;   // since the last one that succeeded

    enum state_due due;
    enum state_transfer transfer;
    struct map_walk walk; // of the transfer

    struct waiter merged; // for the peer's own batch, which we then acknowledge
    struct peer_query query;
};

// Starts at the end of the log. For a channel that needs a link, an exchange of states is due.
void peer_cursor_open(struct peer_cursor *pc, struct peer *p, struct channel *ch);
void peer_cursor_close(struct peer_cursor *pc); // what is unacknowledged counts as dropped
// The peer's new process needs a full state from its start, and none of the updates so far.
void peer_cursor_restart(struct peer_cursor *pc);

// Sends a batch if one is due. Returns when to call again; MONO_NEVER: an event will say.
mono_ns peer_cursor_send(struct peer_cursor *pc);
// Does a full batch under way hold lower priorities back?
bool peer_cursor_has_backlog(const struct peer_cursor *pc);
bool peer_cursor_has_batch(const struct peer_cursor *pc); // one is under way, or will be
bool peer_cursor_is_behind(const struct peer_cursor *pc); // an update is unacknowledged

void peer_cursor_skip(struct peer_cursor *pc);     // passes the changes that the peer does not need
void peer_cursor_resync(struct peer_cursor *pc);   // full states, in both directions
void peer_cursor_overflow(struct peer_cursor *pc); // gives up the waiting changes, and resyncs

// Frames of the peer. False: the frame is out of turn, or there is no room for it.
bool peer_cursor_on_ack(struct peer_cursor *pc, struct err *err);
bool peer_cursor_on_batch(struct peer_cursor *pc, uint8_t flags, str records, struct err *err);
void peer_cursor_on_link_closed(struct peer_cursor *pc);

struct cluster_lag peer_cursor_lag(const struct peer_cursor *pc);
