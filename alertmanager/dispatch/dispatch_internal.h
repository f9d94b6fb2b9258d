// SPDX-License-Identifier: Apache-2.0
// dispatch_internal.h: how alerts, routes and groups are connected inside the dispatcher.
//
// A placement is what the dispatcher knows of one label set: an array with an entry per route,
// which holds the alert's newest version in a group. A resend finds the placement and replaces
// versions; routes are matched, and groups looked up, only for alerts that are in no group.
//
// dispatch.c routes and loads, dispatch_group.c has a group's entries, dispatch_schedule.c decides
// when it is flushed, dispatch_flush.c flushes it, dispatch_view.c shows it to others,
// dispatch_peers.c takes the peers' log entries, dispatch_memory.h reserves memory, and
// dispatch_rerouted.h follows open incidents through edits of the configuration.
#pragma once
#include "alertmanager/dispatch/dispatch.h"
#include "alertmanager/dispatch/dispatch_memory.h"
#include "base/model/labels_map.h"

struct rerouted_incident;

struct group_entry {     // an alert in one group
    struct alert *alert; // newest version; NULL: it is not in the group now
    union {
        struct group *group;       // while it is
        const struct route *route; // while it is not
    };
    uint32_t at; // in group->entries
    struct alert_mark mark;
    bool is_last; // of its placement
};

static inline struct group_entry *entry_next(struct group_entry *m)
{
    return m->is_last ? NULL : m + 1;
}

enum group_state {
    GROUP_IDLE,    // has only resolved alerts that no destination needs
    GROUP_WAITING, // group_wait runs, from the arrival of the first firing alert
    GROUP_ACTIVE,  // is flushed every group_interval
};

// The reasons for a flush. Each has a time of its own, and the earliest runs: none delays another.
enum group_tick {
    TICK_REGULAR,    // group_wait, then group_interval
    TICK_PEER_PHASE, // the regular tick of the peer that notified last; ours continue from it
    TICK_CONFIRM,    // an unconfirmed alert is confirmed, or senders and peers have had their time
    TICK_UNMUTE,     // a silence or time interval may have ended; flushes only if one has
    TICK_COUNT
};

struct group_schedule {
    enum group_state state;
    bool was_time_muted;     // at the last flush
    mono_ns due[TICK_COUNT]; // MONO_NEVER: none
    struct timer timer;      // the earliest of them
    struct list ready_node;  // in dispatcher->ready: a tick is due
};

struct group {
    struct notify_group notify; // what the pipeline sees
    struct dispatcher *dispatcher;
    const struct route *route;
    struct rerouted_incident
        *rerouted;     // not NULL: the group has no entries, and only closes this incident
    uint64_t key_hash; // in dispatcher->keys

    struct group_entry **entries;
    uint32_t entry_count, entry_cap;
    uint32_t marked_next; // muting goes through the entries in order
    bool is_sorted;
    bool has_merged_entry; // a peer's, which may list alerts that we route elsewhere
    uint64_t *hashes;      // of the sorted entries, kept during a flush; NULL: not known

    struct group_schedule schedule;
    struct group_reservation reservation;
    struct list flushes;     // under way, oldest first
    struct labels *rendered; // the route's labels for the API; NULL: none, or outdated
    char uuid[UUID_BYTES + 1];
};

struct rerouted_incidents {
    struct map all;       // struct rerouted_incident, by group labels and destination
    struct map by_record; // the same, by the address of the record
    struct map by_alert;  // the same, once for each of their alerts, by its labels
    struct map unmatched; // ledger records, once for each open episode that no alert has matched
    struct map routes;    // by key; filled at its first use

    // A search walks the ledger to fill `unmatched`, then the alerts to empty it.
    struct timer timer;
    struct map_walk records;
    struct alerts_walk alerts;
    mono_ns started_at, next_at; // of the last search; the earliest start of another
    bool is_wanted;              // another one, after the one under way
};

enum dispatcher_state {
    DISPATCHER_LOADING,  // the store's alerts are put into groups
    DISPATCHER_MATCHING, // the first search for rerouted incidents
    DISPATCHER_DELAYED,  // until start_at
    DISPATCHER_RUNNING,
    DISPATCHER_DRAINING, // no flush begins
};

struct dispatcher {
    struct dispatcher_options opt;
    enum dispatcher_state state;
    struct alerts_subscriber subscriber;
    struct labels_map placements;
    struct map groups; // by route and group labels
    struct map keys;   // the same groups by notify.group_key
    uint64_t seed;     // of the hashes of keys
    struct route_list scratch;
    struct rerouted_incidents rerouted;

