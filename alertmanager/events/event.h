// SPDX-License-Identifier: Apache-2.0
// event.h: an event for the event recorder, and its encoding as protobuf or JSON. The schema is
// upstream's Event of eventrecorder.proto (v1, up to 0.34) or of events/v2/events.proto.
#pragma once
#include "alertmanager/config/config.h"
#include "alertmanager/states/ack.h"
#include "alertmanager/states/alert.h"
#include "alertmanager/states/silence.h"

enum event_kind { // the numbers of EventData's fields
    EVENT_STARTUP = 1,
    EVENT_SHUTDOWN,
    EVENT_ALERT_CREATED,
    EVENT_ALERT_RESOLVED, // recorded when a resolved alert has left a group
    EVENT_ALERT_GROUPED,  // recorded at each post of the alert
    EVENT_NOTIFICATION,
    EVENT_SILENCE_CREATED,
    EVENT_SILENCE_UPDATED,
    EVENT_SILENCED,  // recorded at each flush that finds the alert silenced
    EVENT_INHIBITED, // recorded at each flush that finds the alert inhibited
    // Upstream has none of the following. Their fields are numbered from EVENT_OWN_FIELD_MIN.
    EVENT_ACKNOWLEDGED,
    EVENT_ACK_UNDONE,
};

#define EVENT_OWN_FIELD_MIN 1000

str event_kind_str(enum event_kind kind); // the metric label, e.g. "alert_created"

// Everything is borrowed. The comments name the kinds that use a member; others ignore it.
struct event {
    enum event_kind kind;
    time_ns at;
    str instance;
    uint32_t position; // this peer's position in the cluster

    str version, build;               // STARTUP
    const struct alert *alert;        // ALERT_*; INHIBITED: the source
    const struct notify_group *group; // ALERT_RESOLVED, ALERT_GROUPED, NOTIFICATION
    const struct silence *silence;    // SILENCE_*, SILENCED
    const struct labels *muted;       // SILENCED, INHIBITED
    const struct inhibit_rule *rule;  // INHIBITED
    const struct ack *ack;            // ACKNOWLEDGED, ACK_UNDONE

    // NOTIFICATION
    const struct route *route;
    const struct integration *integration;
    const struct notify_alerts *alerts;
    enum notify_reason reason;
};

enum {                     // flags for the `form` argument of buf_put_event
    EVENT_AS_V1 = 1,       // otherwise v2
    EVENT_AS_PROTOBUF = 2, // otherwise JSON, in one line
    EVENT_FORMS = 4,
};

// Appends the encoded event. Stops early if the buffer becomes full.
void buf_put_event(struct buf *out, const struct event *e, unsigned form);
