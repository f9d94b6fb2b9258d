// SPDX-License-Identifier: Apache-2.0
// replay.h: evaluates rules over a past time range, and remote-writes what they would have written.
//
// Groups run one after another. Within a group, rules run one at a time with a pause after each;
// without a pause, they run with the group's concurrency. A rule's range is queried in pieces of
// max_datapoints points, each including both of its ends. A piece's result is passed to remote
// write as fast as that takes it, so the memory depends on neither the range nor the storage's
// speed.
#pragma once
#include "rules/group/evaluation.h"

struct replay;

// A position in the replay. All results before it have been passed to remote write.
struct replay_place {
    uint64_t group, rule;
    dur_ns done; // how much of the rule's range is done, counted from `from`
};

struct replay_options {
    struct replay_place start;  // where to resume; zero for the beginning
    struct zoned_time from, to; // `from` is before `to`
    int64_t max_datapoints;     // points per query; at least 1
    dur_ns rules_delay;
    int64_t retry_attempts; // attempts per range query
    // Concurrent range queries of one rule; alerting rules with `for` use 1.
    int64_t rule_concurrency;
    bool continues_with_errors; // skip the time ranges whose query is rejected (HTTP 400, 422)
    struct datasource datasource;
    bool (*push)(void *owner, const struct series *series, struct err *err); // of one series
    bool (*is_busy)(void *owner); // While this is true, nothing is pushed.
    // Returns whether remote write is still sending. The pause after a rule starts only once this
    // is false, because the next rule may read the results. The end of the replay waits too.
    bool (*is_sending)(void *owner);
    void (*print)(void *owner, str text);
    void *owner;
};

#define REPLAY_RETRY_PAUSE DUR_SECONDS(1)
#define REPLAY_BUSY_PAUSE  DUR_MS(10)

// `err` is ERR_NONE, or what ended the replay (`rule "R": …`).
typedef void replay_done_fn(void *owner, const struct err *err);

// Parses -replay.timeFrom and -replay.timeTo (empty: now) into `opt`, and validates them. Errors:
// "failed to parse replay.timeFrom="x": …", "replay.timeTo=… must be bigger than …".
bool replay_read_range(struct replay_options *opt, str from, str to, time_ns now, struct err *err);

// Never calls back before it returns. Borrows shared, files and opt until the end.
struct replay *replay_start(const struct rules_shared *shared, struct rule_files *files,
                            const struct replay_options *opt, replay_done_fn *on_done, void *owner);
double replay_progress(const struct replay *r); // the fraction of range queries that are done
struct replay_place replay_place(const struct replay *r); // the current or final position
void replay_free(struct replay *r);                       // cancels running queries; NULL is fine
