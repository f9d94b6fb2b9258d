// SPDX-License-Identifier: Apache-2.0
// inbox.h: one group at one destination: which alerts belong there, and which requests arrived.
//
// A destination, a route and group labels identify an inbox. Its group key may change with an edit.
#pragma once
#include "base/core/arena.h"
#include "tests/sim/alertmanager/truth.h"

struct inbox_alert {
    struct bounds routed;                     // to this inbox
    struct bounds muted;                      // by a silence, an inhibition or a time interval
    struct bounds notifiable;                 // routed and not muted, whether it fires or not
    struct bounds *waited[PLAN_EPISODES_MAX]; // [episode][peer]: its wait (waits.h) is over
};

struct inbox {
    struct inbox *next;
    const struct truth *truth;
    size_t destination, route_index;
    str group_labels;
    str group_keys[PLAN_VERSIONS_MAX];
    const struct setup_route *route; // for its timers and time interval
    const struct setup_webhook *webhook;
    bool is_fallback;         // the destination belongs to the fallback of the route's receiver
    struct bounds configured; // the destination is in the configuration
    struct inbox_alert *alerts[PLAN_ALERTS_MAX];
    mono_ns first_alert_at; // the group cannot exist earlier

    const struct notification **requests, **accepted; // all, and those answered with 200
    size_t request_count, accepted_count;
};

// Every inbox of every version of the configuration, as a list in mem.
struct inbox *inboxes_build(const struct truth *truth, struct arena *mem);
bool inbox_may_have(const struct inbox *in, size_t alert); // in some version
bool inbox_owns(const struct inbox *in, const struct notification *n);

static inline bool inbox_has_wait(const struct inbox *in)
{
    return in->is_fallback || in->route->is_escalation;
}

// Whether n may lack alerts because the destination has just rejected a larger notification.
bool inbox_may_be_reduced(const struct inbox *in, const struct notification *n);
// When the peer may have looked at its alerts for this request.
struct period inbox_composed_within(const struct inbox *in, const struct notification *n);
// When nothing can withhold the episode's first notification: it is routed here, is not muted, and
// on an escalation is not acknowledged.
struct periods inbox_notifiable(const struct inbox *in, size_t alert, size_t episode);

// The last accepted notification before n that lists the alert, or NULL.
const struct notification *inbox_last_listing(const struct inbox *in, const struct notification *n,
                                              size_t alert);
// Whether a notification with that episode as firing was accepted before n, and since it last
// began to fire.
bool inbox_got_firing(const struct inbox *in, const struct notification *n, size_t alert,
                      size_t episode);
// When the destination accepted the episode as firing, or FOREVER.
mono_ns inbox_firing_arrived(const struct inbox *in, size_t alert, size_t episode);
// The same as inbox_last_listing, among the notifications with n's groupKey.
const struct notification *inbox_last_listing_under_key(const struct inbox *in,
                                                        const struct notification *n, size_t alert);
// Whether n belongs to an incident from before an edit of the route's key.
bool inbox_is_former_incident(const struct inbox *in, const struct notification *n);
