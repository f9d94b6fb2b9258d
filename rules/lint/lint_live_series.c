// SPDX-License-Identifier: Apache-2.0
// The check no-series: finds selectors that match nothing, and which part of them is wrong.
//
// Current series are found with a query. The last week is looked up in the index, which reads no
// samples.
#include "base/model/name_words.h"
#include "base/text/metricsql/node.h"
#include "base/text/unicode.h"
#include "rules/lint/lint_live_internal.h"

#define INSTANT_LOOKBACK DUR_MINUTES(5)
#define VALUES_SHOWN_MAX 5
#define FILTERS_MAX      16 // the most filters of one selector that are tested individually

// Series with these words in the metric's name, or in a filter, often exist only during an outage.
#define OUTAGE_WORDS                                                                               \
    "err fail timeout panic crash exception fatal reject denied drop discard corrupt oom evict "   \
    "throttl"
// A value of one of these labels appears only when that outcome first occurs.
#define OUTCOME_LABELS                                                                             \
    "code status state phase reason result outcome level severity condition success health"

// What is wrong with a selector.
struct verdict {
    enum diagnostic_level severity;
    str message, advice; // an empty message means no finding
    str nearest;         // the name that the advice proposes, or empty
};

struct suspect {
    struct live_worker *w;
    struct arena *mem;
    const struct site *site;
    str text, metric;
    // The selector's filters, beginning with the metric name. NULL if the selector has several
    // alternatives or does not name one metric.
    const struct mql_filter *filters;
    size_t filter_count;
    str metric_text; // a selector with only the metric name
};

// ---- series that exist only during an outage ----------------------------------------------------

static bool has_outage_word(str text)
{
    return name_has_word(text, OUTAGE_WORDS);
}

static bool is_outage_filter(const struct mql_filter *f)
{
    return str_test_words(f->label, str_ends_nocase, OUTCOME_LABELS) || has_outage_word(f->label) ||
           (!f->is_negative && has_outage_word(f->value));
}

static bool has_outage_filter(const struct suspect *s)
{
    for (size_t i = 1; i < s->filter_count; i++) {
        if (is_outage_filter(&s->filters[i]))
            return true;
    }
    return false;
}

// ---- queries ------------------------------------------------------------------------------------

// PRESENCE_UNKNOWN means that the query has no response yet or has failed. The check must then
// return.
enum presence { PRESENCE_UNKNOWN, ABSENT, PRESENT };

static enum presence presence_of(const struct live_response *r)
{
    return !r ? PRESENCE_UNKNOWN : r->series_count || r->name_count ? PRESENT : ABSENT;
}

static enum presence query_now(struct live_worker *w, str selector, dur_ns lookback)
{
    enum presence now = presence_of(LIVE_QUERY(w, "count(%.*s)", STR(selector)));
    if (now != ABSENT || lookback <= INSTANT_LOOKBACK)
        return now;
    lookback = add_saturated(lookback, INSTANT_LOOKBACK); // for a selector with only an offset
    return presence_of(LIVE_QUERY(w, "count(last_over_time(%.*s[%.*s]))", STR(selector),
                                  STR(live_duration_text(lookback, &w->mem))));
}

static const struct live_response *query_week(struct live_worker *w, str selector)
{
    return live_list(w, QUERY_LABEL_VALUES, selector, METRIC_NAME_LABEL);
}

static struct nearest nearest_among(const struct live_response *r, str wanted)
{
    struct nearest nearest = {.wanted = wanted};
    for (size_t i = 0; i < r->name_count; i++)
        nearest_consider(&nearest, r->names[i]);
    return nearest;
}

// ---- verdicts ----------------------------------------------------------------------------------

// Proposes the nearest name in `r`, or else lists some of its names. `what` introduces the list, as
// in "its labels".
static struct verdict propose(const struct suspect *s, str message, const struct live_response *r,
                              str wanted, const char *what)
{
    struct verdict v = {DIAGNOSTIC_WARNING, message, .nearest = nearest_among(r, wanted).name};
    struct buf advice = {.mem = s->mem};
    size_t count = 0;
    if (v.nearest.n)
        buf_printf(&advice, "did you mean \"%.*s\"?", STR(v.nearest));
    for (size_t i = 0; !v.nearest.n && i < r->name_count; i++) {
        if (str_eq(r->names[i], METRIC_NAME_LABEL) || ++count > VALUES_SHOWN_MAX)
            continue;
        buf_put(&advice, count == 1 ? arena_printf(s->mem, "%s are ", what) : S(", "));
        buf_put_quoted(&advice, r->names[i]);
    }
    if (count > VALUES_SHOWN_MAX)
        buf_printf(&advice, " and %zu more", count - VALUES_SHOWN_MAX);
    v.advice = buf_str(&advice);
    return v;
}

