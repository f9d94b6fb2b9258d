// SPDX-License-Identifier: Apache-2.0
// dispatch_internal.h: inside the dispatcher: how alerts, routes and groups hang together.
//
// A placement is what the dispatcher knows of one label set: an array with a member per route,
// which holds the alert's newest version in a group. A heartbeat finds the placement and replaces
// versions; routes are matched, and groups looked up, only for alerts that are in none.
//
// A group's life:
//
//   first alert ─► waiting ──tick──► ready ──its turn──► flushing ──┬─► waiting
//                  (timer)           (in ready)          (flush)    └─► freed, when it is empty
//                                      ▲                    │
//                                      └── a tick came ─────┘
//
// A flush that is past its deadline, and only waits for the answers of receivers, holds up nobody:
// the group goes on as if it had ended, but keeps it in `flushes`.
//
//   first tick  group_wait after the group was made; at once if its alert has been firing longer.
//               Alerts from before a restart are given time to be heard of first (confirm_at).
//   next ticks  group_interval after the flush began. A message that is logged meanwhile, by us or
//               a peer, moves the tick: group_interval after that message, or now if the last flush
//               is longer ago.
#pragma once
#include "alertmanager/dispatch.h"
#include "base/model/labels_map.h"

struct member {          // an alert in one group
    struct alert *alert; // newest version; NULL: it is not in the group now
    union {
        struct group *group;       // while it is
        const struct route *route; // while it is not
    };
    uint32_t at; // in group->members
    struct alert_mark mark;
    bool is_last; // of its placement
};

static inline struct member *member_next(struct member *m)
{
    return m->is_last ? NULL : m + 1;
}

struct group_flush {
    struct list node; // in group->flushes
    struct group *group;
    struct flush *flush;
    struct alert **resolved; // versions that were over when it began; references
    size_t resolved_count;
};

struct group {
    struct notify_group notify; // what the pipeline sees
    struct dispatcher *dispatcher;
    const struct route *route;

    struct member **members;
    size_t member_count, member_cap;
    bool is_sorted;
    size_t marked_next; // muting goes through the members in order
    uint64_t *hashes;   // of the sorted members, kept during a flush; NULL: not known

    struct timer timer;     // the next tick
    mono_ns due_at;         // the first one, if no member came from before a restart
    mono_ns confirm_at;     // when the first of those that did has had its time
    size_t restored_count;  // members that did, and of which nothing was heard since
    mono_ns flushed_at;     // when the last flush began; no sense before the first
    bool is_late;           // its first alert had been firing longer than group_wait
    uint64_t key_hash;      // in dispatcher->keys
    bool has_tick;          // one came, and its flush has not begun
    time_ns tick_at;        // when
    struct list ready_node; // in dispatcher->ready: may flush at the next turn

    struct told_end *told_ends; // dispatch_ends.c
    size_t told_end_count, told_end_cap;

    struct group_flush *flush; // the next one waits for its end; NULL: for none
    struct list flushes;       // all that are under way

    struct labels
        *rendered; // the route's labels for the API; NULL: none, or the alerts have changed
    char uuid[37];
};

struct dispatcher {
    struct dispatcher_options opt;
    struct alerts_subscriber subscriber;
    struct labels_map placements;
    struct map groups; // by route and group labels
    struct map keys;   // the same groups by notify.group_key
    uint64_t seed;     // of the hashes of keys
    struct route_list scratch;

    struct timer start_timer;
    bool has_started;  // start_at has passed
    struct list ready; // groups whose flush is due, oldest first
    struct timer flush_timer;

    bool is_held;
    size_t flushes_open;
    struct timer held_timer; // to say that these have ended
    bool is_replaced;        // what is left of its members counts no more
    size_t forgotten;        // the groups before this cursor are empty
    struct timer forget_timer;

    struct alerts_walk loading; // of what the store held
    struct list waiters;
    struct timer wait_timer; // to call them
};

// The group of a route and its labels, which it takes; a new one's timer depends on its first
// alert. NULL: there are too many groups.
struct group *group_get(struct dispatcher *d, const struct route *route,
                        struct labels *group_labels /* takes */, const struct alert *first);
void group_dissolve(struct group *g);      // without members; ends its flush
bool group_is_over(const struct group *g); // nothing in it will ever have to be told

void group_join(struct group *g, struct member *m, struct alert *a);
void group_renew(struct group *g, struct member *m, struct alert *a); // a newer version
void group_leave(struct group *g, struct member *m); // and frees a placement without members

// Queues the group for flushing if a tick is waiting for it and nothing stands against it.
void group_run_tick(struct group *g);
void group_flush(struct group *g);
void group_hold(struct group *g); // see dispatcher_hold; a group without alerts may be freed
void group_message_logged(struct group *g); // sets the next tick; see dispatcher_message_logged

void group_sort(struct group *g); // its members, as a message shows them
struct member *group_find_member(const struct group *g, const struct labels *labels); // or NULL

// dispatch_ends.c: ends that were told, and that are told again if an upstream member contradicts.
void group_keep_end(struct group *g, struct alert *a); // where there is such a member
void group_forget_old_ends(struct group *g);           // whose time is over, or that fire again
void group_forget_ends(struct group *g);               // all
struct alert *group_told_end(const struct group *g, size_t i);

// dispatch_view.c: what the pipeline asks through notify.
void group_collect(struct notify_group *n, time_ns now, struct notify_alerts *ret);
void group_release(struct notify_group *n, struct notify_alerts *alerts);
void group_doubt(struct notify_group *n, const struct notify_alerts *alerts);
bool group_are_noted(struct notify_group *n, const struct notify_alerts *alerts, struct waiter *w);
struct labels *group_render(struct notify_group *n, const struct notify_alerts *alerts);

void dispatcher_flush_ended(struct dispatcher *d);

struct member *placement_find(const struct dispatcher *d, const struct labels *labels); // or NULL
void placement_free_if_unused(struct dispatcher *d, struct labels *labels); // in no group any more
