// SPDX-License-Identifier: Apache-2.0
// swim.h: SWIM membership with Lifeguard, with the same messages as memberlist.
//
// The inputs are packets, streams, timers, and calls from cluster.c. The outputs are packets and
// streams through the transport, and calls of swim_ops. Every input runs to completion on the core
// thread. Only gossip/ and its tests access struct swim.
//
//   swim.c       the handlers of alive, suspect and dead messages; leaving
//   ingest.c     incoming packets
//   gossip.c     outgoing packets, and spreading updates
//   probe.c      the failure detector
//   session.h    one exchange on a stream
//   pushpull.c   exchanging full states
//
// Memory: there are limits on members (member.h), queues (broadcast.h), open streams and their
// input, and relayed pings.
#pragma once
#include "base/env/waiter.h"
#include "gossip/membership/broadcast.h"
#include "gossip/membership/keyring.h"
#include "gossip/membership/member.h"
#include "gossip/membership/transport.h"
#include "gossip/replication/summary.h"

// A dead member still gets updates for this long, since it may be alive.
#define GOSSIP_TO_DEAD    DUR_SECONDS(30)
#define INDIRECT_CHECKS   3
#define MEMBER_MULTIPLIER 4  // broadcast_limit's multiplier for membership updates
#define FAIR_MEMBERS_MAX  32 // Up to this many members, every message is sent to every member.
#define GOSSIP_BURST_MAX  8  // the most packets to one member per gossip tick
// If more messages than this are queued, each goes to every member once instead of twice.
#define BACKLOG_LONG     256
#define RELAYS_MAX       256
#define PAUSE_MIN        DUR_MS(250) // a tick that is this late means that the process was paused
#define STREAMS_OPEN_MAX 256         // the most accepted streams that may be open at once
// The most bytes that may be received and not yet decoded, over all streams.
#define STREAMS_HELD_BYTES_MAX ((size_t)256 << 20)

enum { VSN_PMIN, VSN_PMAX, VSN_PCUR, VSN_DMIN, VSN_DMAX, VSN_DCUR }; // indexes into Vsn
extern const uint8_t SWIM_VSN[VSN_BYTES]; // the local protocol versions: 1 5 2 0 0 0

struct swim_options {
    str name; // borrowed, like `label`
    str label;
    dur_ns gossip_interval;
    dur_ns pushpull_interval;
    dur_ns tcp_timeout;
    dur_ns probe_timeout;
    dur_ns probe_interval;
    unsigned user_multiplier; // broadcast_limit's multiplier for user messages
    unsigned gossip_nodes;    // receivers per tick
};

enum state_request {
    WANTS_NEWEST,  // as much as fits, the newest records first
    WANTS_BUCKETS, // the records in the requested hash buckets (summary.h)
    WANTS_SUMMARY, // only a summary of all records
};

// The local states, encoded for another member. The struct is embedded in the object that waits for
// them, which cancels with list_remove(&s->waiter.node).
struct local_state {
    struct waiter waiter;   // woken when `bytes` are complete
    struct buf bytes;       // a FullState (envelope.h), which the waiter may take
    bool is_partial;        // a request for some records, or its response; not a full exchange
    bool skips_compression; // the receiver prefers an uncompressed message
    enum state_request wants;
    struct buckets buckets;
    uint64_t number; // private to the state writer
};

struct swim_ops {
    // Called when a member becomes alive that was unknown, dead or had left.
    void (*on_join)(void *owner, struct member *m);
    void (*on_leave)(void *owner, struct member *m);   // it has died or left
    void (*on_update)(void *owner, struct member *m);  // its meta data changed
    void (*on_suspect)(void *owner, struct member *m); // it became suspect, or alive again
    void (*on_conflict)(void *owner, struct member *m, const struct addr *other);
    // `from` is NULL if it is unknown.
    void (*on_user)(void *owner, str message, struct member *from);
    void (*on_ack)(void *owner, uint32_t seq_no); // acknowledges a swim_send_acked
    // Writes the local state for a member that has sent the state `remote`, which is empty if this
    // node dialled. Returns true if it is complete at once; the waiter is then not woken.
    bool (*local_state)(void *owner, str remote, struct local_state *ret);
    // Merges a received state. `home` holds its bytes and may be taken over. Returns false if there
    // is no room for it now.
    bool (*remote_state)(void *owner, str state, struct buf *home, struct member *from);
    void (*on_left)(void *owner); // the leave message has been sent to all members
    // An accepted stream began with LINK_MARKER. The contract is that of
    // transport_events.on_stream.
    void (*on_link)(void *owner, struct stream *stream, const struct addr *from, str head);
};

// err->code is ERR_NONE on success.
typedef void swim_done_fn(void *owner, const struct err *err);

struct session;

struct probe {
    struct member *target; // NULL: idle
    uint32_t incarnation;  // the target's incarnation when the probe began
    uint32_t seq_no;
    mono_ns sent_at;
    mono_ns deadline;
    unsigned nacks_expected;
    unsigned nacks;
    bool is_indirect; // the direct ping got no ack in time
    bool is_reached_over_tcp;
    struct session *tcp;
    struct timer timer; // starts the probe's next step
};

struct swim {
    struct env *env;
    struct log log;
    struct swim_options options;
    const struct swim_ops *ops;
    void *owner;
    struct transport *transport; // NULL before swim_start

    struct members members;
    struct member *self;
    struct broadcast_queue queue; // membership updates, keyed by the member's name
    struct broadcast_queue user_queue;
    unsigned awareness;
    uint32_t seq_no; // the last sequence number used
    bool is_leaving;

    struct timer gossip_timer;
    mono_ns gossip_due;
    mono_ns woke_at; // when the last pause ended
    uint32_t gossip_round;
    uint64_t burst; // counts the runs of consecutive packets to one member