    struct timer start_timer;
    struct list ready; // groups with a tick that is due, oldest first
    struct timer flush_timer;
    struct timer silences_timer; // for silences_walk
    struct map_walk silences_walk;
    bool has_muting_changed; // since that walk began

    size_t flushes_open;
    struct timer drained_timer; // to report that these have ended
    size_t forgotten;           // the groups before this cursor are empty
    struct timer forget_timer;

    struct alerts_walk loading; // of what the store held
    struct list waiters;
    struct timer wait_timer; // to call them
};

// ---- dispatch.c, dispatch_peers.c --------------------------------------------------------------

struct group_entry *placement_find(const struct dispatcher *d, const struct labels *labels);
void placement_free_if_unused(struct dispatcher *d, struct labels *labels); // in no group any more
struct group *dispatcher_find_by_key(const struct dispatcher *d, const struct notify_log_key *key);
void dispatcher_matched(struct dispatcher *d); // a search for rerouted incidents has ended
void dispatcher_flush_ended(struct dispatcher *d);

// ---- dispatch_group.c --------------------------------------------------------------------------

struct group *group_create(struct dispatcher *d, const struct route *route,
                           struct labels *group_labels /* takes */,
                           str group_key /* empty: its own */);
void group_dissolve(struct group *g); // without entries; cancels its flushes

void group_join(struct group *g, struct group_entry *m, struct alert *a);
void group_renew(struct group *g, struct group_entry *m, struct alert *a); // a newer version
void group_leave(struct group *g, struct group_entry *m); // and frees a placement that is unused
void group_sort(struct group *g);                         // as a notification shows the alerts
struct group_entry *group_find_entry(const struct group *g, const struct labels *labels);
// The ledger record under the group's own key for its i-th integration, or NULL.
struct ledger_record *group_own_record(const struct group *g, size_t i);

// ---- dispatch_schedule.c -----------------------------------------------------------------------

void schedule_init(struct group *g);
void schedule_cancel(struct group *g);
void schedule_alert(struct group *g,
                    const struct alert *a);              // before the first flush, or while idle
void schedule_confirmed(struct group *g);                // a sender posted a restored alert
void schedule_await_peers(struct group *g, dur_ns wait); // see alerts_awaits_peers
// The group continues an incident from before a reload or restart, or one that a peer opened.
void schedule_resume(struct group *g, const struct ledger_record *r,
                     const struct ledger_episode *e);
void schedule_rerouted(struct group *g, const struct ledger_record *r); // its group is new
void schedule_follow_peer(struct group *g, const struct ledger_record *r);
void schedule_start(struct dispatcher *d); // sets up the dispatcher's timers
void schedule_stop(struct dispatcher *d);

// ---- dispatch_flush.c --------------------------------------------------------------------------

void group_flush(struct group *g);
void group_drain(struct group *g); // see dispatcher_drain
void group_cancel_flushes(struct group *g);
void group_import_marks(struct group *g, const struct alert_restored *restored);

// ---- dispatch_view.c: the functions of notify_group --------------------------------------------

void group_collect(struct notify_group *n, time_ns now, struct notify_alerts *ret);
void group_release(struct notify_group *n, struct notify_alerts *alerts);
struct labels *group_render(struct notify_group *n, const struct notify_alerts *alerts);

// ---- dispatch_rerouted.c, dispatch_rerouted_search.c -------------------------------------------

void rerouted_init(struct dispatcher *d);
void rerouted_search(struct dispatcher *d);
void rerouted_stop(struct dispatcher *d);
void rerouted_done(struct dispatcher *d);                   // after all groups were dissolved
void rerouted_match(struct dispatcher *d, struct alert *a); // an alert that was just placed
bool rerouted_need(const struct dispatcher *d, const struct labels *labels);
// A peer has changed a record that has no group under its key. Returns the group that inherited it.
struct group *rerouted_record_changed(struct dispatcher *d, const struct ledger_record *r);
// Searches if a peer has opened an episode whose alert the flush did not have.
void rerouted_group_flushed(struct group *g, time_ns began_at);

struct ledger_record *group_choose_record(struct notify_group *n, struct ledger_record *own);

struct rerouted_alert { // an alert that is not in a group, but is open in one of the group's
                        // records
    struct alert *alert;
    uint64_t hash;
    const struct ledger_record *record;
};

size_t group_put_rerouted_alerts(const struct group *g, struct buf *out); // how many
// At a tick of the rerouted incident's group. False: no flush is needed; the group may be
// dissolved.
bool rerouted_tick(struct rerouted_incident *o);
void rerouted_free(struct rerouted_incident *o); // by group_dissolve; NULL is fine
