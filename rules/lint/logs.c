// SPDX-License-Identifier: Apache-2.0
// The checks of LogsQL: never-true, always-fires and cut-time-range.
#include "base/model/name_words.h"
#include "rules/lint/subject.h"

static struct lint_span span_of(const struct subject *s, str part)
{
    size_t begin = (size_t)(part.p - s->rule->expr.p);
    return (struct lint_span){.begin = begin, .end = begin + part.n};
}

void lint_logs(const struct subject *s)
{
    const struct logsql_facts *f = &s->logs;
    if (f->dead_filter.n)
        subject_warn(
            s, LINT_NEVER_TRUE, span_of(s, f->dead_filter),
            arena_printf(s->mem,
                         "the filter is never true: the pipes before it leave no field %.*s",
                         STR(subject_quote(s, f->missing_field))),
            S("use the name of a result or a field of by (...), or filter before stats"));
    if (f->zero_filter.n)
        subject_warn(s, LINT_NEVER_TRUE, span_of(s, f->zero_filter),
                     S("the filter is never true: stats by (...) returns nothing instead of 0 for "
                       "a group without logs"),
                     S("remove by (...), or select more logs and use count() if (...)"));
    if (f->is_heartbeat && !s->rule->is_recording && !f->counts_all &&
        !name_has_word(s->rule->name, HEARTBEAT_WORDS))
        subject_warn(s, LINT_ALWAYS_FIRES, (struct lint_span){0},
                     S("the alert always fires: stats without by (...) returns a row even if no "
                       "log matches"),
                     S("add a threshold, as in \"| stats count() as n | filter n:>0\""));
    if (f->cut_reach > s->group->interval)
        subject_warn(s, LINT_CUT_TIME_RANGE, span_of(s, f->cut_filter),
                     S("the rule reads only the group's last interval, because this time filter "
                       "does not apply to the whole query"),
                     S("move it to the front, as in \"_time:1h (a or b)\""));
}

bool lint_logs_lack(const struct subject *s, str label)
{
    if (str_is_among(label, s->logs.labels, s->logs.label_count))
        return false;
    // VictoriaLogs names a result without a name by a normalized form of its call.
    return s->logs.labels && !str_eq(label, S("stats_result")) && !str_starts(label, S("__")) &&
           !str_contains(label, S("("));
}