static struct verdict blame_selector(const struct suspect *s, str advice)
{
    str message = arena_printf(s->mem, "%.*s matched no series in the last week", STR(s->text));
    return (struct verdict){DIAGNOSTIC_WARNING, message, .advice = advice};
}

static struct verdict blame_metric(const struct suspect *s)
{
    const struct live_response *all = query_week(s->w, S(""));
    if (!all)
        return (struct verdict){0};
    struct nearest nearest = nearest_among(all, s->metric);
    map_each (const struct live_record, record, &s->w->run->recorded) {
        if (str_eq(record->tenant, s->w->rule->group->tenant))
            nearest_consider(&nearest, record->metric);
    }
    struct verdict v = {
        DIAGNOSTIC_WARNING,
        arena_printf(s->mem, "metric \"%.*s\" had no series in the last week", STR(s->metric)),
        S("check that its exporter is scraped, and that the metric was not renamed"), nearest.name};
    if (nearest.name.n) {
        v.advice = arena_printf(s->mem, "did you mean \"%.*s\"?", STR(nearest.name));
    } else if (has_outage_word(s->metric)) {
        v.severity = DIAGNOSTIC_INFO;
        v.advice = S("that is normal for a metric that appears with the first error");
    }
    return v;
}

static struct verdict blame_filter(const struct suspect *s, const struct mql_filter *f)
{
    const struct live_response *names = live_list(s->w, QUERY_LABEL_NAMES, s->metric_text, S(""));
    if (!names)
        return (struct verdict){0};
    if (names->state == RESPONSE_COMPLETE && !live_has_name(names, f->label)) {
        str message =
            arena_printf(s->mem, "no series of %.*s had the label \"%.*s\" in the last week",
                         STR(s->metric_text), STR(f->label));
        struct verdict v = propose(s, message, names, f->label, "its labels");
        if (!v.nearest.n && has_outage_word(f->label)) // error="…" is often set only on failures
            v.severity = DIAGNOSTIC_INFO;
        return v;
    }
    const struct live_response *values =
        live_list(s->w, QUERY_LABEL_VALUES, s->metric_text, f->label);
    if (!values)
        return (struct verdict){0};
    str message = arena_printf(s->mem, "no series of %.*s had %.*s in the last week",
                               STR(s->metric_text), STR(live_filter_text(f, s->mem)));
    struct verdict v = propose(s, message, values, f->is_negative ? S("") : f->value, "its values");
    return v.nearest.n || !is_outage_filter(f) ? v : (struct verdict){0};
}

// Finds the filter that makes the selector match nothing, by testing each filter on its own. A
// filter that only matches during an outage, such as status="500", is not reported. The search then
// continues, since a later filter may be wrong.
static struct verdict blame_filters(const struct suspect *s)
{
    for (size_t i = 1; i < MIN(s->filter_count, FILTERS_MAX); i++) {
        const struct mql_filter pair[] = {s->filters[0], s->filters[i]};
        const struct live_response *week = query_week(s->w, live_filters_text(pair, 2, s->mem));
        if (!week)
            return (struct verdict){0};
        if (week->state != RESPONSE_COMPLETE)
            return blame_selector(s, S(""));
        struct verdict v = week->name_count ? (struct verdict){0} : blame_filter(s, &pair[1]);
        if (v.message.n || live_is_stopped(s->w))
            return v;
    }
    if (has_outage_filter(s))
        return (struct verdict){0};
    return blame_selector(
        s, S("each filter matches some series of the metric, but none matches all of them"));
}

static struct verdict judge_never(const struct suspect *s)
{
    if (!s->filters)
        return blame_selector(s, S(""));
    const struct live_response *metric = query_week(s->w, s->metric_text);
    if (!metric)
        return (struct verdict){0};
    return metric->state == RESPONSE_COMPLETE && metric->name_count == 0 ? blame_metric(s)
                                                                         : blame_filters(s);
}

