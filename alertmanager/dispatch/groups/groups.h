// SPDX-License-Identifier: Apache-2.0
// groups.h: the dispatcher's lowest layer, which is its data: how alerts, routes, groups and ledger
// records are connected. docs/architecture.md shows the layers.
//
// For each alert, the dispatcher has an array of "entries", with one entry per matching route. An
// entry contains the alert's newest version in that route's group. A resend only finds the alert's
// entries and replaces the versions. Routes are matched, and groups looked up, only for alerts that
// are in no group.
//
// The words in all layers:
//   destination  where one integration of a receiver sends to: a URL, an address, a channel.
//   record       the ledger's account of one group key and destination.
//   episode      what a record says about one alert: what was sent, and what is still owed. It is
//                "open" while the destination shows the alert as firing, or is owed something.
//   owed         due to a destination, and not yet accepted by it.
//   page         a notification that lists an alert as firing for the first time, or a reminder.
//   reminder     a page that is sent again, because an alert is no longer handled and still fires.
//   handled      acknowledged, silenced or inhibited.
//   incident     what a receiver shows for a group, from the first page until "resolved".
//   outage       one firing of an alert as a person sees it, with the recoveries that no flush saw.
//   ordinary     a route that pages the person on call.
//   escalation   a route that pages the next person if an alert is not handled within its "wait".
//                An alert's escalations, in the order of their waits, are its "levels".
//   fallback     a route that gets the pages which another receiver has not accepted in time.
//   resolution   a sender has posted the alert as resolved. Otherwise an alert ends by "expiring".
//   held         expired here, while an unreachable peer may be receiving the resends.
//   over         resolved, or expired with no later endsAt at any peer.
//   restored     loaded from the disk at the start, and not yet "confirmed" by a post.
//   rerouted     notified under a group key, but routed elsewhere by a later edit (owed/owed.h).
#pragma once
#include "alertmanager/dispatch/dispatch.h"
#include "alertmanager/dispatch/dispatch_memory.h"
#include "base/core/containers/hash.h"
#include "base/core/errors/invariant.h"
#include "base/model/labels_map.h"
#include "notify/ledger/ledger_wire.h"

struct group_entry {     // an alert in one group
    struct alert *alert; // the newest version; NULL while the alert is not in the group
    union {
        struct group *group;       // if `alert` is set
        const struct route *route; // if `alert` is NULL
    };
    uint32_t at; // the index in group->entries
    struct alert_mark mark;
    bool is_last; // the last entry in its alert's array of entries
};

static inline struct group_entry *entry_next(struct group_entry *m)
{
    return m->is_last ? NULL : m + 1;
}

static inline struct group_entry *entry_first_grouped(struct group_entry *m)
{
    while (m && !m->alert)
        m = entry_next(m);
    return m;
}

// Iterates over an alert's entries for the groups that it is in. `alert_entries` may be NULL.
#define each_group_entry(m, alert_entries)                                                         \
    for (struct group_entry *m = entry_first_grouped(alert_entries); (m);                          \
         (m) = entry_first_grouped(entry_next(m)))

enum group_state {
    GROUP_IDLE,    // has only resolved alerts, and no notification about them is due
    GROUP_WAITING, // group_wait runs, from the arrival of the first firing alert
    GROUP_ACTIVE,  // is flushed every group_interval
    // Is flushed like an active group, but only for what it still owes: a regular flush has found
    // no firing alert. Upstream has removed such a group, so a firing alert opens it again.
    GROUP_CLOSING,
};

// An "old" alert arrives with a startsAt more than group_wait ago. Upstream flushes it at once.
//
// The reasons for a flush. Each has its own due time and the earliest one runs, so none delays
// another.
enum group_tick {
    TICK_REGULAR, // group_wait, then group_interval
    // The next flush of the peer that notified last. This group's regular flushes continue from
    // that time.
    TICK_PEER_PHASE,
    // An alert that was kept back may now be notified. For example, its sender has resent it after
    // a restart, the peers have had time to correct it, or its acknowledgement has run out.
    TICK_EXTRA,
    TICK_UNMUTE_CHECK,   // a silence, time interval, acknowledgement or hold may have ended
    TICK_UNMUTE_LIMIT,   // a silence or time interval ended unmute_delay_max ago
    TICK_WAITS,          // checks the waits of an escalation or fallback; flushes nothing itself
    TICK_RECORD,         // records what is owed while an old alert waits for its flush
    TICK_OLD_ALERT_WAIT, // the old-alert wait ends, in which the group collects further alerts
    TICK_COUNT
};

enum time_muting {
    TIME_UNMUTED,
    TIME_INACTIVE, // outside the route's active intervals
    TIME_MUTED,    // inside one of its mute intervals
};

