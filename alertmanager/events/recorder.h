// SPDX-License-Identifier: Apache-2.0
// recorder.h: hands each event to all outputs of the section `event_recorder`.
//
// An event is written once for each form that is wanted, and nobody waits for it to arrive. What an
// output has no room for (outlet.h) or gives up is counted, and logged now and then. An output that
// cannot be opened is logged, and keeps no configuration from coming into force.
// Thread: core.
#pragma once
#include "alertmanager/events/event.h"
#include "base/env/outlet.h"
#include "base/metrics/metrics.h"

#define RECORDER_EVENT_BYTES_MAX    ((size_t)8 << 20) // a larger one is left out
#define RECORDER_RETIRE_MAX         DUR_SECONDS(30) // for what waits in an output that a reload ends
#define RECORDER_DRAIN_MAX          DUR_SECONDS(2)  // the same at the end of the program
#define RECORDER_COMPLAINT_INTERVAL DUR_MINUTES(1)  // between lines of the log about one output

struct recorder;

// outlets: NULL in a world that has none; then only webhooks work. All is borrowed.
struct recorder *recorder_new(struct env *env, const struct outlets *outlets,
                              struct metrics *metrics, str instance);
void recorder_free(struct recorder *r); // NULL is fine; the metrics may not be exposed any more

// Outputs that are written as before go on, with what waits in them. Takes references.
void recorder_configure(struct recorder *r, struct config *config);
void recorder_put(struct recorder *r, struct event *e); // sets its time and instance
// Ends all outputs, then calls back once; never inside this call.
void recorder_drain(struct recorder *r, void (*on_drained)(void *owner), void *owner);