static bool may_need_outage(const struct suspect *s)
{
    return has_outage_word(s->metric) || has_outage_filter(s);
}

static struct verdict judge_not_now(const struct suspect *s)
{
    if (may_need_outage(s))
        return (struct verdict){0};
    enum presence metric = s->filters ? query_now(s->w, s->metric_text, 0) : PRESENT;
    if (metric == PRESENCE_UNKNOWN)
        return (struct verdict){0};
    if (metric == PRESENT)
        return (struct verdict){
            DIAGNOSTIC_INFO,
            .message = arena_printf(s->mem, "%.*s matches no series now, but did in the last week",
                                    STR(s->text))};
    return (struct verdict){
        DIAGNOSTIC_WARNING,
        arena_printf(s->mem, "metric \"%.*s\" has no series now, but had in the last week",
                     STR(s->metric)),
        .advice = S("check whether its exporter is down, or an upgrade has renamed the metric")};
}

static struct verdict judge(const struct suspect *s)
{
    const struct live_response *week = query_week(s->w, s->text);
    if (!week)
        return (struct verdict){0};
    if (week->state == RESPONSE_COMPLETE)
        return week->name_count ? judge_not_now(s) : judge_never(s);
    return (struct verdict){
        may_need_outage(s) ? DIAGNOSTIC_INFO : DIAGNOSTIC_WARNING,
        arena_printf(s->mem, "%.*s matches no series now", STR(s->text)),
        .advice =
            arena_printf(s->mem, "the last week could not be looked up (%.*s)", STR(week->error))};
}

// ---- the check ---------------------------------------------------------------------------------

// Returns PRESENT if the right side of `or` can replace the left: it has series, or needs none.
static enum presence query_fallback(struct live_worker *w, const struct mql_expr *fallback)
{
    struct sites selectors, joins;
    bool needs_series = false;
    live_find_sites(fallback, w->rule->group->interval, &w->mem, &selectors, &joins);
    for (const struct site *s = selectors.items; s < selectors.items + selectors.count; s++) {
        enum presence now = query_now(w, live_selector_text(s->expr, &w->mem), s->lookback);
        if (now != ABSENT)
            return now;
        needs_series |= s->role != SITE_OPTIONAL;
    }
    return needs_series ? ABSENT : PRESENT;
}

// Returns whether the missing name on the left of `or` looks like a typo of an existing name. It is
// not a typo if the right side uses that existing name: rules use `old or new` to survive the
// renaming of a metric.
static bool is_typo(const struct suspect *s, const struct verdict *v)
{
    return v->nearest.n && !str_contains(mql_text(s->site->fallback, s->mem), v->nearest);
}

bool live_is_written_by_rules(const struct live_worker *w, str metric)
{
    return str_eq(metric, S("ALERTS")) || str_eq(metric, S("ALERTS_FOR_STATE")) ||
           live_is_recorded(w->run, (struct live_record){w->rule->group->tenant, metric});
}

void live_check_series(struct live_worker *w, const struct site *selector)
{
    const struct mql_selector *parsed = &selector->expr->selector;
    struct suspect s = {w, &w->mem, selector, live_selector_text(selector->expr, &w->mem),
                        .metric = live_metric_name(selector->expr)};
    if (selector->role == SITE_OPTIONAL || live_is_written_by_rules(w, s.metric) ||
        query_now(w, s.text, selector->lookback) != ABSENT)
        return;
    if (parsed->count == 1 && s.metric.n) {
        s.filters = parsed->alternatives->items;
        s.filter_count = parsed->alternatives->count;
        s.metric_text = live_filters_text(s.filters, 1, s.mem);
    }
    enum presence fallback =
        selector->role == SITE_ALTERNATIVE ? query_fallback(w, selector->fallback) : ABSENT;
    if (fallback == PRESENCE_UNKNOWN)
        return;
    struct verdict v = judge(&s);
    if (v.message.n && (fallback == ABSENT || is_typo(&s, &v)))
        live_report_at(w, LINT_NO_SERIES, v.severity, selector->expr, v.message, v.advice);
}