struct group_schedule {
    enum group_state state;
    enum time_muting time_muting; // at the last flush, or at a later check that found it muted
    time_ns opened_at;       // in GROUP_WAITING: the first arrival of an alert that is not restored
    time_ns old_alert_at;    // when an old alert opened the group; 0 after the next regular tick
    mono_ns due[TICK_COUNT]; // MONO_NEVER: none
    struct timer timer;      // set to the earliest due time
    struct list ready_node;  // in dispatcher->ready while a tick is due
};

// The progress and the results of one check of an escalation's group. A check may span several time
// slices. An alert is "handled" while it is acknowledged, silenced or inhibited.
struct escalation_check {
    enum { CHECK_NONE_YET, CHECK_IDLE, CHECK_UPDATING, CHECK_SHARING } pass;
    uint32_t next;            // the index in group->entries
    uint32_t unhandled_count; // the firing alerts that are not handled
    uint32_t carrier_count;   // those of them that have been paged, and so can carry the wait
    mono_ns unhandled_since;  // the earliest start of a wait of those alerts
    mono_ns resolved_since;   // the earliest start of a wait that a resolved alert still carries
    mono_ns expected_since;   // the earliest start of a new wait, which may be an estimate
    mono_ns ordinary_page_at; // when the person on call is first due a page for an unhandled alert
    mono_ns handled_at;       // the latest time at which a firing alert became handled
};

struct escalation {
    mono_ns ack_changed_at; // when the acknowledgement of any alert of the group last changed
    uint64_t level;         // wait.level
    // These three are the results of the last check.
    mono_ns since;  // when the group's wait began; MONO_NEVER: the group has no wait
    mono_ns due_at; // when the escalation is expected to page; MONO_NEVER: not at all
    bool is_due;    // the wait is over, and an unhandled alert's ordinary page has been due
    struct escalation_check check;
};

struct group {
    struct notify_group notify; // what the pipeline sees
    struct dispatcher *dispatcher;
    const struct route *route;
    // If not NULL, the group has no entries. It exists only to send "resolved" for alerts that were
    // notified under its key before the routes were edited.
    struct rerouted_incident *rerouted;
    uint64_t key_hash; // its hash in dispatcher->keys

    struct group_entry **entries;
    uint32_t entry_count, entry_cap;
    // The index at which group_alert_mark looks first. Alerts are checked for muting in order, so
    // this is the entry after the last one found.
    uint32_t marked_next;
    bool is_sorted;
    // A peer's log entry was merged. It may list alerts that the local routes put into other
    // groups.
    bool has_merged_entry;
    uint64_t *hashes; // label hashes of the sorted entries, cached during a flush; may be NULL

    struct group_schedule schedule;
    struct group_reservation reservation;
    struct escalation *escalation; // NULL unless the route is an escalation
    mono_ns next_fallback_at;      // when a fallback's next wait ends, as of its last check
    struct list flushes;           // under way, oldest first
    struct labels *rendered;       // the route's labels for the API; NULL: none, or outdated
    char uuid[UUID_BYTES + 1];
};

static inline bool group_is_active(const struct group *g)
{
    return g->schedule.state >= GROUP_ACTIVE;
}

static inline const struct route *entry_route(const struct group_entry *m)
{
    return m->alert ? m->group->route : m->route;
}

static inline mono_ns next_regular_tick(const struct group *g)
{
    const mono_ns *due = g->schedule.due;
    return MIN(due[TICK_REGULAR], due[TICK_PEER_PHASE]);
}

enum group_flush_kind {
    FLUSH_REGULAR, // on upstream's schedule
    FLUSH_EXTRA,   // between two regular ones
    FLUSH_RECORD,  // sends nothing; see pipeline_record_start
};

struct group_flush {
    struct list node; // in group->flushes
    struct list in_dispatcher;
    mono_ns shares_at;
    struct group *group;
    struct flush *flush;
    enum group_flush_kind kind;
    time_ns began_at;
};

static inline struct group_flush *last_flush(const struct group *g)
{
    return list_is_empty(&g->flushes) ? NULL : list_item(g->flushes.prev, struct group_flush, node);
}

struct rerouted_incident {
    struct ledger_record *record;          // a reference
    const struct integration *integration; // NULL: the destination has left the receiver
    const struct route *home; // the route of the record's group key; NULL if it was removed
    const struct route *heir; // the route whose group took over the record; NULL: none
    struct group *group;      // a group without alerts, made for this incident; it owns this struct
    struct map alerts;        // references to the alerts' struct labels
};

static inline uint64_t rerouted_hash(const struct labels *group_labels, uint64_t destination)
{
    return hash_mix(labels_hash(group_labels), ledger_identity(destination));
}

struct rerouted_incidents {
    struct map all;       // struct rerouted_incident, by group labels and destination
    struct map by_record; // the same incidents, by the address of their record
    struct map by_alert;  // the same incidents, by the labels of each of their alerts
    // Ledger records, by the label hash of each of their open alerts that has not been found in the
    // alert store yet.
    struct map unmatched;
    struct map routes; // the routes by their key; filled at first use

