// SPDX-License-Identifier: Apache-2.0
// Alert state that comes from a datasource: restoring pending alerts after a restart, and replaying
// a rule over a time range.
#include "base/core/alloc.h"
#include "base/text/unicode.h"
#include "rules/file/tenant.h"
#include "rules/rule/alerting_internal.h"
#include "rules/rule/hysteresis.h"

// ---- restore -----------------------------------------------------------------------------------

void alerting_restore_from(struct alerting_rule *r, time_ns at)
{
    if (r->restore_at == TIME_UNSET && r->complete_at == TIME_UNSET)
        r->restore_at = at;
}

static bool is_restorable(const struct alerting_rule *r, const struct rule_alert *a)
{
    return a->state == ALERT_PENDING && !a->is_restored && alerting_has_unknown_start(r, a);
}

bool alerting_awaits_restore(const struct alerting_rule *r, const struct rule_alert *a)
{
    return r->restore_at != TIME_UNSET && is_restorable(r, a);
}

// Ends the restore from remote read, but only once an evaluation has had a complete response. Until
// then, more alerts from before the restart may appear.
static void end_restore(struct alerting_rule *r)
{
    if (r->complete_at != TIME_UNSET)
        r->restore_at = TIME_UNSET;
}

bool alerting_wants_restore(struct alerting_rule *r)
{
    if (r->restore_at == TIME_UNSET || !alerting_depends_on_history(r))
        return false;
    if (hysteresis_has_candidates(r))
        return true;
    map_each (const struct rule_alert, a, &r->alerts) {
        if (is_restorable(r, a))
            return true;
    }
    end_restore(r);
    return false;
}

static void put_matcher(struct buf *out, bool *is_first, str name, str value)
{
    buf_printf(out, "%s%.*s=", *is_first ? "" : ",", STR(name));
    buf_put_quoted(out, value);
    *is_first = false;
}

// Writes the selector for the rule's series, of which `opening` is the name and "{". Its matchers
// only narrow the result, so labels whose names are invalid in PromQL can be omitted.
static void put_selector(const struct alerting_rule *r, str opening, struct buf *out)
{
    bool is_first = true;
    buf_put(out, opening);
    if (!r->rule.shared->no_alertgroup_label)
        put_matcher(out, &is_first, S("alertgroup"), r->rule.group->name);
    put_matcher(out, &is_first, S("alertname"), r->rule.conf->name);
    for (size_t i = 0; i < r->rule.labels.count; i++) {
        const struct yaml_str_pair *p = &r->rule.labels.items[i];
        if (r->rule.group->tenant.n && tenant_is_label(p->key))
            continue; // the storage strips tenant labels
        if (!rule_text_is_template(p->value) && label_name_is_valid(NAME_CLASSIC, p->key))
            put_matcher(out, &is_first, p->key, p->value);
    }
    buf_put_c(out, '}');
}

// Writes the restore query in PromQL. last_over_time alone ignores stale markers, so a new alert
// would get the activeAt of an earlier one that has resolved.
//
// The query therefore keeps only series that still exist, or that ended without a marker. To an
// instant selector, a series with a marker disappears within an interval of its last sample, and
// one without only after Prometheus's lookback delta of 5 minutes. The subquery distinguishes the
// two by the age of the last sample when the series disappeared.
static void put_promql(const struct alerting_rule *r, str selector, long long lookback_s,
                       struct buf *out)
{
    dur_ns marked_within =
        CLAMP(mul_saturated(r->rule.group->interval, 2), DUR_SECONDS(1), DUR_MINUTES(4));
    buf_printf(out,
               "last_over_time(%.*s[%llds]) and (%.*s or "
               "last_over_time((time() - timestamp(%.*s))[%llds:30s]) > %lld)",
               STR(selector), lookback_s, STR(selector), STR(selector), lookback_s,
               (long long)(marked_within / DUR_SECONDS(1)));
}

static void put_last_values(const struct alerting_rule *r, str opening,
                            enum restore_dialect dialect, dur_ns lookback, struct buf *out)
{
    defer(buf_done) struct buf selector = {0};
    long long lookback_s = lookback / DUR_SECONDS(1);
    put_selector(r, opening, &selector);
    switch (dialect) {
    case RESTORE_METRICSQL:
        buf_printf(out, "default_rollup(%.*s[%llds])", STR(buf_str(&selector)), lookback_s);
        return;
    case RESTORE_PROMQL:
        put_promql(r, buf_str(&selector), lookback_s, out);
        return;
    }
}

