// SPDX-License-Identifier: Apache-2.0
// Moves alerts from one rule to others.
#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "rules/rule/alerting_internal.h"
#include "rules/rule/hysteresis.h"

// ---- copies of one alert in several rules -------------------------------------------------------

void alert_confirm_copy(struct rule_alert *a)
{
    struct alert_copies *copies = take(&a->copies);
    if (copies && --copies->refs == 0)
        mem_free(copies);
}

bool alert_give_up_copy(struct rule_alert *a)
{
    bool is_held_elsewhere = a->copies && --a->copies->holders > 0;
    alert_confirm_copy(a);
    return is_held_elsewhere;
}

static void add_evaluator(struct rule_alert *a)
{
    if (!a->copies) {
        a->copies = mem_new(struct alert_copies);
        *a->copies = (struct alert_copies){.refs = 1, .holders = 1};
    }
    a->copies->holders++;
}

static void link_copy(struct rule_alert *a, struct rule_alert *original)
{
    add_evaluator(original);
    a->copies = original->copies;
    a->copies->refs++;
}

static struct rule_alert *copy_alert(struct rule_alert *a)
{
    struct rule_alert *copy = mem_new(struct rule_alert);
    *copy = *a;
    link_copy(copy, a);
    copy->refs = 1;
    copy->annotations = alert_copy_annotations(a->annotations, a->annotation_count);
    labels_ref(copy->labels);
    return copy;
}

static bool has_labels(const void *alert, const void *labels)
{
    return ((const struct rule_alert *)alert)->labels == labels;
}

void alerting_link_copies(struct alerting_rule *r, uint64_t tenant, struct map *seen)
{
    map_each (struct rule_alert, a, &r->alerts) {
        if (a->state != ALERT_FIRING)
            continue;
        uint64_t hash = hash_mix(a->id, tenant);
        struct rule_alert *original = map_find(seen, hash, has_labels, a->labels);
        if (!original)
            map_insert(seen, hash, a);
        else if (!a->copies)
            link_copy(a, original);
        else if (!original->copies)
            link_copy(original, a);
    }
}

void alerting_drop_copies(struct alerting_rule *r)
{
    map_each (struct rule_alert, a, &r->alerts) {
        if (alert_give_up_copy(a))
            alerting_delete(r, a);
    }
}

// ---- adoption ----------------------------------------------------------------------------------

static struct rule_alert *find_active(const struct alerting_rule *r, uint64_t id)
{
    struct rule_alert *a = alerting_find(r, id);
    return a && a->state != ALERT_INACTIVE ? a : NULL;
}

bool alerting_may_adopt(const struct alerting_rule *r, uint64_t alert_id)
{
    return r->complete_at == TIME_UNSET || find_active(r, alert_id) ||
           hysteresis_find_candidate(r, alert_id);
}

bool alerting_may_adopt_late(const struct alerting_rule *r, const struct rule_alert *stored)
{
    const struct rule_alert *own = alerting_find(r, stored->id);
    if (own)
        return own->resolved_at == TIME_UNSET && alerting_has_unknown_start(r, own);
    dur_ns kept_for = sub_saturated(r->rule.good_at, stored->keep_firing_since);
    dur_ns keep = r->rule.conf->keep_firing_for_ns;
    return r->complete_at == TIME_UNSET || (keep > 0 && kept_for < keep) ||
           hysteresis_find_candidate(r, stored->id);
}

static void take_age(const struct rule *r, struct rule_alert *own, const struct rule_alert *a)
{
    if (a->state == ALERT_INACTIVE)
        return;
    own->active_at =
        MIN(own->active_at, alert_resumed_active_at(a, r->good_at, r->group->interval));
    if (a->state == ALERT_FIRING && own->state == ALERT_PENDING) {
        own->state = ALERT_FIRING;
        own->start = a->start;
        own->end = a->end;
        own->episode++;
    }
}

static void put_alert(struct alerting_rule *r, struct rule_alert *a /* takes */)
{
    struct rule_alert *resolved = alerting_find(r, a->id);
    if (resolved)
        alerting_delete(r, resolved);
    a->is_seen = false;
    if (r->rule.conf->keep_firing_for_ns <= 0)
        a->keep_firing_since = TIME_UNSET;
    map_insert(&r->alerts, a->id, a);
}

// The first adopting rule that lacks the alert gets the original object, because notifier queues
// may refer to it. Further rules get copies.
void alerting_adopt(struct alerting_rule *const *adopters, size_t count, struct alerting_rule *from,
                    struct rule_alert *a)
{
    bool is_placed = false, is_active_elsewhere = false;
    assert(count > 0);
    for (size_t i = 0; i < count; i++) {
        struct alerting_rule *r = adopters[i];
        struct rule_alert *own = find_active(r, a->id);
        if (r->rule.good_at == TIME_UNSET)
            r->rule.good_at = from->rule.good_at;
        if (own) {
            take_age(&r->rule, own, a);
            is_active_elsewhere |= !own->copies || own->copies != a->copies;
        } else if (!is_placed || a->state != ALERT_INACTIVE) {
            put_alert(r, is_placed ? copy_alert(a) : rule_alert_ref(a));
            is_placed = true;
        }
    }
    if (is_placed && is_active_elsewhere && a->state != ALERT_INACTIVE)
        add_evaluator(a);
    if (!is_placed)
        alert_give_up_copy(a);
    alerting_delete(from, a);
    rules_note_alerts_changed(from->rule.shared);
}
