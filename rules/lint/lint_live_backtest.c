// SPDX-License-Identifier: Apache-2.0
// The check firing-count: how often an alerting rule would have fired in the last week.
//
// The week is queried in ranges of growing length, newest first. If the next range would take too
// long, the count covers only the ranges so far, and the finding says so. It also begins no
// earlier than the rule's data.
#include "base/core/containers/hash.h"
#include "rules/lint/lint_live_internal.h"
#include "rules/syntax/threshold.h"

#define STEP_MIN      DUR_MINUTES(1)
#define FIRST_POINTS  60
#define POINTS_MAX    2880 // the most steps in one range query
#define POINTS_GROWTH 6
// The most periods of activity (struct live_stretch) in the result of one range query.
#define STRETCHES_MAX 5000
// A rule whose instant query takes longer is not queried over a range.
#define INSTANT_COST_MAX DUR_SECONDS(5)
#define COST_MAX         DUR_SECONDS(20) // the limit for the total time of one rule's range queries

#define TOO_SLOW  S("the query is too slow")
#define TOO_LARGE S("the query returns too many series")

struct backtest {
    struct buf stretches; // an array of struct live_stretch
    str looser;           // the expression with the recovery threshold; empty without one
    struct buf looser_stretches;
    dur_ns step, covered;
    dur_ns with_data; // the newest part of `covered`, in which the rule's metrics had data
    time_ns end;
    str limit; // why less than a week is covered; empty if all of it is
};

struct tally {
    size_t fired, pending_only;
    dur_ns firing_max, pending_max;
};

// ---- collecting --------------------------------------------------------------------------------

static uint64_t alert_hash(uint64_t hash, const struct series *s)
{
    for (const struct label *l = s->labels; l < s->labels + s->label_count; l++) {
        if (!str_eq(l->name, S("__name__")))
            hash = hash_pair(hash, l->name, l->value);
    }
    return hash;
}

bool live_keep_stretches(struct live_response *r, const struct query_result *result)
{
    defer(buf_done) struct buf all = {.max = STRETCHES_MAX * sizeof(struct live_stretch)};
    int64_t step_ms = r->wanted.step / DUR_MS(1);
    for (const struct series *s = result->series; s < result->series + result->count; s++) {
        struct live_stretch open = {alert_hash(r->run->seed, s), .first_ms = s->samples->ts_ms};
        for (size_t i = 0; i < s->sample_count; i++) {
            bool is_last = i + 1 == s->sample_count;
            open.last_ms = s->samples[i].ts_ms;
            if (!is_last && sub_saturated(s->samples[i + 1].ts_ms, open.last_ms) <= step_ms)
                continue;
            buf_put(&all, str_from(&open, sizeof(open)));
            open.first_ms = is_last ? 0 : s->samples[i + 1].ts_ms;
        }
    }
    if (all.is_full)
        return false;
    if (all.n)
        r->stretches = memcpy(arena_alloc_raw(&r->run->mem, all.n), all.p, all.n);
    r->stretch_count = all.n / sizeof(struct live_stretch);
    return true;
}

static void add_stretches(struct buf *to, const struct live_response *r)
{
    buf_put(to, str_from(r->stretches, r->stretch_count * sizeof(*r->stretches)));
}

// Queries the last week, and adds the periods in which each series had a result to `h`. Returns
// false if a response is still awaited or the datasource has failed; the caller must then return.
static bool collect(struct live_worker *w, struct backtest *h)
{
    // Aligned to the step, as VictoriaMetrics would do.
    time_ns end = h->end = w->run->now / h->step * h->step;
    int64_t left = MAX(LIVE_LOOKBACK / h->step, 1), points = MIN(FIRST_POINTS, left);
    dur_ns cost = 0;
    while (left > 0) {
        struct live_request piece = {PURPOSE_BACKTEST, .expr = w->rule->conf->expr,
                                     .start = end - (points - 1) * h->step, .end = end,
                                     .step = h->step};
        const struct live_response *written = live_fetch(w, &piece), *r = written;
        piece.expr = h->looser;
        if (r && r->state == RESPONSE_COMPLETE && h->looser.n)
            r = live_fetch(w, &piece);
        if (!r)
            return false;
        if (r->state != RESPONSE_COMPLETE) {
            h->limit = r->state == RESPONSE_TOO_LARGE ? TOO_LARGE : r->error;
            return true;
        }
        dur_ns duration = written->duration;
        add_stretches(&h->stretches, written);
        if (r != written) {
            add_stretches(&h->looser_stretches, r);
            duration += r->duration;
        }
        h->covered += points * h->step;
        end = piece.start - h->step;
        left -= points;
        cost += duration;
        int64_t next = MIN(MIN(points * POINTS_GROWTH, POINTS_MAX), left);
        if (left > 0 && cost + duration / points * next > COST_MAX) {
            h->limit = TOO_SLOW;
            return true;
        }
        points = next;
    }
    return true;
}

