// SPDX-License-Identifier: Apache-2.0
// prober.h: tests whether this member could evaluate a group, without evaluating it.
//
// A probe is the query of one of the group's rules, with its headers and parameters. The result is
// discarded. A group is probed about once in its interval, and after a failure with its next rule.
//
// Probes must not add much to the load of a datasource in trouble: PROBER_SLOTS run at a time, and
// a slot pauses after each that did not get a complete response.
#pragma once
#include "base/core/list.h"
#include "vmalert/cluster/health.h"

#define PROBER_SLOTS       4
#define PROBER_TIMEOUT_MAX DUR_MINUTES(2) // and the group's interval

struct probe {
    const struct group *group;
    struct source_health *health; // gets the results
    bool needs_repeat;            // source_health_note_probe

    struct list link;         // in the queue
    struct prober_slot *slot; // NULL: it is not running
    size_t rule;              // to query, modulo their count
    mono_ns not_before;
};

struct prober_slot {
    struct prober *prober;
    struct probe *probe; // NULL: the slot is free, or pauses
    struct query *query;
    struct timer timer; // the query's timeout, or the end of the pause
};

struct prober_options {
    struct env *env;
    const struct datasource *datasource;
    dur_ns pause;        // of a slot
    dur_ns report_delay; // from another member's evaluation until its report is here
};

struct prober {
    struct prober_options opt;
    struct list queue;
    struct prober_slot slots[PROBER_SLOTS];
    uint64_t started;
};

void prober_init(struct prober *p, const struct prober_options *opt);
void prober_done(struct prober *p); // after its probes were cancelled

// Queues the probe if it is due. It must stay where it is until it is cancelled.
void prober_request(struct prober *p, struct probe *probe);
// The probe may be idle, and its group may have been freed.
void prober_cancel(struct prober *p, struct probe *probe);
