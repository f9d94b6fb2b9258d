// SPDX-License-Identifier: Apache-2.0
// history.h: what happened in a run, as seen from outside the programs. The checker reads only this
// and the plan.
#pragma once
#include "tests/sim/alertmanager/plan.h"

#define HISTORY_FAULTS_MAX 32

enum fault_kind {
    FAULT_KILLED,
    FAULT_STOPPED,
    FAULT_PAUSED,
    FAULT_PARTITION, // between its peers and the others, in one direction or both
    FAULT_BAD_LINKS,
    FAULT_REJECTING,     // its destinations respond with an error
    FAULT_NO_RESPONSE,   // the peer's requests are read, but not processed or answered
    FAULT_NO_CONNECTION, // the peer's connection attempts time out
    FAULT_DISK_HANGS,
    FAULT_CLOCK_JUMPS,
    FAULT_CLOCK_AHEAD, // by more than an alert's lifetime
    FAULT_CLOCK_BEHIND,
    FAULT_NO_CLAIMS, // like an upstream peer, it does not announce its requests
    FAULT_UNNAMED,   // the others do not name it, and so share no alerts with it
    FAULT_SAFE_MODE, // it shares no alerts, and has neither its ledger nor acknowledgements
};

// A 400 is not retried before the next flush. It and a 500 may be about the content.
enum response { GOT_200, GOT_400, GOT_413, GOT_429, GOT_500, GOT_503, GOT_NOTHING };

struct fault {
    enum fault_kind kind;
    unsigned peers, destinations;                             // that it affects
    struct period period;                                     // until FOREVER: it never ends
    enum fault_disk { SAME_DISK, EMPTY_DISK, OLD_DISK } disk; // with which a peer restarts
    enum response response;                                   // of destinations that reject
};

struct report { // about an alert in a post
    enum { NOT_REPORTED, SEEN_FIRING, REMEMBERED_FIRING, SEEN_RESOLVED } status;
    size_t episode;
    bool has_former_start; // its startsAt is that of an earlier episode
    mono_ns ends_at;
};

struct post { // one request of a sender, whether the peers get it or not
    struct post *next;
    mono_ns at;
    unsigned peers;
    struct report alerts[PLAN_ALERTS_MAX];
};

struct mention { // of an alert in a notification
    enum { NOT_LISTED, AS_FIRING, AS_RESOLVED } status;
    size_t episode;
    str starts_at;
};

struct notification { // one request to a destination
    struct notification *next;
    mono_ns at, answered_at;
    dur_ns retry_after; // of a 429
    size_t peer, destination;
    enum response response;
    size_t receiver;    // by the name in the body; 0 in a storm
    size_t room, token; // in its URL
    bool is_firing;     // its status
    size_t firing_count, resolved_count, truncated_count;
    str group_key, idempotency_key;
    str link;               // the parameter of its ackURL, with --links
    struct mention *alerts; // one for each alert of the plan, or of its storm
};

#define STORM_BATCH 100 // alerts in one post

struct storm_post { // with firing alerts, and a response
    struct storm_post *next;
    mono_ns at;
    size_t batch, accepted_count;
};

struct api_call {
    enum { CALL_VOID, CALL_UNANSWERED, CALL_ACCEPTED } outcome; // void: not made, or rejected
    size_t peer;
    mono_ns sent_at, answered_at; // FOREVER: no response
};

struct acknowledgement {
    struct api_call post, undo;
    bool has_alert[PLAN_ALERTS_MAX];  // in the request
    size_t episodes[PLAN_ALERTS_MAX]; // that the person saw
    bool has_skipped;                 // the peer left out some of the alerts
};

struct listing { // of a peer's alerts, directly after its restart
    struct listing *next;
    size_t peer;
    struct period period; // from the request to the response
    bool has_alert[PLAN_ALERTS_MAX], is_inhibited[PLAN_ALERTS_MAX];
};

struct history {
    struct fault faults[HISTORY_FAULTS_MAX]; // the plan's outage, then in order of their start
    size_t fault_count;
    struct post *first_post, *last_post;
    struct notification *first, *last; // in order of arrival
    size_t notification_count;
    struct storm_post *storm_posts;                // the newest first
    struct notification *storm_first, *storm_last; // not among the others
    struct acknowledgement acks[PLAN_ACKS_MAX];    // in the order of the plan
    struct listing *listings;                      // the newest first
    mono_ns end;
};

static inline bool report_is_firing(const struct report *r)
{
    return r->status == SEEN_FIRING || r->status == REMEMBERED_FIRING;
}

static inline bool notification_is_rejected(const struct notification *n)
{
    return n->response == GOT_400 || n->response == GOT_500;
}

static inline bool notification_has_recipients_of(const struct notification *n,
                                                  const struct notification *other)
{
    return n->receiver == other->receiver && n->room == other->room;
}

static inline bool fault_is_restart(const struct fault *f)
{
    return f->kind == FAULT_KILLED || f->kind == FAULT_STOPPED;
}

static inline bool fault_is_interruption(const struct fault *f)
{
    return fault_is_restart(f) || f->kind == FAULT_PAUSED;
}

static inline bool fault_stops_replication(const struct fault *f)
{
    return f->kind == FAULT_UNNAMED || f->kind == FAULT_SAFE_MODE;
}

static inline bool fault_is_wrong_clock(const struct fault *f)
{
    return f->kind == FAULT_CLOCK_AHEAD || f->kind == FAULT_CLOCK_BEHIND;
}

#define history_each_post(post, history)                                                           \
    for (const struct post *post = (history)->first_post; post; post = post->next)

#define history_each_ack(ack, history)                                                             \
    for (const struct acknowledgement *ack = (history)->acks;                                      \
         ack < (history)->acks + PLAN_ACKS_MAX; ack++)

#define history_each_fault(f, history)                                                             \
    for (const struct fault *f = (history)->faults;                                                \
         f < (history)->faults + (history)->fault_count; f++)
