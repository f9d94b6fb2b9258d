// SPDX-License-Identifier: Apache-2.0
// alert_replication_internal.h: declarations shared by alert_replication.c (sends and merges
// alerts), alert_replication_expiry.c (queries the peers before an alert expires),
// alert_replication_routing.c (hashes the routes and recipients), alert_replication_rollout.c
// (learns which configurations the peers have) and alert_replication_deferred.c (keeps the replicas
// that wait for a hash).
#pragma once
#include "alertmanager/alerts/alert_replica.h"
#include "alertmanager/alerts/alert_replication.h"
#include "alertmanager/alerts/recipient_hashes.h"
#include "base/core/errors/complaint.h"
#include "base/text/codec/digest.h"

#define EXPIRY_ROUND_INTERVAL DUR_SECONDS(1)
// How long before an alert's endsAt the peers are queried for the last time: the interval between
// rounds plus the timeout of a query.
#define EXPIRY_LEAD DUR_SECONDS(3)
// A resend that arrives less than this before the alert's endsAt is forwarded to the peers, because
// they may already have made their last query for the alert.
#define EXPIRY_QUERIED_WITHIN (EXPIRY_LEAD + DUR_SECONDS(1) + CLOCK_TOLERANCE)

enum expiry_state {
    EXPIRY_OFF,      // there are no peers
    EXPIRY_WAITING,  // waits for the next round
    EXPIRY_RESUMING, // the process was paused, and waits for the peers to reconnect
    EXPIRY_SCANNING, // looks for alerts that are due for a query, over several loop iterations
    EXPIRY_QUERYING,
};

struct expiry {
    enum expiry_state state;
    // When to check each alert next, in Unix seconds; indexed by labels_number.
    uint32_t *check_at_s;
    size_t count;
    size_t cursor;    // the next index in check_at_s that the current round examines
    time_ns began_at; // the start of this round
    mono_ns began_mono;
    bool has_reached_all; // throughout this round
    uint64_t clock_jumps; // alerts_stats.clock_jumps at the start of this round
    struct buf query;
    struct timer timer;
    struct waiter waiter;
};

struct routing {
    struct config *config;        // a reference; NULL: no configuration is active yet
    uint64_t routes, recipients;  // the two hashes that peers compare before they merge alerts
    uint8_t digest[SHA256_BYTES]; // the SHA-256 from which `recipients` is computed; never sent
    mono_ns rollout_until;
    struct timer timer; // rereads the receivers' files

    struct recipient_hashes receivers;
    struct route_list matched;
    bool takes_quick_hashes; // gossip was authenticated at the start
};

// A configuration is named by its hash, routes ^ recipients.
struct known_configs {
    uint64_t present, previous; // `previous` is 0 until the first change
};

struct other_config {
    uint64_t peer;              // a hash of its name
    uint64_t present;           // the configuration that the peer has
    struct known_configs bases; // those to which its replicas can refer
};

struct rollout {
    struct channel *channel; // announces `own`
    struct known_configs own;
    VEC(struct other_config) others; // the last announcement of each peer that has differed
    mono_ns differs_at;              // when a peer last announced another one; 0: none differs
    struct timer timer;
};

// How a recipient's missing hash is computed. HASH_QUICKLY takes the quick hash instead.
enum hashing { HASH_ON_WORKER, HASH_NOW, HASH_QUICKLY };

struct deferred {
    VEC(bool) is_unsent; // the stored alerts to send again; indexed by labels_number
    size_t unsent_from;  // no lower number is unsent
    struct list queue;   // received records
    size_t queue_bytes;
    enum hashing hashing; // HASH_NOW during a shutdown
    struct timer timer;
};

struct alert_replication {
    struct alert_replication_options opt;
    struct channel *channel, *owed_pages_channel;
    struct cluster_watch watch;
    struct timer reach_timer;
    struct routing routing;
    struct rollout rollout;
    struct deferred deferred;
    struct complaint other_routes_complaint, too_large_complaint;
    struct expiry expiry;
    // The monotonic second for which texts_sent counts forwarded annotation changes.
    mono_ns texts_second;
    uint32_t texts_sent;
    struct buf record, framed, owed_pages;
    struct arena scratch;
    struct alert_replication_stats stats;
};

struct incoming {
    const struct channel_source *from;
    struct buf *response; // the response to a peer's query; NULL if the records are not a query
    bool has_owed_pages;  // each record begins with them
    size_t changed;
};

// Where a peer sends an alert, compared with this peer.
enum routing_match {
    ROUTING_ALIKE,
    ROUTING_SAME_RECIPIENTS, // the matchers or group_by of the routes differ
    ROUTING_DIFFERENT,
    ROUTING_UNKNOWN, // a hash is missing
};

// In a query, an alert that is larger than this is sent without its annotations.
#define QUERY_RECORD_BYTES_MAX ((size_t)128 << 10)

// Appends the stored alert's length-prefixed record for a query. Returns false if it is too large.
bool replication_put_query_record(struct alert_replication *r, const struct alert *a,
                                  struct buf *out);
void replication_send_with_owed_pages(struct alert_replication *r, const struct alert *a);
// Returns false if a hash is missing. The replica is then not taken, but a query gets its response.
bool replication_merge_record(struct alert_replication *r, struct incoming *in, str record,
                              struct err *err);

void routing_init(struct alert_replication *r);
void routing_done(struct alert_replication *r);
// Returns whether routing_describe has the hashes that it needs for this alert.
bool routing_prepare(struct alert_replication *r, const struct alert *a, enum hashing hashing);
// Returns false if a hash is missing. Only peers with the same configuration then take the replica.
bool routing_describe(struct alert_replication *r, struct alert_replica *replica);
// Describes a replica by the receivers' own hashes, which routing_has_added_integrations needs.
void routing_describe_handed_over(struct alert_replication *r, struct alert_replica *replica);
enum routing_match routing_compare(struct alert_replication *r,
                                   const struct alert_replica *replica);
// Returns whether the alert has the same recipients here as at the peer, except that one receiver
// has one or two more integrations here. The first call for a receiver computes slow hashes.
bool routing_has_added_integrations(struct alert_replication *r,
                                    const struct alert_replica *replica);

void rollout_init(struct alert_replication *r);
void rollout_done(struct alert_replication *r);
// Announces a changed configuration, and exchanges the alerts again.
void rollout_set_config(struct alert_replication *r, uint64_t config);
// Returns a configuration that this peer and each peer that differs has, or had before its last
// change. Returns 0 if there is none.
uint64_t rollout_common_base(const struct rollout *x);

void deferred_init(struct alert_replication *r);
void deferred_done(struct alert_replication *r);
bool deferred_is_full(const struct deferred *d);
void deferred_add_alert(struct deferred *d, const struct alert *a);
void deferred_add_record(struct deferred *d, const struct incoming *in, str record);
void deferred_retry(void *replication); // call it when a hash has been computed

void expiry_start(struct alert_replication *r); // does nothing if it is running
void expiry_watch_reach(void *replication);     // calls alerts_set_reach, now and every second
void expiry_stop(struct alert_replication *r);
// Makes the next round recompute when `a` is due for a query. Call it when `a` has changed.
void expiry_check_again(struct alert_replication *r, const struct alert *a);