// ---- counting ----------------------------------------------------------------------------------

static int compare_stretches(const void *a, const void *b)
{
    const struct live_stretch *x = a, *y = b;
    if (x->series != y->series)
        return x->series < y->series ? -1 : 1;
    return (x->first_ms > y->first_ms) - (x->first_ms < y->first_ms);
}

struct stretches { // those that are not counted yet, by series and time
    const struct live_stretch *items;
    size_t next, count;
};

static struct stretches sorted(const struct buf *all)
{
    size_t count = all->n / sizeof(struct live_stretch);
    if (count)
        qsort(all->p, count, sizeof(struct live_stretch), compare_stretches);
    return (struct stretches){(const void *)all->p, .count = count};
}

static dur_ns between(int64_t from_ms, int64_t to_ms)
{
    return mul_saturated(sub_saturated(to_ms, from_ms), DUR_MS(1));
}

static bool is_firing(const struct live_stretch *alert, const struct rule_conf *rule)
{
    return between(alert->first_ms, alert->last_ms) >= rule->for_ns;
}

// Returns whether the period `next` continues `alert`, instead of starting a new alert. One period
// may be split between two range queries, and keep_firing_for bridges the gaps of a firing alert.
static bool continues(const struct live_stretch *alert, const struct live_stretch *next,
                      const struct rule_conf *rule, dur_ns step)
{
    dur_ns gap_max = add_saturated(step, is_firing(alert, rule) ? rule->keep_firing_for_ns : 0);
    return alert->series == next->series && between(alert->last_ms, next->first_ms) <= gap_max;
}

// Takes the next of the periods into `alert`, if it continues that.
static bool extend(struct live_stretch *alert, struct stretches *from, const struct rule_conf *rule,
                   dur_ns step)
{
    while (from->next < from->count && from->items[from->next].series < alert->series)
        from->next++;
    if (from->next == from->count || !continues(alert, &from->items[from->next], rule, step))
        return false;
    alert->last_ms = MAX(alert->last_ms, from->items[from->next].last_ms);
    from->next++;
    return true;
}

// absent() is also true before the first data. Returns false if the alert ends there.
static bool clip_to_data(const struct backtest *h, struct live_stretch *alert)
{
    int64_t from_ms = (h->end - h->with_data) / DUR_MS(1);
    if (h->with_data == 0 || h->with_data == h->covered ||
        between(alert->first_ms, from_ms) <= LIVE_PERIOD_STEP)
        return true;
    alert->first_ms = from_ms;
    return between(from_ms, alert->last_ms) > LIVE_PERIOD_STEP;
}

static struct tally count_alerts(const struct backtest *h, const struct rule_conf *rule)
{
    struct stretches written = sorted(&h->stretches), looser = sorted(&h->looser_stretches);
    struct tally t = {0};
    while (written.next < written.count) {
        struct live_stretch alert = written.items[written.next++];
        while (extend(&alert, &written, rule, h->step) ||
               (is_firing(&alert, rule) && extend(&alert, &looser, rule, h->step))) {}
        if (!clip_to_data(h, &alert))
            continue;
        dur_ns active = CLAMP(between(alert.first_ms, alert.last_ms), 0, LIVE_LOOKBACK);
        if (active >= rule->for_ns) {
            t.fired++;
            t.firing_max = MAX(t.firing_max, active - rule->for_ns + h->step);
        } else {
            t.pending_only++;
            t.pending_max = MAX(t.pending_max, active);
        }
    }
    return t;
}

// ---- the check ---------------------------------------------------------------------------------

static str times(size_t count, struct arena *mem)
{
    return count == 1 ? S("once") : arena_printf(mem, "%zu times", count);
}

