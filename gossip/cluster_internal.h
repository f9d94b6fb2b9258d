// SPDX-License-Identifier: Apache-2.0
// cluster_internal.h: what the files of a cluster share; not for others.
//
//   cluster.c      life, settling, leaving, questions, metrics
//   options.c      flags, name, addresses
//   membership/    who is in the cluster: SWIM on memberlist's wire (swim.h), finding peers
//                  (discovery.c)
//   replication/   what the live members share (replication.h)
#pragma once
#include "gossip/cluster.h"
#include "gossip/membership/swim.h"
#include "gossip/replication/replication.h"

#define PEERS_REFRESH_INTERVAL DUR_SECONDS(15)
#define PEERS_SEEK_INTERVAL    DUR_SECONDS(2) // while we are alone or names are unknown at start
#define PEERS_SEEK_TIME        DUR_MINUTES(1)
#define PEER_ADDRS_MAX         256 // addresses behind one name
#define DIALS_MAX              64  // exchanges under way for joining; further ones wait
#define SETTLE_OK_POLLS        3
#define DRAIN_TIME_MAX         DUR_SECONDS(1)
#define DRAIN_POLL             DUR_MS(5)
#define WARNINGS_PER_MINUTE    20 // of those that anybody who can send packets can cause

// ---- options.c -----------------------------------------------------------------------------

// Checks and copies them, and chooses the name.
bool options_take(struct cluster *c, const struct cluster_options *o, struct err *err);
// The address to listen on, and its host as it was given.
bool options_bind(struct cluster *c, str *ret_host, struct addr *ret, struct err *err);
// The address that a flag gives to advertise; ip_bytes 0: none.
bool options_advertise(const struct cluster *c, struct addr *ret, struct err *err);
// The address to advertise for a node that listens everywhere.
bool advertise_find(struct cluster *c, str bind_host, struct addr *ret, struct err *err);
void advertise_warn(struct cluster *c, const struct addr *advertise); // if nobody can reach it

// ---- membership/discovery.c ----------------------------------------------------------------

// One of cluster_options.searches.
struct peer_search {
    str text;
    size_t found_count;
    bool has_told;
};

// One "host:port", given or found.
struct peer_host {
    const struct peer_search *search; // that found it; NULL: it was given
    struct cluster *cluster;
    str text; // as given
    str host;
    uint16_t port;
    struct addr *addrs; // the last good answer
    size_t addr_count;
    bool is_literal;   // an IP needs no look-up
    bool is_looked_up; // the first look-up has ended, one way or the other
    bool is_awaited;   // by joining
    struct dns_query *query;
    char bytes[]; // of text
};

// An address that should be a member and is not.
struct failed_peer {
    struct list link;
    struct addr addr;
    mono_ns since;
};

enum dial_purpose { DIAL_JOIN, DIAL_REFRESH, DIAL_RECONNECT, DIAL_LAST_CALL };

// An exchange with an address, under way or waiting for its turn.
struct dial {
    struct list link;
    struct cluster *cluster;
    struct addr addr;
    enum dial_purpose purpose;
    struct session *session; // NULL: waiting
    struct timer deadline;   // of a last call
};

struct discovery {
    struct peer_host **hosts;
    size_t host_count;
    struct peer_search *searches;
    size_t search_count;
    struct list failed;      // oldest first
    struct addr unnamed[64]; // a ring: members that still responded when their name dropped them
    size_t unnamed_count;
    struct list dials;
    struct timer refresh_timer;
    struct timer reconnect_timer;
    mono_ns joined_at;    // when joining began
    size_t joins_pending; // first look-ups and first exchanges that have not ended
    size_t joins_succeeded;
    struct buf join_errors; // a line for each that failed, until joining has ended
    size_t join_error_count;
    bool is_joining;
};

bool discovery_init(struct cluster *c, const struct cluster_options *options, struct err *err);
void discovery_stop(struct cluster *c); // cancels everything
void discovery_done(struct cluster *c);
void discovery_join(struct cluster *c);
void discovery_on_join(struct cluster *c, const struct member *m);
void discovery_on_leave(struct cluster *c, const struct member *m);
bool discovery_have_unlike(const struct cluster *c); // an address that is not loopback

// ---- cluster.c -----------------------------------------------------------------------------

enum leave_state {
    LEAVE_NONE,
    LEAVE_DRAINING,   // peers get their last updates while they still count us as alive
    LEAVE_ANNOUNCING, // the goodbye is being gossiped
    LEAVE_ANNOUNCED,
};

struct cluster {
    struct env *env;
    struct log log;
    struct arena mem; // texts of the options
    struct cluster_options options;
    struct swim *swim;
    struct keyring *keyring; // NULL: nothing is encrypted

    struct replication replication;
    struct discovery discovery;

    struct list watches;
    struct timer notify_timer; // calls to watches, from the event loop
    uint64_t change;           // counts changes among the members

    struct timer settle_timer;
    mono_ns settle_start;
    size_t settle_polls;
    size_t settle_members; // at the last poll
    size_t settle_ok;
    bool is_ready;

    struct timer leave_timer;
    enum leave_state leave_state;
    mono_ns drain_deadline, leave_deadline;
    void (*on_left)(void *owner, const struct err *err);
    void *left_owner;

    mono_ns warnings_since; // start of the minute
    unsigned warnings;      // in it

    struct cluster_stats stats;
    struct arena answers; // of cluster_members and cluster_stats
};

// May a warning be logged that a peer has caused? No flood of packets floods the log.
bool cluster_may_warn(struct cluster *c);
