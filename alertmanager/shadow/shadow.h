// SPDX-License-Identifier: Apache-2.0
// shadow.h: a server that mirrors a running Alertmanager, its source, and sends nothing.
//
//   poll: GET silences, alerts, metrics ─► stores ─► dispatch ─► dry run ─► history
//                   │                        │                      │
//                   └──────── compared ──────┴──────────────────────┴─────► report
//
// The poll also reads the configuration, which the report compares with the shadow's own.
// The stores stay in memory, and gate.h prevents any other contact. docs/internals/interfaces.md
// explains the report.
//
// Each poll has a new connection, so that it reaches all peers behind a Service in time. An alert
// resolves when the source stops listing it. If the process that responds has never listed the
// alert, as after its restart, the alert stays until its endsAt, and at most 5 minutes. While the
// source is down, all alerts stay until their endsAt, and at least 5 minutes.
//
// A shadow reads no receiver's secret or certificate. It rejects posted alerts and silences with
// 503, so that it cannot swallow them.
//
// Thread: core. A poll is applied in one event loop iteration, however long that takes, so that no
// flush sees an alert without the one that inhibits it. No page waits for a shadow.
#pragma once
#include "alertmanager/dispatch/inhibit.h"
#include "base/env/outlet.h"
#include "notify/delivery/pipeline.h"

// Behind a Service a shadow can reach itself, and would agree with itself. It refuses such a poll.
#define SHADOW_USER_AGENT  "Tocsin-shadow/"
#define SHADOW_STATUS_LOOP 508

struct shadow;

struct shadow_options {   // everything is borrowed
    struct str_list urls; // polled in turn
    str http_config_file; // empty: none
    dur_ns poll_interval;
    bool accepts_writes;
    enum matcher_mode matchers;
    const struct outlets **outlets; // the server's, which the gate takes away
};

struct shadow_server { // borrowed until the next shadow_attach
    struct config *config;
    struct inhibitor *inhibitor;
    struct label_store *labels;
    struct alerts *alerts;
    struct silences *silences;
};

// Replaces *path by the subdirectory for a shadow's history, which no real server reads.
// Error: ERR_EXISTS if *path has the files of a real server.
bool shadow_choose_directory(struct env *env, str *path, struct arena *mem, struct err *err);

// Closes the gate, so it precedes everything that may use the network.
struct shadow *shadow_new(struct env *env, const struct shadow_options *opt, struct err *err);
// Begins a new report for a configuration that becomes active. The first call starts the polls.
void shadow_attach(struct shadow *s, const struct shadow_server *server);
void shadow_stop(struct shadow *s); // ends the polls; NULL is fine
void shadow_free(struct shadow *s); // NULL is fine

const struct notify_dry_run *shadow_dry_run(const struct shadow *s);
void shadow_on_attempt(struct shadow *s, const struct attempt_report *attempt);

// Appends the report as JSON. `events` is empty, or a JSON array from the source's event recorder.
// Errors, only for events: ERR_SYNTAX, ERR_BUDGET.
bool shadow_put_report(struct shadow *s, str events, struct buf *out, struct err *err);
