// SPDX-License-Identifier: Apache-2.0
// history_sync.h: every peer pulls the rows that are new in the other peers' histories.
//
//   peer ── HAVE: my database, its last sequence number ──► all peers
//   peer ◄── WANT: the rows after my cursor ── a peer that is behind
//   peer ── EVENTS: some of them ──►           imports them, moves its cursor, and wants more
//
// Each peer records a burst of new alerts itself. The response to a WANT then has only the rows'
// KEYS, and the reader asks again for the blocks with a row that it lacks.
//
// Rows that a peer has imported are offered too, so the cluster keeps the events of a peer that is
// gone, and a new peer gets them all. One message per pair of peers is under way at a time. If a
// notification finishes while its peer shuts down, the others get that event only when the peer
// returns with its volume.
//
// Thread: core. Wire: the channel `his`, with the records that history_sync.c lists. Numbers are
// big-endian. KEYS has one length-prefixed record for each block: its sequence number, and then the
// time, subject and end of each event.
#pragma once
#include "alertmanager/history/history.h"

#define HISTORY_SYNC_PEERS_MAX 64

struct history_sync;

struct history_sync_options {
    struct env *env;
    struct history *history;
    void (*broadcast)(void *owner, str records);      // reaches every live peer
    void (*send)(void *owner, str peer, str records); // sends to one peer; the message may be lost
    void *owner;
};

struct history_sync *history_sync_new(const struct history_sync_options *opt);
void history_sync_free(struct history_sync *s); // after the history has closed; NULL is fine

void history_sync_announce(struct history_sync *s); // call when the database has changed
str history_sync_have(struct history_sync *s);      // the HAVE record, for a new peer; may be empty

// Handles a peer's length-prefixed records, which are untrusted. Error: ERR_SYNTAX.
bool history_sync_receive(struct history_sync *s, str peer, str records, struct err *err);
