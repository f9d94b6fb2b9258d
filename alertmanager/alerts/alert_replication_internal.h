// SPDX-License-Identifier: Apache-2.0
// alert_replication_internal.h: what alert_replication.c (changes), alert_replication_expiry.c
// (queries before an expiry) and alert_replication_routing.c (which peers are alike) share.
#pragma once
#include "alertmanager/alerts/alert_replication.h"
#include "base/text/codec/digest.h"

#define EXPIRY_ROUND_INTERVAL DUR_SECONDS(1)
#define EXPIRY_LEAD           DUR_SECONDS(3) // a round's interval plus the timeout of its query
// A peer may have made its last query this long before an alert's endsAt, so a resend within that
// time is forwarded.
#define EXPIRY_QUERIED_WITHIN (EXPIRY_LEAD + DUR_SECONDS(1) + CLOCK_TOLERANCE)

enum expiry_state {
    EXPIRY_OFF,      // there are no peers
    EXPIRY_WAITING,  // waits for the next round
    EXPIRY_RESUMING, // waits after a pause for the peers to reconnect
    EXPIRY_SCANNING, // looks for alerts that are due for a query, in slices
    EXPIRY_QUERYING,
};

struct expiry {
    enum expiry_state state;
    uint32_t *check_at_s; // by labels_number: the Unix time at which to check the alert again
    size_t count;
    size_t cursor;    // this round's position in check_at_s
    time_ns began_at; // the start of this round
    mono_ns began_mono;
    uint64_t clock_jumps; // the store's count of clock jumps at that time
    struct buf query;
    struct timer timer;
    struct waiter waiter;
};

struct routing {
    struct config *config;        // a reference; NULL: no configuration is active yet
    uint64_t routes, recipients;  // as in struct alert_replica
    uint8_t digest[SHA256_BYTES]; // the input of the slow hash `recipients`; never sent
    mono_ns rollout_until;
    struct timer timer; // rereads the receivers' files
};

struct alert_replication {
    struct alert_replication_options opt;
    struct channel *channel;
    struct cluster_watch watch;
    struct routing routing;
    mono_ns other_routes_logged_at, too_large_logged_at; // 0: never
    struct expiry expiry;
    mono_ns texts_second; // the second in which texts_sent annotation changes were sent
    uint32_t texts_sent;
    struct buf record, framed;
    struct arena scratch;
    struct alert_replication_stats stats;
};

#define QUERY_RECORD_BYTES_MAX ((size_t)128 << 10) // a larger one is sent without its annotations

// Appends the stored alert's length-prefixed record for a query. Returns false if it is too large.
bool replication_put_query_record(struct alert_replication *r, const struct alert *a,
                                  struct buf *out);

void routing_init(struct alert_replication *r);
void routing_done(struct alert_replication *r);

void expiry_start(struct alert_replication *r); // does nothing if it is running
void expiry_stop(struct alert_replication *r);
// Call when `a` has changed.
void expiry_check_again(struct alert_replication *r, const struct alert *a);
