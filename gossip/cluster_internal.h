// SPDX-License-Identifier: Apache-2.0
// cluster_internal.h: what the files of a cluster share; not for others.
//
//   cluster.c   life, settling, leaving, questions, metrics
//   options.c   flags, name, addresses
//   peers.c     looking peers up, joining, failed peers
//   channel.c   replicated states: in and out
//   catch_up.c  states asked for before one's turn
//   giving.c    our full states, put together for other members
//   merges.c    full states of others that take more than one turn of the event loop to merge
//   rest.c      what did not fit into a full state
//   parcels.c   small updates on their way to each member
//   outbox.c    large ones, and many small ones
//   direct.c    words for members like us
#pragma once
#include "gossip/cluster.h"
#include "gossip/membership/swim.h"
#include "gossip/replication/envelope.h"

#define PEERS_REFRESH_INTERVAL DUR_SECONDS(15)
#define PEERS_SEEK_INTERVAL    DUR_SECONDS(2) // while we are alone or names are unknown at start
#define PEERS_SEEK_TIME        DUR_MINUTES(1)
#define PEER_ADDRS_MAX         256 // addresses behind one name
#define DIALS_MAX              64  // exchanges under way for joining; further ones wait
#define SETTLE_OK_POLLS        3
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

// ---- channel.c -----------------------------------------------------------------------------

struct channel {
    struct cluster *cluster;
    str key; // owned
    struct channel_ops ops;
    void *owner;
    struct cluster_channel_stats stats;
};

#define STATE_SHORT_BYTES_MAX ((size_t)64 << 10) // merged in one turn: a millisecond's work

void channels_on_user(struct cluster *c, str message, const struct member *from);
// `home` holds the state and may be emptied. False: there is no room for it now.
bool channels_merge(struct cluster *c, str full_state, struct buf *home, const struct member *from);
// Takes the next part that we have a channel for; false: there are no more.
bool channels_next_part(struct cluster *c, str *parts, struct channel **ret_channel,
                        struct part *ret);
void channels_warn_merge(struct cluster *c, str key, const struct err *err);

// ---- direct.c ------------------------------------------------------------------------------

str direct_meta(void); // what we say of ourselves

// ---- giving.c ------------------------------------------------------------------------------

#define AGE_CLASSES 336

struct ages { // of the records of a channel
    time_ns now;
    uint64_t bytes[AGE_CLASSES]; // newest first
    unsigned full;               // up to here there is room for all
    size_t room;                 // for some of the next class
};

struct state_writer {
    struct list wishes; // struct local_state, the first is being fulfilled
    struct timer timer;
    uint64_t last_number;
    uint64_t number; // of the wish that what follows is for; 0: none
    size_t channel;
    struct map_walk walk;
    bool is_weighing;
    struct ages ages;
    struct buf state, part;
    bool is_cut;
    struct summary summary;
};

void state_writer_init(struct cluster *c);
void state_writer_done(struct cluster *c);
// True: the bytes are there. False: the waiter will be told.
bool state_writer_add(struct cluster *c, struct local_state *wish);
// The same, for a member that has sent this state; what it asks for there is the wish.
bool state_writer_respond(struct cluster *c, str remote, struct local_state *wish);

// ---- merges.c ------------------------------------------------------------------------------

struct merges {
    struct list queue;
    size_t bytes;         // of the states in it
    uint64_t added, done; // states so far, in this order
    struct timer timer;
};

void merges_init(struct cluster *c);
void merges_done(struct cluster *c);
// Merges a full state in slices, and takes `home`, which holds it. False: there is no room.
bool merges_add(struct cluster *c, str full_state, struct buf *home);

// ---- rest.c --------------------------------------------------------------------------------

struct anti_entropy {
    struct member *from;           // who is asked; NULL: nobody
    struct session *asking;        // the question, or NULL
    struct local_state own;        // becomes `ours`
    struct summary *ours, *theirs; // NULL: not known yet
    unsigned next_bucket;          // to be compared
    uint64_t waits_for;            // so many states to be merged before we go on
    mono_ns began;                 // the round
    struct timer retry_timer;
};

