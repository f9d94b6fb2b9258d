// SPDX-License-Identifier: Apache-2.0
// shares.h: decides which groups this shard member evaluates, and moves groups between members.
//
//                owned here: fetch its alerts from a member that evaluates it
//   resting ──────────────────────────────────────────────────────────► held
//      ▲                                                owned elsewhere │  ▲ owned here again
//      │       each owner has fetched the alerts, and evaluated it      ▼  │
//      └────────────────────────────────────────────────────────────── offered
//
// The owners of a group (placement.h) are chosen among the members that respond, are not leaving,
// and have the same version of it. There is no leader and no consensus: a member evaluates a group
// unless it sees a better owner. Differing views (a partition, other flags, other rule files)
// therefore cause duplicate evaluations, but never leave a group unevaluated.
//
// If this member would own a group but for its bad or untested health, it probes the group's query
// (health.h) to find out whether it could take over.
//
// A member gives a group up only if its firing alerts are still those that were last fetched.
// Otherwise it withdraws its offer and makes it again, so that the owners fetch once more. A member
// that is leaving begins no evaluation of a group whose alerts have been fetched.
//
// When two members find that they both evaluate a group, they fetch each other's alerts once,
// because one of them may have started without state or missed evaluations.
//
// A member without a configured number takes a free one whenever it sees its own at another member.
// Its groups then move like those of any member that is no longer their owner.
//
// If an owner dies, the new owner fetches the alerts from the group's other owner. Without one, it
// restores them from remote read, or else from the notifiers. After a partition, an alert keeps the
// earlier of its two activeAt, unless the other side has seen it start later. With a timeout below
// half of the shortest interval, no group misses more than one evaluation. A group is never divided
// among members.
#pragma once
#include "vmalert/cluster/handover.h"

#define SHARES_LEAVE_MAX DUR_SECONDS(10)

struct shares;

struct shares_options {
    struct sd_hub *hub;
    const struct httpconf *conf; // for requests to other members
    // For queries that test whether this member could evaluate a group.
    const struct datasource *datasource;
    uint8_t number, count, replicas; // with a count of 0, `number` is only the first choice
    uint64_t labels_sum;
    // -cluster.peerTimeout; after startup, members that were never seen keep their groups this
    // long.
    dur_ns timeout;
    void (*on_rest)(void *owner, const struct group *g);
    void *owner;
};

struct shares_groups { // numbers of groups
    size_t owned, offered;
    size_t awaited; // groups that this member should evaluate, but has not taken over yet
    // Groups that would belong to this member, but that healthier members evaluate.
    size_t failed_over;
};

struct shares_stats {
    struct shares_groups groups;
    struct handover_stats fetched;
    uint64_t probes;
    bool has_lost_notifiers;
};

struct shares *shares_new(const struct shares_options *opt);
void shares_free(struct shares *s); // NULL is fine

// The caller must add the other members to the roster right after shares_new. If it adds none, all
// `count` members are presumed to be present.
struct roster *shares_roster(struct shares *s);
struct shares_stats shares_stats(const struct shares *s);

// Sets all loaded groups, which are borrowed until the next call. Starts the groups that already
// have their rules (group_wake) but no schedule yet.
void shares_set_groups(struct shares *s, struct group *const *groups, size_t count);

// Records the result of a notifier probe. One is expected at least every 1.5 timeouts.
void shares_note_notifiers(struct shares *s, bool is_any_up);

// Offers all groups to the other members. Calls on_left once they have taken over, or after
// SHARES_LEAVE_MAX.
void shares_leave(struct shares *s, void (*on_left)(void *owner));

// Returns the other member that evaluates the group, or NULL. Of several, it is the one likely to
// have the most recent alerts. The pointer is valid within this event loop iteration.
const struct peer *shares_find_evaluator(const struct shares *s, const struct group *g);

// These write the responses to other members. shares_put_report returns false if there are no
// groups yet.
bool shares_put_report(const struct shares *s, uint64_t known_sum, struct buf *out);
void shares_put_states(struct shares *s, str keys, size_t bytes_max, struct buf *out);
