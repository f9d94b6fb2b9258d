// SPDX-License-Identifier: Apache-2.0
#include "rules/rule/rule_episode.h"

#include "rules/rule/alerting.h"
#include "rules/rule/rule_identity.h"
#include "rules/rule/sorted_labels.h"

// The episode in which an alert that does not fire now has last fired.
static struct rule_episode resolved_episode(const struct rule_alert *a)
{
    // active_at is later than `start` if the alert has become pending again. A record from another
    // process may lack resolved_at (row R5 in alert_life.h).
    bool has_resolved = a->life.resolved_at >= a->life.start;
    return (struct rule_episode){a->id,
                                 a->labels,
                                 a->covered,
                                 has_resolved ? RULE_EPISODE_RESOLVED : RULE_EPISODE_DROPPED,
                                 MIN(a->life.active_at, a->life.start),
                                 a->life.start,
                                 has_resolved ? a->life.resolved_at : a->life.start,
                                 a->life.is_restored};
}

static struct rule_episode active_episode(const struct rule_alert *a)
{
    time_ns start = rule_alert_is_firing(a) ? a->life.start : TIME_UNSET;
    return (struct rule_episode){
        a->id, a->labels,  a->covered,         RULE_EPISODE_ACTIVE, a->life.active_at,
        start, TIME_UNSET, a->life.is_restored};
}

struct rule_episode rule_episode_of(const struct rule_alert *a)
{
    return rule_alert_is_active(a) ? active_episode(a) : resolved_episode(a);
}

bool rule_episode_find(const struct alerting_rule *r, uint64_t alert_id, struct rule_episode *ret)
{
    const struct rule_alert *a = alerting_find(r, alert_id);
    if (a) {
        *ret = rule_episode_of(a);
        return true;
    }
    const struct kept_episodes *k = &r->kept_episodes;
    for (size_t age = 1; age <= k->count; age++) {
        const struct rule_episode *e = &k->items[(k->next + k->count - age) % k->count];
        if (e->alert_id == alert_id) {
            *ret = *e;
            return true;
        }
    }
    return false;
}

// ---- the labels of the series ------------------------------------------------------------------

static bool is_set_by_rule(const struct rule *r, str name)
{
    return rule_identity_is_own_label(r->shared, name) || yaml_str_map_find(&r->labels, name);
}

// Gives exported_instance its name in the series back, if the rule has renamed that label.
static struct label unexported(const struct rule *r, struct label l, struct label_view covered)
{
    const str prefix = S("exported_");
    if (!str_starts(l.name, prefix))
        return l;
    if (str_eq(label_view_value(covered, l.name), l.value)) // the series has it under this name
        return l;
    str name = str_skip(l.name, prefix.n);
    return is_set_by_rule(r, name) ? (struct label){name, l.value} : l;
}

// A rule's own label `alertname` is renamed too, and then looks like a label of the series.
static bool is_set_twice(const struct rule *r, str name)
{
    return rule_identity_is_own_label(r->shared, name) && yaml_str_map_find(&r->labels, name);
}

struct label_view rule_episode_series_labels(const struct alerting_rule *r,
                                             const struct rule_episode *e, struct arena *mem)
{
    struct label_view own = label_view_of(e->labels, mem), covered = label_view_of(e->covered, mem);
    struct sorted_labels all = {.items =
                                    arena_array(mem, struct label, own.count + covered.count + 1)};
    for (size_t i = 0; i < own.count; i++) {
        struct label l = unexported(&r->rule, own.items[i], covered);
        if (!is_set_by_rule(&r->rule, own.items[i].name) && !is_set_twice(&r->rule, l.name))
            sorted_labels_put(&all, l.name, l.value);
    }
    for (size_t i = 0; i < covered.count; i++) {
        if (!is_set_twice(&r->rule, covered.items[i].name))
            sorted_labels_put(&all, covered.items[i].name, covered.items[i].value);
    }
    sorted_labels_drop(&all, S("__name__"));
    return (struct label_view){all.items, all.count};
}

// ---- kept episodes -----------------------------------------------------------------------------

static struct rule_episode last_episode(const struct rule_alert *a)
{
    if (!rule_alert_is_firing(a))
        return resolved_episode(a);
    struct rule_episode e = active_episode(a);
    e.end = a->life.is_inherited ? RULE_EPISODE_EDITED : RULE_EPISODE_DROPPED;
    e.ended_at = MAX(a->life.seen_ts, e.start);
    return e;
}

static bool has_episode_of(const struct kept_episodes *k, const struct rule_alert *a)
{
    for (size_t i = 0; i < k->count; i++) {
        if (k->items[i].alert_id == a->id && k->items[i].start == a->life.start)
            return true;
    }
    return false;
}

static void release(const struct rule_episode *e)
{
    labels_unref(e->labels);
    labels_unref(e->covered);
}

void rule_episode_keep(struct alerting_rule *r, const struct rule_alert *a)
{
    if (a->life.start == TIME_UNSET) // no notification links to an alert that has never fired
        return;
    struct kept_episodes *k = &r->kept_episodes;
    if (rule_alert_is_pending(a) && has_episode_of(k, a)) // it was kept when `a` became pending
        return;
    struct rule_episode e = last_episode(a);
    labels_ref(e.labels);
    if (e.covered)
        labels_ref(e.covered);
    if (k->count < RULE_EPISODES_KEPT_MAX) {
        vec_push(k, e);
    } else {
        release(&k->items[k->next]);
        k->items[k->next] = e;
    }
    k->next = (k->next + 1) % RULE_EPISODES_KEPT_MAX;
}

void kept_episodes_done(struct kept_episodes *k)
{
    for (size_t i = 0; i < k->count; i++)
        release(&k->items[i]);
    vec_done(k);
}
