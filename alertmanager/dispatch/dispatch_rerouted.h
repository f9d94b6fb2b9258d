// SPDX-License-Identifier: Apache-2.0
// dispatch_rerouted.h: makes sure that alerts which were notified as firing are also notified as
// resolved, after an edit of the configuration has moved them to other groups.
//
// A pager identifies an incident by the group key, which contains the route's matchers and the
// group labels. Suppose that an alert is paged at 10:00, and its route's matchers are edited at
// 10:05. Upstream pages again under the new key, and never sends "resolved" under the former key.
//
// Tocsin's ledger has a record for each group key and destination (the URL, address or channel of
// an integration). The record says what the destination has received and is still owed. A "rerouted
// incident" is a record with alerts that are still open there, but are no longer routed to that
// group. One group at a time flushes the record, together with those rerouted alerts:
//
//   1. If the route still exists and has other alerts, the group with the record's key does that.
//   2. If the route is gone, the "heir" does. That is a group with the same labels, receiver and
//      destination that has one of the alerts. It continues the incident under the former key, and
//      sends nothing again.
//   3. Otherwise the incident's own group does. That group has no entries, and only sends what the
//      destination is still owed.
//
// A receiver with another name may reach other people at the same destination. If an alert is now
// routed to such a receiver, that receiver takes over what the former receiver was owed. It is also
// notified of the firing alerts again.
//
// Nothing of this is stored: every dispatcher derives it from the ledger and the alerts.
#pragma once
#include "alertmanager/dispatch/dispatch_internal.h"
#include "base/core/hash.h"
#include "notify/ledger/ledger_wire.h"

struct rerouted_incident {
    struct ledger_record *record;          // a reference
    const struct integration *integration; // NULL: the destination has left the receiver
    const struct route *home; // the route of the record's group key; NULL if it was removed
    const struct route *heir; // the route whose group took over the record; NULL: none
    struct group *group;      // a group without alerts, made for this incident; it owns this struct
    struct map alerts;        // references to the alerts' struct labels
};

// Returns whether a group continues with the ledger record under its own key (`own`, which may be
// NULL), instead of taking over the record of `o`.
bool rerouted_yields_to(const struct rerouted_incident *o, const struct ledger_record *own);
// Returns the ledger record that has g's group key and o's destination, or NULL.
struct ledger_record *group_own_record_beside(const struct group *g,
                                              const struct rerouted_incident *o);
// Returns the regular group that flushes o's ledger record, which is the group with the record's
// key or the heir. Returns NULL if there is no such group.
struct group *rerouted_find_host(const struct rerouted_incident *o);
// Returns the receiver's integration with the record's destination, or NULL.
const struct integration *integration_in(const struct config_receiver *receiver,
                                         const struct ledger_record *r);
void rerouted_add_alert(struct rerouted_incident *o, struct labels *labels);
void rerouted_search_soon(struct dispatcher *d);

// ---- for the maps of struct rerouted_incidents -------------------------------------------------

static inline uint64_t rerouted_hash(const struct labels *group_labels, uint64_t destination)
{
    return hash_mix(labels_hash(group_labels), ledger_identity(destination));
}

static inline bool has_record(const void *item, const void *record)
{
    return ((const struct rerouted_incident *)item)->record == record;
}
