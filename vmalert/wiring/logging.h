// SPDX-License-Identifier: Apache-2.0
// logging.h: applies the -logger* flags (level, format, field names, time zone and rate limits) to
// the log, and exposes the log's metrics.
//
// Lines are counted by source location and level in a fixed-size table. Rate limits apply per
// location and second: the first line over the limit gets a notice, and later ones are dropped.
#pragma once
#include "base/metrics/metrics.h"
#include "vmalert/flags/options.h"

struct env;
struct tzone;

// The most source locations that are counted; the last slot collects all others.
#define LOGGING_SPOTS 1024

struct logging_spot {
    const char *where; // NULL if the slot is free
    enum log_level level;
    uint64_t written, dropped;
    int64_t second; // the second that `count` refers to
    int64_t count;  // lines logged in that second
};

struct logging {
    struct env *env;
    struct log_sink inner;   // the original sink, which receives the lines
    struct metrics *metrics; // NULL until logging_expose
    struct arena mem;
    const struct tzone *zone;      // NULL for UTC or the machine's local time
    int64_t limits[LOG_ERROR + 1]; // lines per second and location; 0 is unlimited
    char front[80];
    struct logging_spot spots[LOGGING_SPOTS];
};

// Wraps the sink, so `l` must live as long as the sink is used. Errors: ERR_INVALID where upstream
// panics, and ERR_SYNTAX where upstream prints a plain message and exits.
bool logging_init(struct logging *l, struct env *env, struct log_sink *sink,
                  const struct vmalert_options *opt, struct err *err);
void logging_done(struct logging *l);

// Exposes vm_log_messages_total, which includes the lines logged before this call.
void logging_expose(struct logging *l, struct metrics *m);