static str describe_period(const struct backtest *h, struct arena *mem)
{
    if (h->with_data && h->with_data < h->covered)
        return arena_printf(mem, "%.*s with data", STR(live_duration_text(h->with_data, mem)));
    return h->limit.n ? live_duration_text(h->covered, mem) : S("week");
}

static str describe(const struct backtest *h, struct tally t, const struct rule_conf *rule,
                    struct arena *mem)
{
    str period = describe_period(h, mem);
    if (t.fired)
        return arena_printf(mem, "the alert would have fired %.*s in the last %.*s, for up to %.*s",
                            STR(times(t.fired, mem)), STR(period),
                            STR(live_duration_text(t.firing_max, mem)));
    if (t.pending_only == 0)
        return arena_printf(mem, "the alert would not have fired in the last %.*s%s", STR(period),
                            h->with_data ? "" : ": one of its selectors matched nothing");
    return arena_printf(mem,
                        "the alert would not have fired in the last %.*s: it was pending %.*s, for "
                        "up to %.*s of the required %.*s",
                        STR(period), STR(times(t.pending_only, mem)),
                        STR(live_duration_text(t.pending_max, mem)),
                        STR(live_duration_text(rule->for_ns, mem)));
}

// Returns why the count may be too low, or an empty text.
static str describe_limits(const struct backtest *h, struct tally t, dur_ns interval,
                           struct arena *mem)
{
    struct buf text = {.mem = mem};
    if (h->limit.n && (h->with_data == 0 || h->with_data == h->covered))
        buf_printf(&text, "older alerts were not counted: %.*s", STR(h->limit));
    if (interval < h->step && t.fired + t.pending_only > 0)
        buf_printf(&text, "%sthis is sampled every %.*s, and may miss shorter alerts and gaps",
                   text.n ? "; " : "", STR(live_duration_text(h->step, mem)));
    return buf_str(&text);
}

static void report(struct live_worker *w, const struct backtest *h)
{
    const struct rule_conf *rule = w->rule->conf;
    struct tally t = count_alerts(h, rule);
    str advice = describe_limits(h, t, w->rule->group->interval, &w->mem);
    live_report(w->run, w->rule,
                (struct lint_finding){LINT_FIRING_COUNT, DIAGNOSTIC_INFO,
                                      .message = describe(h, t, rule, &w->mem), .advice = advice,
                                      .is_quiet = t.fired + t.pending_only == 0,
                                      .quiet_period = h->with_data});
}

void live_check_backtest(struct live_worker *w, UNUSED const struct site *none)
{
    const struct live_rule *rule = w->rule;
    if (rule->conf->is_recording || rule->group->type != RULE_PROMETHEUS)
        return;
    const struct live_response *own = live_fetch_rule(w);
    if (!own || own->state != RESPONSE_COMPLETE)
        return;
    dur_ns step = CLAMP(rule->group->interval, STEP_MIN, LIVE_LOOKBACK);
    struct threshold threshold;
    threshold_read(rule->group->type, rule->conf, &w->mem, &threshold, NULL);
    struct backtest h = {.stretches.mem = &w->mem,
                         .looser = threshold.looser,
                         .looser_stretches.mem = &w->mem,
                         .step = step - step % DUR_SECONDS(1)};
    if (own->duration > INSTANT_COST_MAX)
        h.limit = TOO_SLOW;
    else if (own->series_count > LIVE_SERIES_MAX)
        h.limit = TOO_LARGE;
    else if (!collect(w, &h))
        return;
    if (h.covered == 0) {
        live_report_at(w, LINT_FIRING_COUNT, DIAGNOSTIC_INFO, NULL,
                       arena_printf(&w->mem, "past alerts were not counted: %.*s", STR(h.limit)),
                       S(""));
        return;
    }
    h.with_data = live_data_period(w, h.covered);
    const struct mql_expr *recording = live_find_empty_recording(w, h.covered);
    if (live_is_stopped(w))
        return;
    if (recording)
        live_report_at(
            w, LINT_FIRING_COUNT, DIAGNOSTIC_INFO, recording,
            arena_printf(&w->mem,
                         "past alerts were not counted: the recording %.*s has no data yet",
                         STR(live_selector_text(recording, &w->mem))),
            S("backfill it with vmalert's -replay.timeFrom, or count with its expression in its "
              "place"));
    else
        report(w, &h);
}
