// SPDX-License-Identifier: Apache-2.0
// recording.h: one recording rule, which writes a query's result under another name.
//
// Label sets that a successful evaluation no longer returns get a stale marker.
// upstream: app/vmalert/rule/recording.go.
#pragma once
#include "base/env/slice.h"
#include "rules/rule/stale.h"

struct recording_rule {
    struct rule rule;
    // The label sets (struct labels *) of the last successful evaluation, by their hash.
    struct map previous;
};

struct recording_rule *recording_new(const struct rules_shared *shared, struct rule_files *files,
                                     const struct group_conf *group, const struct rule_conf *conf);
void recording_free(struct recording_rule *r); // NULL is fine
void recording_update(struct recording_rule *r, struct rule_files *files,
                      const struct group_conf *group, const struct rule_conf *conf);

enum recording_step {
    RECORDING_STEP_COLLECT,
    RECORDING_STEP_COMPARE, // finds the series that the previous evaluation had and this one lacks
    RECORDING_STEP_RELEASE, // releases the label sets of the previous evaluation
};

struct recording_moves {
    enum recording_step step;
    size_t next;
    struct map sets;      // struct labels *, one reference each
    struct arena scratch; // cleared after each series
};

void recording_moves_done(struct recording_moves *m); // may be called between slices

// Stores the label sets of a result, and adds those that are gone to `stale`, which may be NULL. An
// error changes nothing. Returns false if the slice ends first; call it again then. After true,
// err->code is the outcome.
bool recording_apply_slice(struct recording_rule *r, const struct query_result *result, time_ns ts,
                           struct quota *quota, struct slice *slice, struct recording_moves *moves,
                           struct stale_list *stale, struct err *err);
// After an evaluation, adds the result's series at *place and advances *place. Returns false if
// none is left.
bool recording_put_series(const struct recording_rule *r, const struct query_result *result,
                          size_t *place, struct series_list *out);

// Replays the rule: writes every sample, and no stale markers. `out` borrows from the result.
bool recording_replay(struct recording_rule *r, const struct query_result *result,
                      struct series_list *out, struct err *err);