void anti_entropy_init(struct cluster *c);
void anti_entropy_done(struct cluster *c);
void anti_entropy_take_extras(struct cluster *c, str full_state);
void anti_entropy_continue(struct cluster *c); // another state has been merged
void anti_entropy_forget(struct cluster *c, struct member *m);
bool anti_entropy_is_awaited(
    const struct cluster *c); // somebody has records that we have never asked for

// ---- catch_up.c ----------------------------------------------------------------------------

#define CATCH_UP_MEMBERS_MAX 4              // asked in a round: the first by name
#define CATCH_UP_SPACING     DUR_SECONDS(1) // between the starts of two rounds, at least
#define CATCH_UP_SHARE       10             // a round takes at most this part of the time
#define CATCH_UP_POLL        DUR_MS(1)
#define LAST_WORDS_TIME      DUR_SECONDS(10) // after a death in front of us others are asked, too

struct catch_up_ask {
    struct cluster *cluster;
    struct session *session; // NULL: answered, or failed
};

struct catch_up {
    struct list waiting, running; // struct waiter: for the next round, for this one; may leave
    bool is_running;              // a round, whoever is left to wait for it
    bool asks_all;                // that round
    struct catch_up_ask asks[CATCH_UP_MEMBERS_MAX];
    struct timer timer; // the start of a round, or its end
    mono_ns started, not_before;
    mono_ns heard_all_at; // a round began then that had all answers
    uint64_t waits_for;   // so many states to be merged before a round ends
    uint64_t rounds, incomplete;
};

void catch_up_init(struct cluster *c);
void catch_up_done(struct cluster *c);

// ---- parcels.c -----------------------------------------------------------------------------

struct parcels {
    struct list items;
    size_t count;
    mono_ns burst_at;
    unsigned burst; // updates since then
};

enum parcel_road {
    PARCEL_SENT,   // to everybody, and it will be sent again
    PARCEL_BUSY,   // too many at once for packets of their own
    PARCEL_CANNOT, // nobody is there, or too many
};

void parcels_init(struct cluster *c);
void parcels_done(struct cluster *c);
enum parcel_road parcel_add(struct cluster *c, struct channel *ch, uint64_t serial, str records);
void parcel_on_ack(struct cluster *c, uint32_t seq_no);
bool parcels_are_fresh(const struct cluster *c); // is there one that has been sent only once?

// ---- outbox.c ------------------------------------------------------------------------------

// Queues an update for every other member, or for one.
void outbox_add_all(struct cluster *c, struct channel *ch, uint64_t serial, str records);
void outbox_add_one(struct cluster *c, struct member *m, struct channel *ch, uint64_t serial,
                    str records);
void outbox_free(struct member *m); // what is in it counts as dropped; no outbox: nothing

// ---- peers.c -------------------------------------------------------------------------------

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
    struct list failed; // oldest first
    size_t failed_count;
    struct list dials;
    size_t dial_count;
    size_t dials_under_way;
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

struct cluster {
    struct env *env;
    struct log log;
    struct arena mem; // texts of the options
    struct cluster_options options;
    struct swim *swim;
    struct keyring *keyring; // NULL: nothing is encrypted

    struct channel *channels[CLUSTER_CHANNELS_MAX];
    size_t channel_count;
    uint64_t update_serial; // of the latest channel_broadcast
    struct state_writer state_writer;
    struct merges merges;
    struct anti_entropy anti_entropy;
    struct catch_up catch_up;
    struct parcels parcels;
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
    mono_ns leave_deadline;
    bool is_leaving;
    bool is_left; // everybody has been told
    void (*on_left)(void *owner, const struct err *err);
    void *left_owner;

    mono_ns warnings_since; // start of the minute
    unsigned warnings;      // in it

    struct cluster_stats stats;
    struct arena answers; // of cluster_members and cluster_stats
};

// May a warning be logged that a peer has caused? No flood of packets floods the log.
bool cluster_may_warn(struct cluster *c);
