// SPDX-License-Identifier: Apache-2.0
// freshness.h: asks one server of a datasource, again and again, whether it has recent data.
//
// The user's query must return a series. Rules never wait for it, but get its last outcome with
// their results (rules/group/untrusted.h).
//
// The query is evaluated -rule.evalDelay in the past, or -rule.promptDelay if that is set. It has
// the language of -rule.defaultRuleType, and no group's `params` or `headers`. For VictoriaLogs it
// can be `* | stats count() as n | filter n:>0`. All addresses of a dns+ or srv+ URL share one
// check.
//
// Thread: core. All functions accept NULL, which stands for a server without a check.
#pragma once
#include "base/env/env.h"
#include "rules/query/datasource.h"

#define FRESHNESS_INTERVAL_MIN DUR_SECONDS(1)
#define FRESHNESS_INTERVAL_MAX DUR_SECONDS(5)
#define FRESHNESS_TIMEOUT      DUR_SECONDS(15)

struct freshness;

struct freshness_options {
    struct env *env;
    struct datasource server;   // the `requester` of each query is the struct freshness
    struct query_request query; // its strings are borrowed
    dur_ns eval_delay;
    dur_ns lead;         // over the groups that are not prompt, which reach a gap that much later
    str datasource_name; // borrowed; for the log, as is server_number
    size_t server_number;
};

struct freshness *freshness_new(const struct freshness_options *opt);
void freshness_free(struct freshness *f);

// Starts the checks, or shortens the pause between two.
void freshness_check_every(struct freshness *f, dur_ns interval);
// DATA_RECOVERING until the first of the user's checks has ended.
enum data_freshness freshness_of(const struct freshness *f);