    // A search for rerouted incidents first walks the ledger to fill `unmatched`, and then walks
    // the stored alerts to look each up there.
    struct timer timer;
    struct map_walk records;
    struct alerts_walk alerts;
    mono_ns started_at, next_at; // when the last search began, and when the next one may begin
    bool is_wanted;              // another search has been requested
};

enum dispatcher_state {
    DISPATCHER_LOADING,  // the store's alerts are put into groups
    DISPATCHER_MATCHING, // the first search for notified alerts whose route has changed is running
    DISPATCHER_DELAYED,  // waiting for start_at
    DISPATCHER_RUNNING,
    DISPATCHER_DRAINING, // no flush begins
};

struct dispatcher {
    struct dispatcher_options opt;
    enum dispatcher_state state;
    struct alerts_subscriber subscriber;
    struct labels_map alert_entries;
    struct map groups; // by route and group labels
    struct map keys;   // the same groups by notify.group_key
    uint64_t seed;     // the hash seed for group keys
    struct route_list scratch;
    struct rerouted_incidents rerouted;

    struct timer start_timer;
    struct list ready; // groups with a tick that is due, oldest first
    struct timer flush_timer;
    struct timer silences_timer; // runs the next slice of silences_walk
    struct map_walk silences_walk;
    bool has_muting_changed; // muting has changed again since silences_walk began

    struct list flushes;           // of all groups, in the order in which they share owed pages
    struct timer owed_pages_timer; // set while there are any
    struct timer drained_timer;    // calls on_drained once no flush is left
    bool has_late_outcome;         // a request was under way when draining began
    size_t forgotten; // while draining: the groups before this cursor have released their alerts
    struct timer forget_timer;

    struct alerts_walk loading; // walks the alerts that the store had at creation
    struct list waiters;
    struct timer wait_timer; // calls the waiters
};

static inline struct env *group_env(const struct group *g)
{
    return g->dispatcher->opt.env;
}

static inline mono_ns group_mono_now(const struct group *g)
{
    return env_mono(group_env(g));
}

static inline mono_ns group_to_mono(const struct group *g, time_ns at)
{
    return sub_saturated(at, env_epoch(group_env(g)));
}

// Returns whether there are peers, or some may still appear because the cluster has not settled.
static inline bool group_may_have_peers(const struct group *g)
{
    const struct pipeline *pipeline = g->dispatcher->opt.pipeline;
    return pipeline_has_peers(pipeline) || !pipeline_is_settled(pipeline);
}

// ---- group.c, reading.c ------------------------------------------------------------------------

struct group *group_new(struct dispatcher *d, const struct route *route,
                        struct labels *group_labels /* takes */,
                        str group_key /* empty: its own */);
void group_destroy(struct group *g); // the group must have no entries, flushes or timer

struct group_entry *alert_entries_find(const struct dispatcher *d, const struct labels *labels);
struct group_entry *alert_entries_new(struct dispatcher *d, struct labels *labels);
void group_add(struct group *g, struct group_entry *m, struct alert *a);
// Replaces the entry's alert by a newer version. The caller releases the version that it returns.
struct alert *group_replace(struct group *g, struct group_entry *m, struct alert *a);
// Removes the alert from the group. If that was its last group, its array of entries is freed.
void group_leave(struct group *g, struct group_entry *m);
void group_sort(struct group *g); // sorts the entries into the order of a notification
struct group_entry *group_find_entry(const struct group *g, const struct labels *labels);
// Returns the muting state of the alert with these labels, or NULL if it is not in the group.
struct alert_mark *group_alert_mark(struct group *g, const struct labels *labels);
bool group_is_planning(const struct group *g); // a flush has begun, and not yet read the ledger

// ---- group_records.c: each result may be NULL --------------------------------------------------

// Return the record under the group's own key, for its i-th integration or for o's destination.
struct ledger_record *group_own_record(const struct group *g, size_t i);
struct ledger_record *group_own_record_beside(const struct group *g,
                                              const struct rerouted_incident *o);
// Returns the next group_record that exists, from the integration *i on. `g` may be NULL.
struct ledger_record *group_next_record(const struct group *g, size_t *i);
bool group_has_open_episode(const struct group *g); // at any destination
// Returns the receiver's integration with the record's destination.
const struct integration *integration_in(const struct config_receiver *receiver,
                                         const struct ledger_record *r);

struct rerouted_incident *rerouted_find(const struct dispatcher *d, const struct ledger_record *r);
// Return the rerouted incident whose record the group flushes for a destination, or for its i-th
// integration. `own` is the record under the group's own key, and may be NULL.
struct rerouted_incident *rerouted_of(const struct group *g, uint64_t destination,
                                      const struct ledger_record *own);
struct rerouted_incident *rerouted_at(const struct group *g, size_t i);
// Returns whether a group continues with `own`, instead of taking over the record of `o`.
bool rerouted_yields_to(const struct rerouted_incident *o, const struct ledger_record *own);
bool rerouted_has_alert(const struct dispatcher *d, const struct labels *labels);
