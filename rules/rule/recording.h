// SPDX-License-Identifier: Apache-2.0
// recording.h: one recording rule: a query's result under another name.
//
// Label sets that a successful evaluation no longer returns get a stale marker.
// upstream: app/vmalert/rule/recording.go.
#pragma once
#include "base/env/slice.h"
#include "rules/rule/stale.h"

struct recording_rule {
    struct rule rule;
    struct map previous; // struct labels * of the last successful evaluation, by their hash
};

struct recording_rule *recording_new(const struct rules_shared *shared, struct rule_files *files,
                                     const struct group_conf *group, const struct rule_conf *conf);
void recording_free(struct recording_rule *r); // NULL is fine
void recording_update(struct recording_rule *r, struct rule_files *files,
                      const struct group_conf *group, const struct rule_conf *conf);

enum recording_step {
    RECORDING_STEP_COLLECT,
    RECORDING_STEP_COMPARE, // with the evaluation before
    RECORDING_STEP_RELEASE, // what that one held
};

struct recording_moves {
    enum recording_step step;
    size_t next;
    struct map sets;      // struct labels *, one reference each
    struct arena scratch; // for one series
};

void recording_moves_done(struct recording_moves *m); // also in the middle

// Takes the label sets of a result, and adds those that are gone to `stale` (may be NULL). An
// error changes nothing. False: the slice is over, to be called again. err->code says whether it
// went well.
bool recording_apply_slice(struct recording_rule *r, const struct query_result *result, time_ns ts,
                           struct quota *quota, struct slice *slice, struct recording_moves *moves,
                           struct stale_list *stale, struct err *err);
// Afterwards: the series at *place in the result, which moves on. False: none is left.
bool recording_put_series(const struct recording_rule *r, const struct query_result *result,
                          size_t *place, struct series_list *out);

// Replay: every sample is written, nothing becomes stale.
bool recording_replay(struct recording_rule *r, const struct query_result *result,
                      struct arena *mem, struct series_list *out, struct err *err);
