// SPDX-License-Identifier: Apache-2.0
// Replays an alerting rule over a time range.
#include "base/core/alloc.h"
#include "rules/rule/alerting_internal.h"
#include "rules/rule/hysteresis.h"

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
