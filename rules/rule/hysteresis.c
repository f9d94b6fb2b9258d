// SPDX-License-Identifier: Apache-2.0
#include "rules/rule/hysteresis.h"

#include "base/core/alloc.h"
#include "rules/rule/alerting_internal.h"

// How long a candidate awaits its confirmation. The process before this one may run beside it.
#define CANDIDATE_TIME_MIN  DUR_MINUTES(15)
#define CANDIDATE_INTERVALS 4

struct hysteresis *hysteresis_new(const struct rule *r)
{
    if (!yaml_str_map_find(&r->conf->annotations, S(RECOVERY_THRESHOLD_ANNOTATION)))
        return NULL;
    struct hysteresis *h = mem_new(struct hysteresis);
    struct err err = ERR_INIT;
    h->first_at = TIME_UNSET;
    if (threshold_read(r->group->type, r->conf, &h->mem, &h->threshold, &err))
        return h;
    log_warnf(&r->shared->env->log,
              "group \"%.*s\": rule \"%.*s\": " RECOVERY_THRESHOLD_ANNOTATION " is ignored: %.*s",
              STR(r->group->name), STR(r->conf->name), STR(err_str(&err)));
    hysteresis_free(h);
    return NULL;
}

void hysteresis_free(struct hysteresis *h)
{
    if (!h)
        return;
    map_each (struct rule_alert, a, &h->candidates)
        rule_alert_unref(a);
    map_done(&h->candidates);
    arena_done(&h->mem);
    mem_free(h);
}

bool hysteresis_needs_looser_query(const struct alerting_rule *r)
{
    const struct hysteresis *h = r->hysteresis;
    return h && (r->alerts.count + h->candidates.count > 0 || h->first_at == TIME_UNSET);
}

// ---- candidates --------------------------------------------------------------------------------

bool hysteresis_has_candidates(const struct alerting_rule *r)
{
    return r->hysteresis && r->hysteresis->candidates.count > 0;
}

struct rule_alert *hysteresis_find_candidate(const struct alerting_rule *r, uint64_t id)
{
    return r->hysteresis ? map_find(&r->hysteresis->candidates, id, map_eq_any, NULL) : NULL;
}

static void continue_firing(struct alerting_rule *r, struct rule_alert *a, time_ns start)
{
    a->state = ALERT_FIRING;
    a->start = start;
    a->active_at = sub_saturated(start, r->rule.conf->for_ns);
    a->is_restored = a->is_unconfirmed = true;
    a->episode++;
    rules_note_alerts_changed(r->rule.shared);
}

bool hysteresis_has_fired(const struct alerting_rule *r, const struct rule_alert *pending)
{
    return r->hysteresis && r->hysteresis->first_at == TIME_UNSET &&
           pending->state == ALERT_PENDING && pending->start >= pending->active_at;
}

// `own` is the series' pending alert, or NULL. Returns its alert afterwards.
static struct rule_alert *follow_candidate(struct alerting_rule *r, const struct alert_labels *l,
                                           struct rule_alert *own, struct quota *quota)
{
    struct hysteresis *h = r->hysteresis;
    struct rule_alert *c = hysteresis_find_candidate(r, l->id);
    if (c && c->start != TIME_UNSET) {
        own = own ?: alerting_add(r, l->labels, l->label_count);
        continue_firing(r, own, c->start);
    } else if (own && hysteresis_has_fired(r, own)) {
        continue_firing(r, own, own->start);
    } else if (c) {
        c->is_seen = true;
    } else if (h->first_at == TIME_UNSET &&
               quota_take(quota, alert_bytes(l->labels, l->label_count, 0))) {
        c = alert_new(
            r, &h->candidates,
            &(struct alert_input){.id = l->id, .labels = l->labels, .label_count = l->label_count});
        c->is_seen = true;
    }
    return own;
}

// A candidate ends when it fires, when its series has recovered, and when its time is over.
static void end_candidates(const struct alerting_rule *r, time_ns ts)
{
    struct hysteresis *h = r->hysteresis;
    if (h->first_at == TIME_UNSET)
        h->first_at = ts;
    dur_ns intervals = mul_saturated(r->rule.group->interval, CANDIDATE_INTERVALS);
    bool is_over = sub_saturated(ts, h->first_at) > MAX(CANDIDATE_TIME_MIN, intervals);
    map_each (struct rule_alert, c, &h->candidates) {
        if (c->is_seen && !is_over) {
            c->is_seen = false;
            continue;
        }
        map_remove_item(&h->candidates, c->id, c);
        rule_alert_unref(c);
    }
}

// ---- filtering a result ------------------------------------------------------------------------

// Another replica may not have seen the series recover, and so keeps its alert firing. This one's
// resolution is therefore not resent, which would make the alert flap at upstream's Alertmanager.
static bool counts(struct alerting_rule *r, const struct alert_labels *l, bool is_between,
                   struct hysteresis_filter *f)
{
    struct rule_alert *a = alerting_find(r, l->id);
    if (!a || a->state == ALERT_PENDING)
        a = follow_candidate(r, l, a, &f->quota);
    else if (is_between && alert_is_resolved_everywhere(a))
        alerting_delete(r, take(&a));
    return (a && a->state == ALERT_FIRING && map_add(&f->kept_ids, l->id, f)) || !is_between;
}

static struct series rounded(const struct series *s, const struct query_settings *settings,
                             struct arena *mem)
{
    if (settings->round_scale == 0)
        return *s;
    struct sample *sample = arena_new(mem, struct sample);
    *sample = (struct sample){query_round(settings, s->samples[0].value), s->samples[0].ts_ms};
    return (struct series){s->labels, s->label_count, sample, 1};
}

static void keep_counted(const struct threshold *t, struct query_result *result, struct arena *mem,
                         struct hysteresis_filter *f)
{
    size_t count = 0;
    f->is_between = arena_array(mem, bool, result->count + 1);
    for (size_t i = 0; i < result->count; i++) {
        if (!f->is_kept[i])
            continue;
        struct series s = result->series[i];
        f->is_between[count] = !threshold_fires(t, s.samples[0].value);
        result->series[count++] = rounded(&s, &f->settings, mem);
    }
    result->count = count;
}

bool hysteresis_filter_slice(struct alerting_rule *r, struct query_result *result, time_ns ts,
                             struct rule_queries *queries, struct slice *slice,
                             struct hysteresis_filter *f)
{
    defer(arena_done) struct arena mem = {0};
    f->is_kept = f->is_kept ?: mem_array(bool, result->count + 1);
    f->quota.budget = r->rule.shared->env->budget;
    for (; f->step < 2 * result->count; f->step++, arena_clear(&mem)) {
        if (!slice_has_time(slice))
            return false;
        size_t i = f->step % result->count;
        const struct series *s = &result->series[i];
        bool is_between = !threshold_fires(&r->hysteresis->threshold, s->samples[0].value);
        if (is_between != (f->step >= result->count))
            continue;
        struct alert_labels l;
        struct series shown = rounded(s, &f->settings, &mem); // a label may use $value
        if (alerting_labels(r, &shown, queries, &mem, &l, &(struct err){0}))
            f->is_kept[i] = counts(r, &l, is_between, f);
        else
            f->is_pending = true;
    }
    if (f->is_pending)
        return true;
    keep_counted(&r->hysteresis->threshold, result, queries->mem, f);
    if (!result->is_partial && !f->is_untrusted)
        end_candidates(r, ts);
    return true;
}

void hysteresis_filter_done(struct hysteresis_filter *f)
{
    map_done(&f->kept_ids);
    mem_free(f->is_kept);
    *f = (struct hysteresis_filter){0};
}
