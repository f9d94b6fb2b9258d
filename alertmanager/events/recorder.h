// SPDX-License-Identifier: Apache-2.0
// recorder.h: passes each event to all outputs of the `event_recorder` section.
//
// An event is encoded once for each format that an output uses, and the caller does not wait for
// its delivery. Events that an output drops (outlet.h) are counted, and logged at a limited rate.
// An output that cannot be opened is logged, but does not make the configuration fail.
//
// Thread: core.
#pragma once
#include "alertmanager/events/event.h"
#include "base/env/outlet.h"
#include "base/metrics/metrics.h"

#define RECORDER_EVENT_BYTES_MAX ((size_t)8 << 20) // a larger event is dropped
#define RECORDER_RETIRE_MAX      DUR_SECONDS(30)   // time to drain an output that a reload removes
#define RECORDER_DRAIN_MAX       DUR_SECONDS(2)    // time to drain the outputs at shutdown
// The minimum time between two error messages about one output.
#define RECORDER_WARNING_INTERVAL DUR_MINUTES(1)

struct recorder;

// `outlets` may be NULL, in which case only webhooks work. All arguments are borrowed.
struct recorder *recorder_new(struct env *env, const struct outlets *outlets,
                              struct metrics *metrics, str instance);
void recorder_free(struct recorder *r); // NULL is fine; the metrics must not be scraped afterwards

// Applies a configuration, and keeps references to it. Outputs whose settings are unchanged
// continue with their queued events.
void recorder_configure(struct recorder *r, struct config *config);
void recorder_put(struct recorder *r, struct event *e); // sets the event's time and instance
// Drains and closes all outputs, then calls on_drained once, never inside this call.
void recorder_drain(struct recorder *r, void (*on_drained)(void *owner), void *owner);