// A series between the thresholds counts only if its alert had fired, and `for` may have passed
// only during the downtime. For such a rule, the activeAt of the other alerts is returned negated.
void alerting_restore_query(const struct alerting_rule *r, enum restore_dialect dialect,
                            dur_ns lookback, struct buf *out)
{
    defer(buf_done) struct buf active = {0}, firing = {0};
    put_last_values(r, S("ALERTS_FOR_STATE{"), dialect, lookback, &active);
    if (!r->hysteresis || r->rule.conf->for_ns == 0) {
        buf_put(out, buf_str(&active));
        return;
    }
    put_last_values(r, S("ALERTS{alertstate=\"firing\","), dialect, lookback, &firing);
    buf_printf(out, "((%.*s) and ignoring(alertstate) (%.*s)) or -(%.*s)", STR(buf_str(&active)),
               STR(buf_str(&firing)), STR(buf_str(&active)));
}

// Returns TIME_UNSET if the value is not a time.
static time_ns active_at_of(const struct alerting_rule *r, const struct series *s)
{
    double value = s->samples[0].value, active_s = r->hysteresis && value < 0 ? -value : value;
    return active_s > -9e9 && active_s < 9e9 ? (int64_t)active_s * DUR_SECONDS(1) : TIME_UNSET;
}

size_t alerting_restore(struct alerting_rule *r, const struct query_result *result)
{
    size_t restored = 0;
    for (size_t i = 0; i < result->count; i++) {
        const struct series *s = &result->series[i];
        time_ns active_at = active_at_of(r, s);
        if (active_at == TIME_UNSET)
            continue;
        uint64_t id = alert_id(s->labels, s->label_count);
        time_ns start = add_saturated(active_at, r->rule.conf->for_ns);
        struct rule_alert *a = alerting_find(r, id), *candidate = hysteresis_find_candidate(r, id);
        bool had_fired = r->hysteresis && s->samples[0].value > 0 && start <= r->restore_at;
        if (candidate && had_fired)
            candidate->start = start;
        if (!a || !is_restorable(r, a))
            continue;
        if (had_fired)
            a->start = start;
        a->active_at = active_at;
        a->is_restored = true;
        restored++;
    }
    if (restored)
        rules_note_alerts_changed(r->rule.shared);
    end_restore(r);
    return restored;
}

// ---- checking stored alerts --------------------------------------------------------------------

bool alerting_has_check(const struct alerting_rule *r, enum rule_alert_state state,
                        enum alert_check check)
{
    map_each (const struct rule_alert, a, &r->alerts) {
        if (a->state == state && a->check == check)
            return true;
    }
    return false;
}

// `active_at` is the start of the alert's current episode, according to remote read.
static void check_alert(const struct alerting_rule *r, struct rule_alert *a, time_ns active_at,
                        time_ns eval_at)
{
    // No episode can have begun while this vmalert observed the stored one. Such an active_at is
    // another replica's, which includes that replica's downtime.
    bool is_later_episode = active_at > r->observed_until;
    a->check =
        a->state == ALERT_FIRING && is_later_episode ? ALERT_CHECK_DISPUTED : ALERT_CHECK_NONE;
    if (a->state != ALERT_PENDING || !is_later_episode ||
        active_at <= alert_resumed_active_at(a, eval_at, r->rule.group->interval))
        return;
    a->active_at = active_at;
    if (a->paused_at != TIME_UNSET) // the downtime must not be added to the new time
        a->paused_at = eval_at;
    rules_note_alerts_changed(r->rule.shared);
}

void alerting_check_stored(struct alerting_rule *r, const struct query_result *result,
                           time_ns eval_at)
{
    for (size_t i = 0; i < result->count && !result->is_partial; i++) {
        const struct series *s = &result->series[i];
        struct rule_alert *a = alerting_find(r, alert_id(s->labels, s->label_count));
        if (a && a->check == ALERT_CHECK_DUE)
            check_alert(r, a, active_at_of(r, s), eval_at);
    }
    // An episode that remote read does not know begins with the first evaluation at the earliest.
    time_ns earliest = result->is_partial ? TIME_UNSET : add_saturated(r->restore_at, RESTORE_LEAD);
    map_each (struct rule_alert, a, &r->alerts) {
        if (a->check == ALERT_CHECK_DUE)
            check_alert(r, a, earliest, eval_at);
    }
}

