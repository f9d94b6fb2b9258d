// SPDX-License-Identifier: Apache-2.0
// am_traces.h: carries a trace from a request that posts alerts to the flush that notifies them.
//
//   request ─ provider.mem.Put ─ routeAlert ─ groupAlert ─ insert ─ wait ─ flush ─ … (notify/)
//
// The span names are upstream's, except for `wait`: in upstream a flush begins a new trace. Here it
// continues the trace of the first traced alert that changed its group, and later alerts are linked
// to `wait`. Until a configuration has `tracing`, am->traces is NULL.
#pragma once
#include "alertmanager/wiring/am.h"
#include "base/trace/tracer.h"

// The most alerts that get their own spans, per request and event loop iteration.
#define AM_TRACED_ALERTS_MAX 32
// The most groups that may have a `wait` span. The flushes of further groups begin new traces.
#define AM_TRACED_GROUPS_MAX 10000

struct am_traces {
    struct tracer *tracer;
    struct span *put; // NULL unless a traced request is storing alerts
    size_t put_count; // alerts stored under `put` so far
    struct map waits; // struct wait, by group
};

// Creates am->traces if necessary. Call it before the configuration's dispatcher starts.
void am_traces_configure(struct am *am, const struct config *config);

// Except for am_traces_flush, the following do nothing if `t` is NULL.
void am_traces_end_waits(struct am_traces *t);
void am_traces_free(struct am_traces *t); // call it after all spans have ended

// Call these two before and after each batch of alerts that a request stores. `count` is the
// request's total.
void am_traces_put_begin(struct am_traces *t, const struct span *request, size_t count);
void am_traces_put_end(struct am_traces *t);
void am_traces_grouped(struct am_traces *t, const struct notify_group *group,
                       const struct alert *a);
struct span *am_traces_flush(struct am_traces *t, const struct notify_group *group);
