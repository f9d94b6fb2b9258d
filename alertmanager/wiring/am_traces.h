// SPDX-License-Identifier: Apache-2.0
// am_traces.h: how a trace gets from a request that posts alerts to the flush that tells them.
//
//   request ─ provider.mem.Put ─ routeAlert ─ groupAlert ─ insert ─ wait ─ flush ─ … (notify/)
//
// The names are upstream's, but for `wait`: there a flush begins a trace of its own. Here it goes
// on with that of the first traced alert that brought its group news; later ones are linked to
// `wait`. Until a configuration has `tracing`, am->traces is NULL, and nothing here does anything.
#pragma once
#include "alertmanager/wiring/am.h"
#include "base/trace/tracer.h"

#define AM_TRACED_ALERTS_MAX                                                                       \
    32 // of one slice of a request: further ones have no spans of their own
#define AM_TRACED_GROUPS_MAX 10000 // that wait; flushes of further ones begin traces

struct am_traces {
    struct tracer *tracer;
    struct span *put; // NULL: no traced request is storing alerts
    size_t put_count; // spans of alerts below it
    struct map waits; // by group
};

// Creates am->traces if necessary. Call it before the configuration's dispatcher starts.
void am_traces_configure(struct am *am, const struct config *config);

// Except for am_traces_flush, the following do nothing if `t` is NULL.
void am_traces_end_waits(struct am_traces *t);
void am_traces_free(struct am_traces *t); // after everything that may hold a span

// These two enclose each slice in which a request stores alerts. `count` is the request's total.
void am_traces_put_begin(struct am_traces *t, const struct span *request, size_t count);
void am_traces_put_end(struct am_traces *t);
void am_traces_grouped(struct am_traces *t, const struct notify_group *group,
                       const struct alert *a);
struct span *am_traces_flush(struct am_traces *t, const struct notify_group *group);
