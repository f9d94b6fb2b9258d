// SPDX-License-Identifier: Apache-2.0
// flow.h: follows labels through a MetricsQL expression, from its selectors to its result.
//
// The shapes hold for VictoriaMetrics and for Prometheus. Where the two differ, both outcomes are
// possible: VictoriaMetrics, for example, lets one series without labels match every series.
// Cost: linear in the expression, and at most FLOW_BYTES_MAX; what remains then is unknown.
#pragma once
#include "rules/lint/shape.h"

#define FLOW_BYTES_MAX      ((size_t)2 << 20)
#define FLOW_MISMATCHES_MAX 8

// An operator whose sides have no series that match.
struct mismatch {
    const struct mql_expr *operation;
    struct label_fact left, right; // of a label that differs; without a name: one side has none
    bool is_certain;               // whatever the data; otherwise for all data that is likely
};

struct flow {
    struct arena *mem;
    // The shape of a metric that recording rules write, or NULL. The function may be NULL.
    const struct shape *(*find_recorded)(const void *owner, str metric);
    const void *owner;

    struct mismatch mismatches[FLOW_MISMATCHES_MAX]; // innermost first
    size_t mismatch_count;
    size_t bytes_max; // of mem
};

// The shapes of the result, in f->mem. Adds to f->mismatches.
struct shapes flow_follow(struct flow *f, const struct mql_expr *e);

// Does the query give a series whenever `given` does? given may be NULL. A filter of the query
// whose value has a "%" is taken to be filled in with a label of that series.
bool flow_has_result(const struct mql_expr *query, const struct mql_expr *given);

bool flow_is_call_of(const struct mql_expr *e, str name);
bool flow_is_absent(const struct mql_expr *e); // absent() or absent_over_time()
// Does the operator select whole series of its sides: and, or, unless, if, ifnot, default?
bool flow_op_selects(enum mql_op op);

// ---- between the files flow*.c -----------------------------------------------------------------

struct shapes flow_expr(struct flow *f, const struct mql_expr *e);
struct shapes flow_call(struct flow *f, const struct mql_expr *e); // and aggregates
struct shapes flow_binary(struct flow *f, const struct mql_expr *e);
bool flow_is_full(const struct flow *f);
