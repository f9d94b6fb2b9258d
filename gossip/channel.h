// SPDX-License-Identifier: Apache-2.0
// channel.h: replicated states. A channel carries one of them between the peers of a cluster.
//
// A state is a set of records that merges the same way in any order (notification log, silences).
// Records reach a peer in three ways:
//
//   small update   channel_broadcast, at most CHANNEL_SMALL_BYTES_MAX: sent at once in a packet to
//                  every member and resent until acknowledged. A member passes on what is new to it
//   batch          channel_broadcast, for longer updates and bursts of small ones: the waiting
//                  updates of a channel share a stream to each member, oldest first. A batch is
//                  retried with backoff until the member has read it or is gone
//   full state     next/merge, whenever two peers push/pull: on joining, on returning, and once per
//                  push/pull interval with a random member; put together and merged in slices,
//                  over several turns of the event loop
//
// All full states of one exchange have CHANNEL_STATE_BYTES_MAX together: upstream peers take no
// more. Where there is more, the channel that was registered first goes before the others, and of
// each the newest records go. What is left out follows
//
//   to members like us   in further exchanges, which they ask for as soon as they have merged the
//                        first one, until they lack nothing (rest.c)
//   to upstream peers    never at once: only when a record changes, as an update
//
// channel_tell is for short-lived messages that are not part of a state. It sends one datagram to
// each Tocsin peer; the datagram may be lost, late or duplicated, and no peer passes it on.
//
// What a merge learned is broadcast again, unchanged, if it is small: the owner need not care.
// Thread: core. Calls come from inside the event loop, never from inside channel_broadcast.
#pragma once
#include "base/core/buf.h"
#include "base/core/err.h"
#include "base/core/map.h"
#include "base/core/time.h"

struct channel;

#define CHANNEL_SMALL_BYTES_MAX  700                // half of a packet: two fit
#define CHANNEL_UPDATE_BYTES_MAX ((size_t)4 << 20)  // what newer upstream peers read as one record
#define CHANNEL_STATE_BYTES_MAX  ((size_t)20 << 20) // of all states in one exchange
#define CHANNEL_KEY_BYTES_MAX    64

struct channel_record {
    str bytes;    // without a length; until the next call. Empty: nobody needs it any more
    time_ns time; // the newest go first
};

struct channel_ops {
    // The next record of the full state; false: there are no more. Several walks may be under way,
    // and the state changes between two calls: a record that stays comes once all the same. Owners
    // without a map may count in walk->at. NULL for a channel that has updates only.
    bool (*next)(void *owner, struct map_walk *walk, struct channel_record *ret);

    // Merges an update, a full state or some of its records. Hostile input: any bytes may come.
    // *ret_changed is how many records are different now, also when it fails half-way.
    bool (*merge)(void *owner, str data, size_t *ret_changed, struct err *err);
};

// Tells all peers about a change of the local state. `records` is copied. Cheap when there is no
// other member: the first to come gets the full state. Longer than CHANNEL_UPDATE_BYTES_MAX: only
// push/pull will carry it, and the message counts as dropped.
void channel_broadcast(struct channel *ch, str records);

// Tells the other members like us, none of upstream's; merge hears it there. Up to 1100 bytes fit
// into a packet.
void channel_tell(struct channel *ch, str message);
void channel_tell_member(struct channel *ch, str name, str message); // one of them; no name: all

// How many would hear it; *ret_ahead: of these, how many are in front of us.
size_t channel_listeners(const struct channel *ch, size_t *ret_ahead);
