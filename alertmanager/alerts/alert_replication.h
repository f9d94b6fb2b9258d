// SPDX-License-Identifier: Apache-2.0
// alert_replication.h: Tocsin peers share their alerts, so that a sender may post to any one.
//
//   post ─► alerts ── a start or a resolution ─────► channel ─► peers: merge, and relay what is new
//             └────── endsAt comes near ─── query ─► channel ─► peers: respond if theirs is later
//
// A resend that only moves endsAt is not forwarded, so senders that post to every peer cause no
// traffic between the peers. A peer that gets no resends asks the others for a later endsAt when
// half of the time from the last post to endsAt has passed, and again just before endsAt. The alert
// does not count as expired until the peers have responded.
//
// A peer accepts an alert only if both peers send it to the same recipients, because some clusters
// share only silences.
//
// Owed pages would then be lost in a rollout that also edits the routes. So for 10 minutes after
// its start or an edit, a peer accepts an alert with owed pages from a peer with other routes, in
// two cases. Escalations and fallbacks are not compared in either case.
//
// - The alert has the same receivers on both peers, with the same recipients. A resolved alert is
//   then accepted even without owed pages.
// - One of those receivers has one or two more integrations here, and the other peer is leaving
//   while its destination fails. An owed page is adopted only for its own destination.
//
// Thread: core. Memory: 4 bytes per alert, while there are peers.
#pragma once
#include "alertmanager/alerts/alerts.h"
#include "alertmanager/config/config.h"
#include "gossip/cluster.h"

struct alert_replication;

struct alert_replication_options {
    struct env *env;
    struct label_store *labels;
    struct alerts *alerts; // must outlive the alert_replication
    struct cluster *cluster;
    // Encode and merge what is owed for a stored alert. put_owed_pages returns whether a new peer
    // needs the alert for that, and merge_owed_pages false for bad input.
    bool (*put_owed_pages)(void *owner, const struct alert *a, struct buf *out);
    bool (*merge_owed_pages)(void *owner, struct alert *a, str owed_pages, time_ns epoch);
    // Returns whether the peer that owes these pages is leaving, and has failed to deliver one.
    bool (*are_handed_over)(str owed_pages);
    // Called for a peer's copy of the stored alert's current episode, with its start by that peer's
    // clock.
    void (*on_peer_episode)(void *owner, struct alert *copy, time_ns began_at);
    void *owner;
};

struct alert_replication_stats {
    uint64_t sent;      // alerts sent to peers; a broadcast counts once
    uint64_t queried;   // alerts that were included in a query
    uint64_t too_large; // alerts that were too large to be sent
    // Alerts received from peers are counted by outcome, in this line and the next. `taken`:
    // stored; `known`: not stored, usually because the local copy is as new.
    uint64_t taken, known;
    uint64_t other_routes, over_limit, malformed;
};

// Registers the channel, so call it before cluster_join.
struct alert_replication *alert_replication_new(const struct alert_replication_options *opt);
void alert_replication_free(struct alert_replication *r); // before the cluster; NULL is fine

// Sets the active configuration. Whenever its routes or recipients change, which includes the
// contents of a receiver's *_file, slow_hash runs once and all alerts are exchanged with the peers
// again.
void alert_replication_set_config(struct alert_replication *r, struct config *config);

// Sends the owed pages with their alert, which a peer may lack or have dropped.
void alert_replication_send_owed_pages(struct alert_replication *r, const struct alert *a,
                                       str owed_pages);

// Sends and merges the replicas that wait for a hash, and lets no others wait. It may block for
// seconds. Call it when a shutdown begins, while merge_owed_pages still has an effect.
void alert_replication_finish(struct alert_replication *r);

const struct alert_replication_stats *alert_replication_stats(const struct alert_replication *r);
