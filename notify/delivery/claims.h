// SPDX-License-Identifier: Apache-2.0
// claims.h: a peer announces that it is sending for a group and destination, and the others wait.
//
// The notification log says what was sent, not what is being sent. With a receiver that is slower
// than the peer timeout, or that recovers from a failure, every peer would send, and a "resolved"
// could overtake a "firing". So the sender takes a claim:
//
//              reason to send ─► does a claim stand in our way? ──yes──► wait, then look afresh
//                                         │ no                             ▲  ▲  ▲  ▲
//   a better claim within CLAIM_WINDOW ◄─ WANTED                           │  │  │  │
//                                         │                                │  │  │  │
//                                        HELD, renewed each second         │  │  │  │
//                                         ├─ delivered ─► the log has it ──┘  │  │  │
//                                         ├─ failed twice, or for a peer      │  │  │
//                                         │  timeout, or given up ► RELEASED ─┘  │  │
//                                         └─ dead or frozen ─► CLAIM_LEASE over ─┘  │
//                                            CLAIM_PATIENCE is over ────────────────┘
//
// Of two that want the same at the same moment the one with fewer failed attempts goes first, then
// the one whose position is lower. So a receiver that fails hears one attempt at a time, from each
// member in turn: another one may reach it, or have better credentials.
//
// A claim is a reason to wait, never one to stay silent: only the log ends a delivery. Whoever has
// news tries at the latest CLAIM_PATIENCE after its turn, later on after so long behind one peer,
// and at least once in each flush, CLAIM_LAST_CALL before its deadline. That is within upstream's
// own worst case, where a message may be as late as the deadline: max(group_interval, 10 s) +
// position × peer timeout.
//
// Between members that know claims; without any there are neither messages nor waits. All may be
// lost, late or doubled: then it is as if there were no claims, or we wait for a lease.
// Thread: core. Wire: docs/wire/gossip.md. Memory: CLAIMS_MAX of ours and CLAIMS_MAX of others,
// about 100 bytes each.
#pragma once
#include "base/core/map.h"
#include "base/core/waiter.h"
#include "notify/delivery/claim_record.h"
#include "notify/notify.h"

#define CLAIM_LEASE           DUR_SECONDS(3) // of others' claims, since we have last heard of them
#define CLAIM_RENEWAL         DUR_SECONDS(1)
#define CLAIM_WINDOW          DUR_MS(300)    // for others to object
#define CLAIM_ASKING          DUR_MS(30)     // between two times that a wanted one is told
#define CLAIM_SPREAD          DUR_MS(20)     // claims that come within this share a message
#define CLAIM_PASS            DUR_SECONDS(1) // who hands over leaves the others so much time
#define CLAIM_FAILURES_MAX    2              // then it does
#define CLAIM_PATIENCE        DUR_SECONDS(60)
#define CLAIM_LAST_CALL       DUR_SECONDS(3)
#define CLAIMS_MAX            16384
#define CLAIM_OWNER_BYTES_MAX 255
#define CLAIM_MESSAGE_BYTES   1024 // a message, unless one claim alone is longer by its frame
#define CLAIM_MESSAGES_MAX    1000 // a second; further ones are dropped, as if the network had

struct claims_out { // to the other members that know claims
    void *owner;
    size_t (*count)(void *owner, size_t *ret_ahead); // ahead: whose position is lower than ours
    void (*send)(void *owner, str message);          // to all of them, at once
};

struct claims_stats {
    uint64_t waits;   // times that a delivery began to wait behind another member's claim
    uint64_t lapsed;  // of these, times that the claim ended by itself
    uint64_t dropped; // claims and messages beyond the limits above
};

struct claims { // one per process
    struct env *env;
    struct claims_out out; // count NULL: nobody listens
    str name;              // ours, as the members know it; borrowed
    dur_ns peer_timeout;
    struct map ours, others;   // by what is told
    struct timer timer;        // for the next renewal or the next end of a lease
    struct timer spread_timer; // for `records`
    struct buf records;
    mono_ns second; // in which `messages` were sent
    uint32_t messages;
    struct claims_stats stats;
};

void claims_init(struct claims *all, struct env *env);
void claims_join(struct claims *all, const struct claims_out *out, str name, dur_ns peer_timeout);
void claims_done(struct claims *all); // ours have ended

// From a peer. Errors: ERR_SYNTAX.
bool claims_receive(struct claims *all, str message, struct err *err);

// Ours; embedded in the delivery. One whose `all` is NULL is nobody's business.
struct claim {
    struct claims *all;
    uint64_t key;         // notify_log_key_id
    struct waiter waiter; // on_done: the claim that we wait behind has changed or ended
    bool has_lapsed;      // it ended by itself: what its owner did may be in others' logs only

    enum claim_state state;
    mono_ns since, announced_at; // taken; heard by the others
    uint32_t failures;           // of all attempts
    uint32_t failures_now;       // since it was taken
};

struct claim_wait {
    mono_ns ready_at; // since when the delivery could send if there were no claims
    mono_ns deadline; // of its flush
};

// Until when to wait for a peer's claim at most; 0: there is none to wait for.
mono_ns claim_must_wait(struct claim *c, struct claim_wait wait);
// The same question without waiting, for a request that is about to be written.
bool claim_is_beaten(const struct claim *c, struct claim_wait wait);

// Before an attempt: makes it ours. Not 0: to be called again after that time, if nothing stands in
// the way by then.
dur_ns claim_take(struct claim *c);
// A request that was handed over has connected after all, and is not beaten: holds the claim again.
void claim_resume(struct claim *c);

// An attempt has failed, the next one may be made at next_at. Returns when it is to be made: later
// where others have their turn first.
mono_ns claim_failed(struct claim *c, mono_ns next_at);

void claim_delivered(struct claim *c); // the others wait for the log's entry, or for the lease
void claim_end(struct claim *c);       // given up, also the waiting; once more is fine
