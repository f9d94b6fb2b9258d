// SPDX-License-Identifier: Apache-2.0
// shares.h: which groups this member evaluates, and how they come and go.
//
//              ours: fetch its alerts from who holds it, if anybody does
//   resting ──────────────────────────────────────────────────────────► held
//      ▲                                                        others' │  ▲ ours again
//      │       each owner has fetched our alerts, and evaluated it      ▼  │
//      └────────────────────────────────────────────────────────────── offered
//
// The owners of a group (placement.h) are chosen among the members that respond, are not leaving,
// and have the same version of it. There is no leader and no consensus: a member that sees no
// better one evaluates the group. So views that differ (a partition, other flags, other rule files)
// cause duplicate evaluations, and never leave a group without one.
//
// A member that would own a group if it were healthier, or had shown its health, probes (health.h).
//
// Replicas that meet again, or for the first time, fetch each other's alerts once: one of them may
// have started without, or have missed evaluations.
#pragma once
#include "vmalert/cluster/handover.h"

#define SHARES_LEAVE_MAX DUR_SECONDS(10)

struct shares;

struct shares_options {
    struct sd_hub *hub;
    const struct httpconf *conf;         // of requests to members
    const struct datasource *datasource; // for probes
    uint8_t number, count, replicas;
    uint64_t labels_sum;
    dur_ns timeout; // of members; so long after the start, those not seen yet keep their shares
    void (*on_rest)(void *owner, const struct group *g);
    void *owner;
};

struct shares_groups { // counts
    size_t owned, offered;
    size_t awaited;     // ours, and not here yet
    size_t failed_over; // at home here, and owned by healthier members
};

struct shares_stats {
    struct shares_groups groups;
    struct handover_stats fetched;
    uint64_t probes;
    bool has_lost_notifiers;
};

struct shares *shares_new(const struct shares_options *opt);
void shares_free(struct shares *s); // NULL is fine

// To be given the others at once. If it gets none, all `count` are presumed to be there.
struct roster *shares_roster(struct shares *s);
struct shares_stats shares_stats(const struct shares *s);

// All groups of the files; borrowed until the next call. New ones that are awake are started.
void shares_set_groups(struct shares *s, struct group *const *groups, size_t count);

// The result of a probe of the notifiers. One is expected at least every 1.5 timeouts.
void shares_note_notifiers(struct shares *s, bool is_any_up);

// Offers all groups. Calls back once: those who stay have them, or SHARES_LEAVE_MAX is over.
void shares_leave(struct shares *s, void (*on_left)(void *owner));

// The best member to query about a group; NULL: no other one holds it. Valid within this event loop
// iteration.
const struct peer *shares_find_holder(const struct shares *s, const struct group *g);

// Responses to other members. False: there are no groups yet.
bool shares_put_report(const struct shares *s, enum report_format format, uint64_t known_sum,
                       struct buf *out);
void shares_put_states(const struct shares *s, str keys, size_t bytes_max, struct buf *out);
