// SPDX-License-Identifier: Apache-2.0
// peer_cursor.h: one peer's position in one channel's change log, and the batch that is being sent
// to it.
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
// A cursor that lags beyond the log's limit jumps to its end, and the peer gets the full state. On
// a link, each batch has the updates first and then a piece of the full state, so the transfer
// delays no update and is never in memory as a whole.
#pragma once
#include "gossip/cluster.h"
#include "gossip/replication/query.h"

// A batch holds up to this many bytes of updates, and up to this many again of a full state.
#define BATCH_BYTES_MAX ((size_t)256 << 10)

struct peer;
struct session;

enum cursor_state {
    CURSOR_OFF, // the peer lacks the channel's capability
    CURSOR_IDLE,
    CURSOR_ON_LINK,
    CURSOR_ON_STREAM,
    CURSOR_RETRY,
};

// What must be sent to the peer after the current transfer of the full state.
enum state_due {
    DUE_NOTHING,
    DUE_STATE,    // the local full state
    DUE_EXCHANGE, // the local full state, and a request for the peer's
};

enum state_transfer {
    TRANSFER_NONE,
    TRANSFER_STARTED, // the peer has not yet acknowledged any batch of the full state
    TRANSFER_RUNNING,
};

struct batch {
    struct buf records;
    uint8_t flags;   // enum link_frame_flag
    bool is_full;    // more updates were waiting
    bool ends_state; // it holds the last records of a full state
    mono_ns sent_at;
};

struct peer_cursor {
    struct peer *peer;
    struct channel *channel;
    struct list node; // in channel.cursors
    enum cursor_state state;
    uint64_t acked, sent; // the change log positions up to which changes are acknowledged, and sent
    struct batch batch;   // empty while idle

    struct session *stream;    // while CURSOR_ON_STREAM
    mono_ns stream_not_before; // the earliest time to open the next stream
    uint32_t failed_streams;   // failures since the last stream that succeeded

    enum state_due due;
    enum state_transfer transfer;
    struct map_walk walk; // the position of the full state's transfer

    struct waiter merged; // woken when the peer's batch is merged and can be acknowledged
    struct cursor_query query;
};

// Starts replicating the channel to the peer, from the end of the change log. If the channel uses
// only links, the two peers also exchange their full states.
void peer_cursor_open(struct peer_cursor *pc, struct peer *p, struct channel *ch);
void peer_cursor_close(struct peer_cursor *pc); // unacknowledged updates count as dropped
// Call when the peer has restarted: it needs a new full state, and none of the pending updates.
void peer_cursor_restart(struct peer_cursor *pc);

// Sends a batch if one is due. Returns when to call again, or MONO_NEVER to wait for peer_schedule.
mono_ns peer_cursor_send(struct peer_cursor *pc);
// Returns whether a full batch is under way, which holds back the channels of lower priority.
bool peer_cursor_has_backlog(const struct peer_cursor *pc);
bool peer_cursor_has_batch(const struct peer_cursor *pc); // a batch is under way or due
bool peer_cursor_is_behind(const struct peer_cursor *pc); // an update is unacknowledged

void peer_cursor_skip(struct peer_cursor *pc);   // skips the changes that the peer does not need
void peer_cursor_resync(struct peer_cursor *pc); // exchanges full states in both directions
// Drops the waiting changes, and exchanges full states.
void peer_cursor_overflow(struct peer_cursor *pc);

// These handle the peer's frames. They return false if the frame is unexpected, or if there is no
// room for it.
bool peer_cursor_on_ack(struct peer_cursor *pc, struct err *err);
bool peer_cursor_on_batch(struct peer_cursor *pc, uint8_t flags, str records, struct err *err);
void peer_cursor_on_link_closed(struct peer_cursor *pc);

struct cluster_lag peer_cursor_lag(const struct peer_cursor *pc);
