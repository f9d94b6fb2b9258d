// SPDX-License-Identifier: Apache-2.0
// web_filter.h: the groups, rules and alerts that an API request selects; private to vmalert/web.
#pragma once
#include "base/model/selector.h"
#include "rules/group/group.h"

#define WEB_FILTER_STATES_MAX 16

struct web_filter {                  // A zeroed filter selects everything.
    const struct url_params *params; // borrowed; may be NULL
    struct selector *matches;        // the match[] selectors, of which one must match
    size_t match_count;
    str type; // "alert", "record" or empty
    str search;
    str states[WEB_FILTER_STATES_MAX];
    size_t state_count;
    bool exclude_alerts, extended_states;
    int64_t group_limit, page; // 0 if not given
};

bool web_read_bool(const struct url_params *params, const char *name); // false if it is absent

// Reads the filter of a rule list. Errors of both read functions have the form "invalid parameter
// "type": not supported value "x"".
bool web_filter_read(struct web_filter *f, const struct url_params *params, struct arena *mem,
                     struct err *err);
// Reads the filter of an alert list, which has only the group parameters and match[].
bool web_filter_read_common(struct web_filter *f, const struct url_params *params,
                            struct arena *mem, struct err *err);
void web_filter_done(struct web_filter *f);

bool web_filter_takes_group(const struct web_filter *f, const struct group *g);
bool web_filter_takes_rule(const struct web_filter *f, const struct group *g,
                           const struct any_rule *any);
bool web_filter_takes_alert(const struct web_filter *f, const struct rule_alert *a);

// Returns "firing", "pending" or "inactive", or an empty string for a recording rule.
str rule_state(const struct any_rule *any);
// Like rule_state. With extended_states, a rule without active alerts may also be "unhealthy",
// "nomatch" or "ok".
str web_filter_state(const struct web_filter *f, const struct group *g, const struct any_rule *any);
