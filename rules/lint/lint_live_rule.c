// SPDX-License-Identifier: Apache-2.0
// Checks that the datasource accepts the rule's own query, and responds within the group's
// interval.
#include "rules/lint/lint_live_internal.h"

#define SLOW_ADVICE "raise the group's interval, or move the costly part into a recording rule"

const struct live_response *live_fetch_rule(struct live_worker *w)
{
    return live_fetch(w, &(struct live_request){PURPOSE_RULE, .expr = w->rule->conf->expr});
}

static void report_error(struct live_worker *w, const char *what, str error)
{
    live_report_at(w, LINT_DATASOURCE, DIAGNOSTIC_ERROR, NULL,
                   arena_printf(&w->mem, "%s: %.*s", what, STR(error)), S(""));
}

void live_check_query(struct live_worker *w, UNUSED const struct site *none)
{
    const struct live_response *r = live_fetch_rule(w);
    if (!r)
        return;
    dur_ns interval = w->rule->group->interval;
    w->rule->duration = r->duration;
    if (r->state == RESPONSE_REJECTED) {
        w->rule->has_skipped_check = true;
        if (!live_is_join_error(r->error))
            report_error(w, "the datasource rejects the query", r->error);
    } else if (r->duration >= interval) {
        str message =
            arena_printf(&w->mem, "the query took %s%.1fs, and its group runs every %.*s",
                         r->state == RESPONSE_TIMED_OUT ? "more than " : "",
                         dur_to_seconds(r->duration), STR(live_duration_text(interval, &w->mem)));
        live_report_at(w, LINT_SLOW_RULE, DIAGNOSTIC_WARNING, NULL, message, S(SLOW_ADVICE));
    } else if (r->state != RESPONSE_COMPLETE) {
        report_error(w, "the query could not be completed", r->error);
    }
}

// Rules that are each fast enough may be too slow together. The finding goes to the slowest rule.
void live_check_group_time(struct lint_live *run, struct live_rule *rules, size_t count)
{
    const struct group_conf *g = rules->group;
    struct live_rule *slowest = rules;
    dur_ns sum = 0;
    for (struct live_rule *r = rules; r < rules + count; r++) {
        sum += r->duration;
        slowest = r->duration > slowest->duration ? r : slowest;
    }
    if (slowest->duration >= g->interval || sum / MAX(g->concurrency, 1) < g->interval)
        return;
    str message = arena_printf(
        &run->mem,
        "the %zu queries of the group took %.1fs together, and it runs every %.*s; this one is the "
        "slowest, with %.1fs",
        count, dur_to_seconds(sum), STR(live_duration_text(g->interval, &run->mem)),
        dur_to_seconds(slowest->duration));
    live_report(run, slowest,
                (struct lint_finding){
                    LINT_SLOW_RULE, DIAGNOSTIC_WARNING, .message = message,
                    .advice = S("raise the group's interval or concurrency, or split the group")});
}
