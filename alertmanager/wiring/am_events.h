// SPDX-License-Identifier: Apache-2.0
// am_events.h: creates the events of a running alertmanager for the recorder (events/recorder.h).
//
// Without --enable-feature=event-recorder am->events is NULL, and nothing here does anything.
#pragma once
#include "alertmanager/events/recorder.h"
#include "alertmanager/wiring/am.h"

struct am_events {
    struct recorder *recorder;
    struct alerts_subscriber subscriber;
};

// Call it before the configuration's dispatcher starts. The first call creates am->events and
// subscribes to the alerts.
void am_events_configure(struct am *am, struct config *config);
void am_events_put(struct am *am, struct event *e);
void am_events_attempt(struct am *am, const struct attempt_report *report);
// Records that an alert was muted; implements delivery_observer.on_muted. `owner` is the struct am,
// whose event recorder must be enabled.
void am_events_muted(void *owner, const struct labels *labels, enum notify_suppression how);
void am_events_free(struct am *am); // call it before the alert store is freed
