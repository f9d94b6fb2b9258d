// SPDX-License-Identifier: Apache-2.0
// Finds out for how long a rule's metrics have had data, so that firing-count claims no more.
#include "rules/lint/lint_live_internal.h"

#define SELECTORS_MAX 4 // the most selectors of a rule that are queried

// Returns the age of the selector's oldest data, up to `limit`; also `limit` if it is unknown.
static dur_ns age_of(struct live_worker *w, const struct site *site, dur_ns limit)
{
    str selector = live_selector_text(live_widen(site->expr, &w->mem), &w->mem);
    str count = arena_printf(&w->mem, "count(%.*s)", STR(selector));
    time_ns end = w->run->now / LIVE_PERIOD_STEP * LIVE_PERIOD_STEP;
    const struct live_response *r = live_fetch(
        w, &(struct live_request){PURPOSE_BACKTEST, .expr = count,
                                  .start = end - limit / LIVE_PERIOD_STEP * LIVE_PERIOD_STEP,
                                  .end = end, .step = LIVE_PERIOD_STEP});
    if (!r || r->state != RESPONSE_COMPLETE)
        return limit;
    if (r->stretch_count == 0) { // the data may be newer than the last step
        r = live_try_query(w, count);
        return !r ? limit : r->series_count ? LIVE_PERIOD_STEP : 0;
    }
    time_ns first = mul_saturated(r->stretches[0].first_ms, DUR_MS(1));
    return CLAMP(add_saturated(sub_saturated(end, first), LIVE_PERIOD_STEP), LIVE_PERIOD_STEP,
                 limit);
}

dur_ns live_data_period(struct live_worker *w, dur_ns limit)
{
    if (w->selectors.count == 0)
        return limit;
    dur_ns of_required = limit, of_any = 0;
    bool has_required = false;
    size_t count = MIN(w->selectors.count, (size_t)SELECTORS_MAX);
    for (const struct site *s = w->selectors.items; s < w->selectors.items + count; s++) {
        dur_ns age = age_of(w, s, limit);
        if (live_is_stopped(w))
            return 0;
        of_any = MAX(of_any, age);
        has_required |= s->role == SITE_REQUIRED;
        of_required = s->role == SITE_REQUIRED ? MIN(of_required, age) : of_required;
    }
    return has_required ? of_required : of_any;
}

const struct mql_expr *live_find_empty_recording(struct live_worker *w, dur_ns limit)
{
    for (size_t i = 0, queried = 0; i < w->selectors.count && queried < SELECTORS_MAX; i++) {
        const struct site *s = &w->selectors.items[i];
        struct live_record record = {w->rule->group->tenant, live_metric_name(s->expr)};
        // By convention, only recordings have a colon. Their rule may be in another file.
        if (!live_is_recorded(w->run, record) && !str_contains(record.metric, S(":")))
            continue;
        queried++;
        if (!live_is_stopped(w) && age_of(w, s, limit) == 0)
            return s->expr;
    }
    return NULL;
}
