// SPDX-License-Identifier: Apache-2.0
// tplfuncs.h: the functions that vmalert adds to Go's template language.
#pragma once
#include "base/env/env.h"
#include "rules/templates/tpldata.h"

// Passed as tpl_run.context.
struct rule_tpl_context {
    struct env *clock; // the clock for the function `now`; if NULL, the member `now` is used
    time_ns now;
    str external_url; // the full URL, with a host name
    str path_prefix;  // the decoded path of that URL
    // Implements the function `query`. The metrics must live as long as the execution. If NULL,
    // `query` fails with "query is not available in this context".
    bool (*query)(void *owner, str expr, struct arena *mem, const struct rule_tpl_metric **ret,
                  size_t *ret_count, struct err *err);
    void *owner;
};

extern const struct tpl_funcs RULE_TPL_FUNCS;

// Returns an empty set with these functions and missingkey=zero.
struct tpl_set *rule_tpl_set_new(void);