// ---- replay ------------------------------------------------------------------------------------

struct replay {
    struct alerting_rule *rule;
    time_ns start, end;
    struct series_list *out;
    struct replay_point *points; // the next point to fill, or NULL
    struct map held;             // alerts still active at `end`
};

static bool has_id(const void *item, const void *key)
{
    return ((const struct rule_alert *)item)->id == *(const uint64_t *)key;
}

static struct rule_alert *held_alert(const struct alerting_rule *r, uint64_t id)
{
    return map_find(&r->alerts, id, has_id, &id);
}

static void hold(struct replay *p, const struct rule_alert *a)
{
    struct rule_alert *copy = mem_new(struct rule_alert);
    *copy = *a;
    copy->refs = 1;
    copy->annotations = NULL;
    copy->annotation_count = 0;
    labels_ref(copy->labels);
    map_insert(&p->held, copy->id, copy);
}

// Copies the label strings, because the series outlive the alert's label set.
static void put_series(const struct rule_alert *a, time_ns at, struct series_list *out)
{
    size_t first = out->count;
    alert_put_series(a, at, out);
    series_list_keep_texts(out, first);
}

// Each sample is one evaluation. After a gap longer than the interval, the alert starts over.
static void replay_series(struct replay *p, const struct series *s, const struct alert_labels *in)
{
    const struct rule *rule = &p->rule->rule;
    const struct hysteresis *h = p->rule->hysteresis; // the samples are of its looser query
    struct rule_alert a = {
        .id = in->id,
        .labels = labels_get(rule->shared->labels, in->labels, in->label_count),
        .active_at = TIME_UNSET,
        .start = TIME_UNSET,
    };
    time_ns previous = TIME_UNSET;
    for (size_t i = 0; i < s->sample_count; i++) {
        time_ns at = mul_saturated(s->samples[i].ts_ms, 1000000);
        const struct rule_alert *held = at == p->start ? held_alert(p->rule, in->id) : NULL;
        if (held) {
            a.state = held->state;
            a.active_at = held->active_at;
            a.start = held->start;
            previous = at;
        }
        bool is_after_gap = sub_saturated(at, previous) > rule->group->interval;
        if (h && !threshold_fires(&h->threshold, s->samples[i].value) &&
            (is_after_gap || a.state != ALERT_FIRING)) {
            previous = TIME_UNSET;
            continue;
        }
        if (is_after_gap) {
            a.state = ALERT_PENDING;
            a.active_at = at;
            a.start = TIME_UNSET;
        } else if (sub_saturated(at, a.active_at) >= rule->conf->for_ns &&
                   a.state != ALERT_FIRING) {
            a.state = ALERT_FIRING;
            a.start = at;
        }
        previous = at;
        if (rule->conf->for_ns == 0)
            a.state = ALERT_FIRING;
        if (p->points)
            *p->points++ = (struct replay_point){labels_ref(a.labels), a.state, a.active_at};
        if (p->out)
            put_series(&a, at, p->out);
        if ((rule->conf->for_ns > 0 || h) && at == p->end)
            hold(p, &a);
    }
    labels_unref(a.labels);
}

static void free_alerts(struct map *m)
{
    map_each (struct rule_alert, a, m)
        rule_alert_unref(a);
    map_clear(m);
}

bool alerting_replay(struct alerting_rule *r, const struct query_result *result, time_ns start,
                     time_ns end, int64_t limit, struct rule_queries *queries, struct arena *mem,
                     struct series_list *out, struct replay_point *ret_points, struct err *err)
{
    (void)limit; // upstream also ignores it in a replay
    struct replay p = {.rule = r, .start = start, .end = end, .out = out, .points = ret_points};
    bool ok = true;
    for (size_t i = 0; i < result->count && ok; i++) {
        struct alert_labels in;
        struct err why = ERR_INIT;
        alerting_labels(r, &result->series[i], queries, mem, &in, &why);
        ok = why.code == ERR_NONE;
        if (ok)
            replay_series(&p, &result->series[i], &in);
        else if (err)
            *err = why;
    }
    if (ok && (p.held.count > 0 || r->hysteresis)) {
        free_alerts(&r->alerts);
        map_done(&r->alerts);
        r->alerts = p.held;
        return true;
    }
    free_alerts(&p.held);
    map_done(&p.held);
    return ok;
}
