// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/alerts.h"

#include "alertmanager/alert_limit.h"
#include "base/core/alloc.h"
#include "base/model/labels_map.h"

#define GC_PER_TURN 4096 // alerts looked at in one loop turn

struct alerts {
    struct alerts_options opt;
    struct labels_map alerts;
    uint64_t *bits; // of their values, at the same places
    struct list subscribers;
    struct alert_limit limit;
    struct alerts_stats stats;

    struct log log; // component=provider
    struct timer gc_timer;
    size_t gc_cursor;
    mono_ns gc_started_at;
};

static void on_gc(void *owner);

struct alerts *alerts_new(const struct alerts_options *opt)
{
    assert(opt->gc_interval > 0);
    struct alerts *s = mem_new(struct alerts);
    s->opt = *opt;
    if (!s->opt.alerts_max)
        s->opt.alerts_max = ALERTS_MAX;
    s->log = log_with(&opt->env->log, LOG_C("component", "provider"));
    list_init(&s->subscribers);
    alert_limit_init(&s->limit, opt->per_alertname_limit, env_random(opt->env));
    timer_init(&s->gc_timer, on_gc, s);
    s->gc_started_at = env_mono(opt->env);
    env_timer_after(opt->env, &s->gc_timer, opt->gc_interval);
    return s;
}

void alerts_free(struct alerts *s)
{
    if (!s)
        return;
    assert(list_is_empty(&s->subscribers));
    env_timer_cancel(s->opt.env, &s->gc_timer);
    struct alert *a;
    for (size_t i = 0; (a = alerts_next(s, &i)) != NULL;)
        alert_unref(a);
    labels_map_done(&s->alerts);
    mem_free(s->bits);
    alert_limit_done(&s->limit);
    mem_free(s);
}

void alerts_subscribe(struct alerts *s, struct alerts_subscriber *sub)
{
    list_append(&s->subscribers, &sub->node);
}

void alerts_unsubscribe(struct alerts *s, struct alerts_subscriber *sub)
{
    (void)s;
    list_remove(&sub->node);
}

// ---- storing -----------------------------------------------------------------------------------

struct alert *alerts_find(const struct alerts *s, const struct labels *labels)
{
    return labels_map_find(&s->alerts, labels);
}

static void tell_stored(struct alerts *s, struct alert *a, bool is_created)
{
    list_each_safe (node, &s->subscribers) {
        struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        sub->writes++;
        sub->on_alert(sub->owner, a, is_created);
    }
}

static void tell_limited(struct alerts *s, const struct alert *a)
{
    s->stats.limited++;
    log_warn(&s->log, "error on set alert",
             LOG_STR("alertname", labels_value(a->labels, S("alertname"), NULL)),
             LOG_C("err", "alert limited"));
    list_each_safe (node, &s->subscribers) {
        struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        if (sub->on_limited)
            sub->on_limited(sub->owner, a);
    }
}

static bool refuse_full(struct alerts *s, struct err *err)
{
    s->stats.refused_full++;
    return err_set(err, ERR_LIMIT, "too many alerts: the limit of %zu is reached",
                   s->opt.alerts_max);
}

// Would a restart know less without this version? The end that a sender promises anew at each
// repetition is worked out from the last one kept; so only one that was brought forward, or put
// off much further than before, makes a difference.
static bool is_worth_keeping(const struct alert *known, const struct alert *news, time_ns now)
{
    if (!known || known->annotations != news->annotations ||
        known->generator_url != news->generator_url || known->starts_at.t != news->starts_at.t ||
        known->is_timeout != news->is_timeout)
        return true;
    bool was_resolved = alert_is_resolved(known, now), is_resolved = alert_is_resolved(news, now);
    if (was_resolved || is_resolved)
        return was_resolved != is_resolved || known->ends_at.t != news->ends_at.t;
    time_ns promised = alert_promised_end(known);
    dur_ns lifetime = sub_saturated(promised, known->updated_at);
    return news->ends_at.t < promised ||
           sub_saturated(news->ends_at.t, news->updated_at) > mul_saturated(lifetime, 2);
}

static void insert(struct alerts *s, struct alert *a)
{
    struct labels_map before = s->alerts;
    labels_map_set(&s->alerts, a->labels, alert_ref(a));
    if (s->alerts.cap != before.cap)
        s->bits = mem_resize(s->bits, s->alerts.cap, sizeof(*s->bits));
    memset(s->bits + before.end, 0, (s->alerts.end - before.end) * sizeof(*s->bits));
    uint64_t bits = 0;
    for (size_t i = 0; i < a->labels->count; i++)
        bits |= alerts_value_bits(labels_value_at(a->labels, i));
    s->bits[labels_number(a->labels)] = bits;
}

