// SPDX-License-Identifier: Apache-2.0
// notifier_tenant.h: a notifier with one set of `notifier_headers`, which may select a tenant: the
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
#define TENANT_LOG_INTERVAL DUR_MINUTES(5)

// By the request that ended last.
enum notifier_tenant_health {
    TENANT_HEALTHY,
    TENANT_REJECTING, // the alerts themselves
    TENANT_FAILING,
};

struct notifier_tenant {
    struct notifier_queue *queue;
    struct http_header *headers; // of the groups; heap, with their texts
    size_t header_count;
    uint64_t hash; // of the headers

    struct map waiting, in_flight, blocked; // struct notice by labels; one reference each
    struct send_order order;                // of `waiting`
    bool is_full;                           // and that has been logged
    bool accepts_remembered;                // its last successful response said so
    struct notifier_hold *hold;             // remembered alerts while it does not; or NULL

    enum notifier_tenant_health health;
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

struct notifier_tenant *notifier_tenant_new(struct notifier_queue *q,
                                            const struct group_conf *group);
void notifier_tenant_free(struct notifier_tenant *tenant); // it is idle

// The one with the group's headers, in any order and any case of their names; or NULL.
struct notifier_tenant *notifier_tenant_find(const struct map *by_hash,
                                             const struct group_conf *group);

// notifier_headers() for a request to it.
struct http_header *notifier_tenant_headers(const struct notifier_tenant *tenant,
                                            struct http_header first, size_t *ret_count);

// ---- alerts ------------------------------------------------------------------------------------

// Has the budget room for these notices beside the `queued_count` that their rule has here?
bool notifier_tenant_has_memory(const struct notifier_tenant *tenant, const struct notices *notices,
                                size_t queued_count);
// Without memory, a notice can only replace an older one.
void notifier_tenant_put(struct notifier_tenant *tenant, struct notice *notice, bool has_memory);
// There is no room for the notice: it comes back with its next evaluation.
void notifier_tenant_postpone(struct notifier_tenant *tenant, struct notice *notice);
struct notice *
notifier_tenant_first(const struct notifier_tenant *tenant); // of the waiting ones, or NULL
void notifier_tenant_take_first(struct notifier_tenant *tenant, struct notice *first);
// Its request has failed: it comes back with its next evaluation, unless it is outdated.
void notifier_tenant_note_missed(struct notifier_tenant *tenant, struct notice *in_flight);
void notifier_tenant_release(struct notifier_tenant *tenant, struct notice *in_flight);

void notifier_tenant_drop_waiting(struct notifier_tenant *tenant); // blocked ones too
void notifier_tenant_drop_remembered(
    struct notifier_tenant *tenant); // they come back like missed ones

size_t notifier_tenant_waiting_count(const struct notifier_tenant *tenant); // blocked ones too
bool notifier_tenant_is_idle(const struct notifier_tenant *tenant);

// ---- health ------------------------------------------------------------------------------------

// Both log changes and set the notifier's last_error. group: one of the request's. It stands for
// the headers in the log, since their values are secret.
void notifier_tenant_note_success(struct notifier_tenant *tenant, const struct group_conf *group);
void notifier_tenant_note_failure(struct notifier_tenant *tenant, const struct group_conf *group,
                                  enum notifier_tenant_health health, const struct err *err);
// It has rejected that many new alerts for lack of memory, which is no failure. Logs now and then.
void notifier_tenant_note_shedding(struct notifier_tenant *tenant, const struct group_conf *group,
                                   uint64_t count, str cause);
