// SPDX-License-Identifier: Apache-2.0
#include "vmalert/web/web_periods.h"

#include "base/text/unicode.h"
#include "rules/syntax/graph_query.h"

// VictoriaMetrics repeats an earlier value at the steps of its -search.latencyOffset. The alerts in
// memory cover that time, unless vmalert has started since.
#define RECENT DUR_MINUTES(1)

static void add(struct web_periods *p, enum rule_alert_state state, time_ns from, time_ns to)
{
    from = MAX(from, p->start);
    to = MIN(to, p->now);
    if (from >= to)
        return;
    p->changes[state][MIN((from - p->start) / p->step, WEB_PERIOD_CELLS_MAX)]++;
    p->changes[state][MIN((to - p->start + p->step - 1) / p->step, WEB_PERIOD_CELLS_MAX)]--;
}

void web_periods_add_alert(struct web_periods *p, const struct alerting_rule *r,
                           const struct rule_alert *a)
{
    if (a->life.start != TIME_UNSET &&
        (rule_alert_is_firing(a) || a->life.resolved_at != TIME_UNSET))
        add(p, ALERT_FIRING, a->life.start, rule_alert_is_firing(a) ? p->now : a->life.resolved_at);
    if (a->life.active_at == TIME_UNSET)
        return;
    // A restored alert may have fired long before `start`, so only `for` is known to be pending.
    time_ns fired_at = MIN(a->life.start, add_saturated(a->life.active_at, r->rule.conf->for_ns));
    add(p, ALERT_PENDING, a->life.active_at, rule_alert_is_pending(a) ? p->now : fired_at);
}

void web_periods_add_ended(struct web_periods *p, const struct alerting_rule *r,
                           const struct rule_episode *e)
{
    time_ns fired_at = MIN(e->start, add_saturated(e->active_at, r->rule.conf->for_ns));
    add(p, ALERT_PENDING, e->active_at, fired_at);
    // An alert that was only ever seen once has still fired.
    add(p, ALERT_FIRING, e->start, MAX(e->ended_at, add_saturated(e->start, 1)));
}

// The series ALERTS has no rule's ID, so the periods of a namesake would be taken for this rule's.
static bool shares_alerts_series(const struct vmalert *v, const struct alerting_rule *r)
{
    for (size_t i = 0; i < v->group_count; i++) {
        for (size_t k = 0; k < v->groups[i]->rule_count; k++) {
            const struct alerting_rule *other = v->groups[i]->rules[k].alerting;
            if (other && other != r && alerting_selector_may_find(r, other))
                return true;
        }
    }
    return false;
}

void web_periods_select(struct web_periods *p, const struct vmalert *v,
                        const struct alerting_rule *r, struct labels *labels, struct arena *mem)
{
    if (shares_alerts_series(v, r))
        return;
    struct buf out = {.mem = mem};
    alerting_put_selector(r, labels, &out);
    p->selector = buf_str(&out);
    p->series_until = MAX(env_now(v->env) - RECENT, v->started_at);
    p->labels = labels;
    if (labels)
        labels_ref(labels);
}

void web_periods_done(struct web_periods *p)
{
    labels_unref(take(&p->labels));
}

// Whether ALERTS of the alert with these labels can be selected by the lack of this label.
static bool can_exclude(const struct labels *labels, str name)
{
    if (!label_name_is_valid(NAME_CLASSIC, name)) // PromQL would reject the query
        return false;
    if (str_test_words(name, str_eq, "__name__ alertstate")) // each series ALERTS has these two
        return false;
    return labels_value(labels, name, &(bool){false}).n == 0;
}

// The selector of the alert {instance="a"} also finds the alert {instance="a",dev="sda"}, so this
// adds dev="". It cannot exclude every further label, because the storage may add its own.
static void put_exclusions(struct buf *out, const struct labels *labels,
                           const struct query_result *plotted)
{
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < MIN(plotted->count, (size_t)GRAPH_CHOSEN_SERIES_MAX); i++) {
        const struct series *s = &plotted->series[i];
        for (size_t k = 0; k < s->label_count; k++) {
            if (!can_exclude(labels, s->labels[k].name))
                continue;
            str matcher = arena_printf(&mem, ",%.*s=\"\"", STR(s->labels[k].name));
            if (!str_contains(buf_str(out), matcher))
                buf_put(out, matcher);
        }
    }
}

// The window covers a whole step, so that a brief alert is also found in a long range.
str web_periods_query(const struct web_periods *p, const struct query_result *plotted,
                      struct arena *mem)
{
    if (p->selector.n == 0)
        return S("");
    struct buf out = {.mem = mem};
    buf_put(&out, S("count by (alertstate) (count_over_time("));
    buf_put(&out, p->selector);
    out.n--; // the closing brace
    if (p->labels)
        put_exclusions(&out, p->labels, plotted);
    buf_printf(&out, "}[%llds]))", (long long)(MAX(p->step, p->interval) / DUR_SECONDS(1)));
    return buf_str(&out);
}

// A sample of ALERTS at 16:08 says that the alert fires from then until the next evaluation. If the
// step is longer than the interval, a point only says that it fired at some time in the step
// before.
static void add_point(struct web_periods *p, enum rule_alert_state state, time_ns at)
{
    time_ns from = p->step <= p->interval ? at : sub_saturated(at, p->step);
    add(p, state, from, add_saturated(from, p->step));
}

void web_periods_add_result(struct web_periods *p, const struct query_result *result)
{
    for (size_t i = 0; i < result->count; i++) {
        const struct series *s = &result->series[i];
        const struct label *name = label_find(s->labels, s->label_count, S("alertstate"));
        for (enum rule_alert_state state = ALERT_PENDING; name && state <= ALERT_FIRING; state++) {
            if (!str_eq(name->value, rule_alert_state_str(state)))
                continue;
            for (size_t k = 0; k < s->sample_count; k++) {
                time_ns at = mul_saturated(s->samples[k].ts_ms, DUR_SECONDS(1) / 1000);
                if (at <= p->series_until)
                    add_point(p, state, at);
            }
        }
    }
}

void web_periods_put(const struct web_periods *p, struct json_writer *w)
{
    enum rule_alert_state open = ALERT_INACTIVE;
    int32_t pending = 0, firing = 0;
    json_member_array(w, "periods");
    for (int i = 0; i <= WEB_PERIOD_CELLS_MAX; i++) {
        pending += p->changes[ALERT_PENDING][i];
        firing += p->changes[ALERT_FIRING][i];
        enum rule_alert_state state = pending ? ALERT_PENDING : ALERT_INACTIVE;
        state = firing ? ALERT_FIRING : state;
        if (state == open)
            continue;
        double at = dur_to_seconds(MIN(p->start + i * p->step, p->now));
        if (open != ALERT_INACTIVE) {
            json_member_f64(w, "to", at);
            json_object_end(w);
        }
        if (state != ALERT_INACTIVE) {
            json_object_begin(w);
            json_member_str(w, "state", rule_alert_state_str(state));
            json_member_f64(w, "from", at);
        }
        open = state;
    }
    json_array_end(w);
}