// Takes the reference. False: the store is full.
static bool store_alert(struct alerts *s, struct alert *news, time_ns now, struct err *err)
{
    defer(alert_unref_p) struct alert *a = news;
    struct alert *known = alerts_find(s, a->labels);
    if (!known && s->alerts.count >= s->opt.alerts_max)
        return refuse_full(s, err);
    if (known && known->updated_at > now && known->updated_at > env_now(s->opt.env))
        known->updated_at = now; // the wall clock was set back
    if (known && alert_continues(known, a))
        alert_merge(known, a, now);
    str name = s->limit.per_name ? labels_value(a->labels, S("alertname"), NULL) : S("");
    if (!alert_limit_admit(&s->limit, name, a->labels->fingerprint, a->ends_at.t, now)) {
        tell_limited(s, a);
        return true;
    }
    s->stats.unconfirmed += a->is_restored;
    if (known) {
        if (alert_is_resolved(known, now) == alert_is_resolved(a, now))
            alert_set_changed_at(a, alert_changed_at(known, now));
        s->stats.unconfirmed -= known->is_restored;
        labels_map_set(&s->alerts, a->labels, alert_ref(a));
        s->stats.merged++;
    } else {
        insert(s, a);
        s->stats.created++;
    }
    if (s->opt.log && !a->is_restored && is_worth_keeping(known, a, now))
        alert_log_put(s->opt.log, a);
    tell_stored(s, a, !known);
    alert_unref(known); // after the others have let go of it: they compare versions
    return true;
}

bool alerts_put(struct alerts *s, const struct alert_draft *drafts, size_t count, time_ns now,
                size_t *ret_done, struct err *err)
{
    for (size_t i = 0; i < count; i++) {
        struct labels *labels = alert_draft_labels(s->opt.labels, &drafts[i]);
        struct alert *news = alert_new_after(alerts_find(s, labels), labels, &drafts[i], now);
        if (!store_alert(s, news, now, err)) {
            *ret_done = i;
            return false;
        }
    }
    *ret_done = count;
    return true;
}

bool alerts_restore(struct alerts *s, struct alert *a, struct err *err)
{
    return store_alert(s, a, env_now(s->opt.env), err);
}

static bool holder_restore(void *owner, struct alert *a, struct err *err)
{
    return alerts_restore(owner, a, err);
}

static struct alert *holder_next(void *owner, size_t *cursor)
{
    return alerts_next(owner, cursor);
}

void alerts_read_log(struct alerts *s)
{
    if (s->opt.log)
        alert_log_restore(
            s->opt.log,
            &(struct alert_holder){.restore = holder_restore, .next = holder_next, .owner = s});
}

// ---- durability --------------------------------------------------------------------------------

bool alerts_are_durable(struct alerts *s, struct waiter *w)
{
    return !s->opt.log || alert_log_is_durable(s->opt.log, w);
}

void alerts_record_expiry(struct alerts *s, struct alert *a)
{
    if (a->ends_at.t <= a->updated_at || alerts_find(s, a->labels) != a)
        return;
    a->updated_at = a->ends_at.t; // as if a sender had resolved it then
    a->age_ms = 0;
    if (a->is_restored)
        container_of(a, struct alert_restored, alert)->promised_end = a->ends_at.t;
    if (s->opt.log)
        alert_log_put(s->opt.log, a);
}

// ---- reading -----------------------------------------------------------------------------------

struct alert *alerts_next(const struct alerts *s, size_t *cursor)
{
    return labels_map_next(&s->alerts, cursor);
}

// Four bits are best for about a dozen labels: then one alert in thirteen is looked at in vain, and
// with six labels one in a hundred.
uint64_t alerts_value_bits(str value)
{
    uint64_t hash = hash_seeded(0, value), bits = 0;
    for (int i = 0; i < 4; i++, hash /= 64)
        bits |= UINT64_C(1) << hash % 64;
    return bits;
}

struct alert *alerts_next_with(const struct alerts *s, uint64_t bits, size_t *cursor)
{
    size_t at = *cursor;
    while (at < s->alerts.end && ((s->bits[at] & bits) != bits || !s->alerts.items[at]))
        at++;
    *cursor = at;
    return alerts_next(s, cursor);
}

struct alerts_stats alerts_stats(const struct alerts *s)
{
    struct alerts_stats stats = s->stats;
    stats.count = s->alerts.count;
    return stats;
}

// ---- collecting what is over -------------------------------------------------------------------

static void drop(struct alerts *s, struct alert *a)
{
    labels_map_set(&s->alerts, a->labels, NULL);
    s->stats.unconfirmed -= a->is_restored;
    s->stats.dropped_end = MAX(s->stats.dropped_end, a->ends_at.t);
    list_each_safe (node, &s->subscribers) {
        struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        if (sub->on_dropped)
            sub->on_dropped(sub->owner, a);
    }
    alert_unref(a);
}

static bool is_garbage(const struct alerts *s, const struct alert *a, time_ns now)
{
    if (!alert_is_resolved(a, now))
        return false;
    list_each (node, &s->subscribers) {
        const struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        if (sub->needs && sub->needs(sub->owner, a))
            return false;
    }
    return true;
}

// Looks at up to `count` alerts. True: that was the last of them.
static bool gc_slice(struct alerts *s, size_t count)
{
    time_ns now = env_now(s->opt.env);
    for (size_t i = 0; i < count; i++) {
        struct alert *a = alerts_next(s, &s->gc_cursor);
        if (!a) {
            s->gc_cursor = 0;
            return true;
        }
        if (is_garbage(s, a, now))
            drop(s, a);
    }
    return false;
}

static void on_gc(void *owner)
{
    struct alerts *s = owner;
    if (s->gc_cursor == 0) {
        s->gc_started_at = env_mono(s->opt.env);
        alert_limit_gc(&s->limit, env_now(s->opt.env));
    }
    mono_ns next = env_mono(s->opt.env);
    if (gc_slice(s, GC_PER_TURN))
        next = add_saturated(s->gc_started_at, s->opt.gc_interval);
    env_timer_set(s->opt.env, &s->gc_timer, next);
}