    struct probe probe;
    struct timer probe_ticker;
    mono_ns next_probe_tick;
    bool is_probe_due; // a tick came while a probe was under way
    size_t probe_index;
    struct list relays; // pings on behalf of others

    struct timer pushpull_timer;
    struct timer sync_timer; // starts exchanges with members that joined or returned

    struct list sessions;
    size_t accepted_count;
    size_t held_bytes;

    struct keyring *keyring;      // NULL: nothing is encrypted; borrowed, may be replaced
    struct rejections rejections; // limits the warnings about wrong keys

    struct arena scratch; // cleared for each packet and tick
    uint64_t packets_rejected;
    uint64_t streams_rejected;
    uint64_t members_rejected;
    uint64_t secrets_rejected;           // packets and streams that no local key decrypts
    uint64_t user_sent, user_sent_bytes; // transmissions of user messages in packets
};

// Their owner argument is the struct swim.
extern const struct transport_events swim_transport_events;

struct swim *swim_new(struct env *env, const struct swim_options *options,
                      const struct swim_ops *ops, void *owner);
void swim_free(struct swim *s);

// Makes this node alive at the advertised address, and starts all timers. Takes the transport;
// without one, as in tests, nothing is sent.
void swim_start(struct swim *s, struct transport *takes, const struct addr *advertise);

// Changes this node's meta data, which is empty at first, and gossips the change.
void swim_set_meta(struct swim *s, str meta);
void swim_put_alive(const struct swim *s, struct buf *out); // this node's alive message

// Gossips that this node leaves. ops->on_left is called when the message has been sent to all
// members, or at once if there are none.
void swim_leave(struct swim *s);

// Queues a user message for all members. known_to has the bits of those that already have it.
void swim_broadcast_user(struct swim *s, str message, uint64_t known_to);

// Sends a user message to one member at once, in a packet with a ping. An ack with seq_no, which
// the caller takes from s->seq_no, confirms that it has arrived.
void swim_send_acked(struct swim *s, const struct member *to, str update, uint32_t seq_no);
// Returns whether updates are sent to the member: it is another live member, or has died within
// GOSSIP_TO_DEAD.
bool swim_wants_updates(const struct swim *s, const struct member *m);

// ---- sessions (session.c, pushpull.c) -----------------------------------------------------------

// Exchanges states with the peer at that address.
struct session *swim_pushpull(struct swim *s, const struct addr *to, bool join,
                              swim_done_fn *on_done, void *owner);

// Like swim_pushpull, but sends a request for records (envelope.h) instead of the local state.
// Takes the request's bytes.
struct session *swim_request(struct swim *s, const struct addr *to, struct buf *takes,
                             swim_done_fn *on_done, void *owner);

// Sends a large user message on a stream. It is done when the other side has read it and closed.
struct session *swim_send_user(struct swim *s, const struct addr *to, str message,
                               swim_done_fn *on_done, void *owner);
void session_cancel(struct session *session); // on_done will not be called; NULL is fine

// ---- shared by the files of this directory, and by tests ----------------------------------------

void swim_alive(struct swim *s, const struct msg_alive *a);
void swim_suspect(struct swim *s, const struct msg_suspect *m);
void swim_dead(struct swim *s, const struct msg_suspect *m);
// Marks the members at that address as having left, so that their names may return at another
// address.
void swim_give_up(struct swim *s, const struct addr *addr);

// Merges a member table from a push/pull. Nothing changes if the protocol versions are
// incompatible.
bool swim_merge(struct swim *s, const struct msg_state *states, size_t count, struct err *err);

// Counts a message that no local key decrypts, and logs that once per address and minute.
void swim_reject_secret(struct swim *s, const struct addr *from, const struct err *err);

void swim_on_packet(struct swim *s, const struct addr *from, str packet);
// Sends a packet with the message, and with queued updates for that receiver in the remaining room.
void swim_send(struct swim *s, const struct addr *to, struct member *target, str message);
void swim_send_packet(struct swim *s, const struct addr *to, str message, bool has_crc);
void gossip_tick(void *owner);
mono_ns swim_woke_at(struct swim *s); // when the last pause of the process ended; 0: never
void swim_reap(struct swim *s);
bool member_speaks_crc(const struct member *m);

void probe_init(struct swim *s);
void probe_start(struct swim *s);
void probe_stop(struct swim *s);
void probe_forget(struct swim *s, const struct member *m); // call before `m` is freed
// Sends a ping together with the suspicion, so that the suspect can refute it.
void probe_remind(struct swim *s, const struct member *suspect, uint32_t seq_no);
void probe_on_ping(struct swim *s, const struct addr *from, str body);
void probe_on_indirect_ping(struct swim *s, const struct addr *from, str body);
void probe_on_ack(struct swim *s, uint32_t seq_no);
void probe_on_nack(struct swim *s, uint32_t seq_no);
void swim_put_ping(struct swim *s, struct buf *out, str node, uint32_t seq_no);

void pushpull_init(struct swim *s);
void pushpull_start(struct swim *s);
void pushpull_stop(struct swim *s);
void pushpull_wanted(struct swim *s, struct member *m); // `m` has joined or returned
// Returns whether a full push/pull that this node has dialled is running with the member.
bool session_is_exchanging(const struct swim *s, const struct member *with);
// Appends the head of a push/pull, which precedes the user state.
void pushpull_put_local(struct swim *s, bool join, str user_state, struct buf *out);

void session_accept(struct swim *s, struct stream *stream, const struct addr *from, str head);
void session_close_all(struct swim *s);
struct session *session_ping(struct swim *s, const struct addr *to, str node, uint32_t seq_no,
                             swim_done_fn *on_done, void *owner);
