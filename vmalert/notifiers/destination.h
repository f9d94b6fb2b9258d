// SPDX-License-Identifier: Apache-2.0
// destination.h: a notifier with one set of `notifier_headers`, which may select a tenant: the
// alerts on their way there, and its health.
//
//   put ─┬──────────────► waiting ─take─► in flight ─release─► (gone)
//        └─► blocked ────────▲ when the same alert is released
//
// Equal labels are one alert to a destination, whichever rule they are from. Each of the three sets
// has at most one notice of an alert, and a newer one replaces one that is not in flight. So
// requests may overtake each other, and yet no state of an alert arrives after a newer one.
#pragma once
#include "vmalert/notifiers/notifier_body.h"
#include "vmalert/notifiers/send_order.h"

// Between log lines about a destination that keeps failing, or keeps shedding alerts.
#define DESTINATION_LOG_INTERVAL DUR_MINUTES(5)

// By the request that ended last.
enum destination_health {
    DESTINATION_HEALTHY,
    DESTINATION_REJECTING, // the alerts themselves
    DESTINATION_FAILING,
};

struct destination {
    struct notifier_queue *queue;
    struct http_header *headers; // of the groups; heap, with their texts
    size_t header_count;
    uint64_t hash; // of the headers

    struct map waiting, in_flight, blocked; // struct notice by labels; one reference each
    struct send_order order;                // of `waiting`
    bool is_full;                           // and that has been logged
    bool accepts_remembered;                // its last successful response said so
    struct notifier_hold *hold;             // remembered alerts while it does not; or NULL

    enum destination_health health;
    time_ns failing_since;
    mono_ns logged_at;
    mono_ns small_bodies_until; // it has no memory for large ones

    // For the queue's scheduling.
    struct list parts;      // struct notifier_request: of rejected ones, not started yet
    uint32_t request_count; // started
    struct list ready_link; // in queue->ready[priority]
    enum queue_priority priority;
    mono_ns emptied_at; // `waiting`, by a request
    struct timer gap;
    bool was_used; // since the last sweep
};

struct destination *destination_new(struct notifier_queue *q, const struct group_conf *group);
void destination_free(struct destination *d); // it is idle

// The one with the group's headers, in any order and any case of their names; or NULL.
struct destination *destination_find(const struct map *by_hash, const struct group_conf *group);

// notifier_headers() for a request to it.
struct http_header *destination_headers(const struct destination *d, struct http_header first,
                                        size_t *ret_count);

// ---- alerts ------------------------------------------------------------------------------------

// Has the budget room for these notices beside the `queued_count` that their rule has here?
bool destination_has_memory(const struct destination *d, const struct notices *notices,
                            size_t queued_count);
// Without memory, a notice can only replace an older one.
void destination_put(struct destination *d, struct notice *notice, bool has_memory);
// There is no room for the notice: it comes back with its next evaluation.
void destination_postpone(struct destination *d, struct notice *notice);
struct notice *destination_first(const struct destination *d); // of the waiting ones, or NULL
void destination_take_first(struct destination *d, struct notice *first);
// Its request has failed: it comes back with its next evaluation, unless it is outdated.
void destination_note_missed(struct destination *d, struct notice *in_flight);
void destination_release(struct destination *d, struct notice *in_flight);

void destination_drop_waiting(struct destination *d);    // blocked ones too
void destination_drop_remembered(struct destination *d); // they come back like missed ones

size_t destination_waiting_count(const struct destination *d); // blocked ones too
bool destination_is_idle(const struct destination *d);

// ---- health ------------------------------------------------------------------------------------

// Both log changes and set the notifier's last_error. group: one of the request's. It stands for
// the headers in the log, since their values are secret.
void destination_note_success(struct destination *d, const struct group_conf *group);
void destination_note_failure(struct destination *d, const struct group_conf *group,
                              enum destination_health health, const struct err *err);
// It has rejected that many new alerts for lack of memory, which is no failure. Logs now and then.
void destination_note_shedding(struct destination *d, const struct group_conf *group,
                               uint64_t count, str cause);
