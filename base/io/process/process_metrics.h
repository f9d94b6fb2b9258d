// SPDX-License-Identifier: Apache-2.0
// process_metrics.h: process_* families, read from /proc/self at each exposition (Linux).
//
// A value that the system does not provide (no /proc, no cgroup) is omitted. Each exposition reads
// about ten small files.
#pragma once
#include "base/metrics/metrics.h"

struct process_metrics;

enum process_metrics_set {
    PROCESS_METRICS_CLIENT_GOLANG, // the nine families of client_golang
    PROCESS_METRICS_VM, // VictoriaMetrics' families: a superset, without the network counters
};

// Registers the families and a collector. The result must outlive the registry's last exposition.
struct process_metrics *process_metrics_new(struct metrics *m, enum process_metrics_set set);
void process_metrics_free(struct process_metrics *p); // NULL is fine

// Registers tocsin_loop_turn_seconds, the histogram for the busy time of loop iterations.
struct histogram *process_metrics_turns(struct metrics *m);
