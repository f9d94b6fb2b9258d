// SPDX-License-Identifier: Apache-2.0
// The checks rate-of-gauge and short-range: functions that get the wrong kind of samples, or too
// few.
#include "rules/lint/flow.h"
#include "rules/lint/lint_live_internal.h"

#define GAUGE_DROPS_MIN 5            // a series that decreases this often in an hour may be a gauge
#define RANGE_MAX       DUR_HOURS(1) // a longer range is assumed to hold two samples
#define MEASURED_MIN    DUR_MINUTES(30) // shortest time over which the scrape interval is measured

#define COUNTER_FUNCTIONS    "rate irate increase"
#define TWO_SAMPLE_FUNCTIONS COUNTER_FUNCTIONS " delta idelta deriv predict_linear changes resets"

static bool is_argument_of(const struct site *s, const char *functions)
{
    return s->call && flow_is_one_of(s->call, functions);
}

// ---- rate-of-gauge -----------------------------------------------------------------------------

// Returns whether the metadata declares `type` for the metric, and no other type. Targets may
// declare different types for one metric, and many declare none.
static bool is_declared_only_as(const struct live_response *types, str type)
{
    for (size_t i = 0; i < types->name_count; i++) {
        if (!str_eq(types->names[i], type))
            return false;
    }
    return types->name_count > 0;
}

// Queries whether a series decreases too often to be a counter. A counter decreases only when its
// process restarts, which is far rarer than its increments.
static const struct live_response *query_drops(struct live_worker *w, const struct site *s)
{
    str selector = live_selector_text(s->expr, &w->mem);
    return LIVE_QUERY(w,
                      "max(resets(%.*s[1h]) >= %d and 4 * resets(%.*s[1h]) >= changes(%.*s[1h]))",
                      STR(selector), GAUGE_DROPS_MIN, STR(selector), STR(selector));
}

void live_check_gauge(struct live_worker *w, const struct site *selector)
{
    str metric = live_metric_name(selector->expr), evidence = S("its metadata says so");
    if (!is_argument_of(selector, COUNTER_FUNCTIONS) || metric.n == 0)
        return;
    const struct live_response *types = live_list(w, QUERY_METRIC_TYPES, metric, S(""));
    if (!types || live_has_name(types, S("counter")) || live_has_name(types, S("histogram")))
        return;
    // A warning needs more than one sign, since name, metadata and samples can each mislead. For
    // example, some exporters declare counters as gauges.
    bool is_declared = is_declared_only_as(types, S("gauge"));
    bool is_counter_name = str_test_words(metric, str_ends, "_total _count _sum _bucket");
    if (is_counter_name && !is_declared)
        return;
    if (is_counter_name || !is_declared) {
        const struct live_response *drops = query_drops(w, selector);
        if (!drops || drops->series_count == 0)
            return;
        evidence =
            arena_printf(&w->mem, "a series dropped %.0f times in the last hour", drops->value);
    }
    str function = selector->call->call.func->name;
    live_report_at(w, LINT_RATE_OF_GAUGE, DIAGNOSTIC_WARNING, selector->call,
                   arena_printf(&w->mem, "%.*s() needs a counter, but \"%.*s\" is a gauge: %.*s",
                                STR(function), STR(metric), STR(evidence)),
                   arena_printf(&w->mem, "use %s(); %.*s() takes every drop for a counter reset",
                                str_eq(function, S("increase")) ? "delta" : "deriv",
                                STR(function)));
}

// ---- short-range -------------------------------------------------------------------------------

// Rounds a measured interval, because the count of samples may be off by one.
static dur_ns round_interval(dur_ns d)
{
    dur_ns unit = d >= DUR_SECONDS(100)  ? DUR_SECONDS(30)
                  : d >= DUR_SECONDS(20) ? DUR_SECONDS(5)
                  : d >= DUR_SECONDS(1)  ? DUR_SECONDS(1)
                                         : DUR_MS(10);
    return (d + unit / 2) / unit * unit;
}

// Returns the shortest scrape interval among the series that are older than the measured range, or
// 0 if it is unknown.
static dur_ns query_scrape_interval(struct live_worker *w, str selector, dur_ns range)
{
    dur_ns measured = MAX(10 * range, MEASURED_MIN);
    str text = live_duration_text(measured, &w->mem);
    const struct live_response *r = LIVE_QUERY(
        w, "max(count_over_time(%.*s[%.*s]) and count_over_time(%.*s[%.*s] offset %.*s))",
        STR(selector), STR(text), STR(selector), STR(text), STR(text));
    if (!r || r->series_count == 0 || !(r->value >= 2))
        return 0;
    return round_interval((dur_ns)((double)measured / r->value));
}

void live_check_range(struct live_worker *w, const struct site *selector)
{
    if (!is_argument_of(selector, TWO_SAMPLE_FUNCTIONS) || selector->range > RANGE_MAX ||
        live_metric_name(selector->expr).n == 0)
        return;
    str text = live_selector_text(selector->expr, &w->mem);
    str range = live_duration_text(selector->range, &w->mem);
    const struct live_response *samples =
        LIVE_QUERY(w, "max(count_over_time(%.*s[%.*s]))", STR(text), STR(range));
    if (!samples || samples->value > 2)
        return;
    dur_ns interval = query_scrape_interval(w, text, selector->range);
    if (selector->range >= 2 * interval)
        return;
    live_report_at(
        w, LINT_SHORT_RANGE, DIAGNOSTIC_WARNING, selector->call,
        arena_printf(&w->mem,
                     "the range %.*s is shorter than two scrapes of %.*s, which has a "
                     "sample about every %.*s",
                     STR(range), STR(text), STR(live_duration_text(interval, &w->mem))),
        arena_printf(&w->mem,
                     "use at least [%.*s]; in Prometheus, %.*s() needs two samples within "
                     "the range",
                     STR(live_duration_text(4 * interval, &w->mem)),
                     STR(selector->call->call.func->name)));
}
