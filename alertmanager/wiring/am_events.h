// SPDX-License-Identifier: Apache-2.0
// am_events.h: the occasions of events (events/recorder.h) in a running alertmanager.
//
// Without --enable-feature=event-recorder am->events is NULL, and nothing here does anything.
#pragma once
#include "alertmanager/events/recorder.h"
#include "alertmanager/wiring/am.h"

struct am_events {
    struct recorder *recorder;
    struct alerts_subscriber subscriber;
};

// Before the configuration's dispatcher begins. The first time, it begins to listen to the store of
// alerts and to the decisions.
void am_events_configure(struct am *am, struct config *config);
void am_events_put(struct am *am, struct event *e);
void am_events_free(struct am *am); // before the store
