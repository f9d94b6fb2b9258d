// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/alerts/alerts.h"

#include "alertmanager/alerts/alert_limit.h"
#include "alertmanager/states/alert_quota.h"
#include "base/core/alloc.h"
#include "base/core/invariant.h"
#include "base/model/labels_map.h"

// The most alerts that garbage collection checks in one loop iteration.
#define GC_SLICE_ALERTS            4096
#define GC_INTERVAL_WHILE_SHEDDING DUR_SECONDS(10)
#define TOMBSTONES_BUDGET_DIVISOR  16

// A backlog is a peer's full set of alerts, which arrives in batches. An alert from a peer is taken
// to be part of a backlog if it has been firing for longer than this.
#define BACKLOG_AGE_MIN DUR_SECONDS(2)
// A backlog is complete if no batch follows within this time.
#define BACKLOG_GAP_MAX  DUR_SECONDS(1)
#define BACKLOG_WAIT_MAX DUR_SECONDS(10)
#define EXPIRY_RECHECK   DUR_SECONDS(1)

struct alerts {
    struct alerts_options opt;
    struct labels_map alerts;
    uint64_t *bits; // alerts_value_bits of each alert, by labels_number
    struct alert_merge_states merge_states;
    struct list subscribers;
    struct alert_limit limit;
    struct alert_quota quota;
    struct alert_shedding shedding;
    uint64_t reserved_bytes; // memory budget reserved for the merge states of alerts that resolve
    struct alerts_stats stats;

    alerts_post_fn *on_post;
    void *post_owner;
    alerts_episode_fn *on_episode;
    void *episode_owner;
    time_ns expired_until; // see struct alert_update
    struct alert_reach reach;
    time_ns epoch;                        // env_epoch at the last alerts_follow_clock
    time_ns last_put_at, previous_put_at; // of two different requests
    mono_ns backlog_began_at, backlog_until;

    struct log log; // component=provider
    struct timer gc_timer;
    bool is_gc_stopped;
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
    s->expired_until = TIME_MAX;
    s->reach = (struct alert_reach){.env = opt->env, .agreed_since = TIME_MAX};
    s->epoch = env_epoch(opt->env);
    s->backlog_began_at = s->backlog_until = env_mono(opt->env);
    s->merge_states.seed = opt->labels->symbols.seed;
    alert_limit_init(&s->limit, opt->per_alertname_limit, env_random(opt->env));
    s->quota = (struct alert_quota){.budget = opt->env->budget, .seed = s->merge_states.seed};
    s->shedding.env = opt->env;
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
    budget_set_reserved(s->quota.budget, &s->reserved_bytes, 0);
    alert_quota_done(&s->quota);
    labels_map_done(&s->alerts);
    mem_free(s->bits);
    alert_merge_states_done(&s->merge_states);
    alert_limit_done(&s->limit);
    mem_free(s);
}

void alerts_subscribe(struct alerts *s, struct alerts_subscriber *sub)
{
    list_append(&s->subscribers, &sub->node);
}

void alerts_unsubscribe(UNUSED struct alerts *s, struct alerts_subscriber *sub)
{
    list_remove(&sub->node);
}

// ---- episodes ----------------------------------------------------------------------------------

void alerts_on_episode(struct alerts *s, alerts_episode_fn *on_episode, void *owner)
{
    s->on_episode = on_episode;
    s->episode_owner = owner;
}

static void report_episode(struct alerts *s, struct alert *a, enum alert_outcome outcome,
                           time_ns began_at, time_ns ended_at)
{
    if (s->on_episode)
        s->on_episode(
            s->episode_owner, a,
            (struct alert_episode){outcome, began_at, ended_at ? MAX(began_at, ended_at) : 0});
}

// Reports the expiry of an alert that is over, unless alerts_record_expiry has already marked it.
static void report_expiry(struct alerts *s, struct alert *a)
{
    if (a->ends_at.t > a->updated_at)
        report_episode(s, a, OUTCOME_EXPIRED, alert_changed_at(a, TIME_MIN), alert_promised_end(a));
}

// Calls on_episode if the update starts or ends a period of firing. The reported end is at most
// ALERT_EVALUATION_DELAY_MAX after endsAt, so that a peer that gets the resolution late reports
// about the same time as the others.
static void report_change(struct alerts *s, const struct alert_update *u)
{
    struct alert *a = u->next, *known = (struct alert *)u->known;
    bool was_firing = alert_update_is_firing(u, known), is_firing = alert_update_is_firing(u, a);
    if (was_firing && is_firing)
        return;
    if (known && !was_firing)
        report_expiry(s, known);
    time_ns changed_at = alert_changed_at(a, is_firing ? TIME_MIN : u->now);
    time_ns ended_at = MIN(changed_at, add_saturated(a->ends_at.t, ALERT_EVALUATION_DELAY_MAX));
    enum alert_outcome outcome = alert_is_resolution(a) ? OUTCOME_RESOLVED : OUTCOME_EXPIRED;
    if (is_firing)
        report_episode(s, a, OUTCOME_FIRING, changed_at, 0);
    else if (was_firing)
        report_episode(s, a, outcome, alert_changed_at(known, TIME_MIN), ended_at);
    else if (!known || a->starts_at.t > known->ends_at.t)
        report_episode(s, a, outcome, ended_at, ended_at);
}

// ---- storing -----------------------------------------------------------------------------------

struct alert *alerts_find(const struct alerts *s, const struct labels *labels)
{
    return labels_map_find(&s->alerts, labels);
}

static void notify_stored(struct alerts *s, struct alert *a, bool is_created)
{
    list_each_safe (node, &s->subscribers) {
        struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        sub->writes++;
        sub->on_alert(sub->owner, a, is_created);
    }
}

static void notify_limited(struct alerts *s, const struct alert *a)
{
    s->stats.limited++;
    log_warn(&s->log, "error on set alert", LOG_STR("alertname", alert_name(a)),
             LOG_C("err", "alert limited"));
    list_each_safe (node, &s->subscribers) {
        struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        if (sub->on_limited)
            sub->on_limited(sub->owner, a);
    }
}

// Brings the next garbage collection forward, to free the memory of resolved alerts.
static void collect_soon(struct alerts *s)
{
    mono_ns at = add_saturated(s->gc_started_at, GC_INTERVAL_WHILE_SHEDDING);
    if (at < timer_deadline(&s->gc_timer))
        env_timer_set(s->opt.env, &s->gc_timer, at);
}

// The only peer that had room for an alert may have notified it, and died. Its resolution then
// needs room here, or the incident would stay open.
static bool closes_incident(const struct alerts *s, const struct alert *a)
{
    list_each (node, &s->subscribers) {
        const struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        if (alert_is_resolution(a) && sub->lacks && sub->lacks(sub->owner, a))
            return true;
    }
    return false;
}

// Checks the limits for an alert that is not stored yet.
static bool find_room(struct alerts *s, const struct alert *a, enum alert_origin origin,
                      struct err *err)
{
    if (s->alerts.count >= s->opt.alerts_max) {
        s->stats.refused_full += origin != ORIGIN_PEER;
        return err_set(err, ERR_LIMIT, "too many alerts: the limit of %zu is reached",
                       s->opt.alerts_max);
    }
    str name = alert_name(a);
    struct alert_usage held = alert_quota_usage(&s->quota, name);
    if (alert_quota_admits(&s->quota, origin, held, alert_quota_bytes(a)))
        return true;
    if (origin == ORIGIN_SENDER && closes_incident(s, a) &&
        alert_quota_admits_closing(&s->quota, alert_quota_bytes(a)))
        return true;
    alert_shedding_record(&s->shedding, name, held.count);
    collect_soon(s);
    return err_set(err, ERR_BUDGET,
                   "the memory budget has no room for more alerts named \"%.*s\": %zu are stored",
                   STR(name), held.count);
}

static bool has_same_texts(const struct alert *a, const struct alert *b)
{
    return a->annotations == b->annotations && a->generator_url == b->generator_url;
}

// If the memory quota has no room for the new annotations and generator URL, replaces them by those
// of `known`. The new texts need room for their whole size, because running flushes and API
// listings may still reference the old ones.
static void keep_texts_without_room(struct alerts *s, struct alert *next, const struct alert *known)
{
    struct alert_usage held = alert_quota_usage(&s->quota, alert_name(next));
    if (alert_quota_admits(&s->quota, ORIGIN_PEER, held, alert_quota_bytes(next)))
        return;
    alert_share_texts(next, known);
    s->shedding.ignored_text_count++;
}

// Returns whether the texts differ by more than the current values that a resend brings.
static bool has_new_texts(const struct alert *known, const struct alert *next)
{
    return !has_same_texts(known, next) &&
           (next->ends_at.t <= alert_promised_end(known) || !alert_has_same_wording(known, next));
}

// Returns whether `next` must be written to the alert log. A resend that only moves endsAt forward
// is not written, since a restart extends endsAt anyway. It is written if endsAt becomes earlier,
// or much later. A second sender's first post is written for its arrival time, without which
// alert_continues would take that sender's startsAt for a new episode after a restart.
static bool is_worth_keeping(const struct alert *known, const struct alert *next, time_ns now)
{
    if (!known || has_new_texts(known, next) || known->starts_at.t != next->starts_at.t ||
        known->is_timeout != next->is_timeout || next->has_second_start != known->has_second_start)
        return true;
    bool was_resolved = alert_is_resolved(known, now), is_resolved = alert_is_resolved(next, now);
    if (was_resolved || is_resolved)
        return was_resolved != is_resolved || known->ends_at.t != next->ends_at.t;
    return next->ends_at.t < alert_promised_end(known) || alert_outlasts(next, known);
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
    alert_quota_add(&s->quota, a);
}

static bool is_admitted(struct alerts *s, const struct alert *a, time_ns now)
{
    str name = s->limit.per_name ? alert_name(a) : S("");
    if (alert_limit_admit(&s->limit, name, a->labels->fingerprint, a->ends_at.t, now))
        return true;
    notify_limited(s, a);
    return false;
}

struct alert_merge_state alerts_merge_state_of(const struct alerts *s, const struct alert *a)
{
    return a->has_merge_state ? *alert_merge_states_find(&s->merge_states, a->labels)
                              : alert_merge_state_implied(a);
}

// A resolution must not seem to have arrived after a report that a peer is forwarding right now.
static void follow_clock_back(struct alert *a, time_ns now)
{
    if (alert_is_resolution(a))
        now -= LATE_POST_MAX;
    if (alert_is_resolved(a, now))
        a->ends_at.t = MIN(a->ends_at.t, now);
    a->updated_at = now;
}

// Returns whether a report for a held alert is about the same episode. A new one starts after the
// expiry, or is backdated from now.
static bool continues_held(const struct alert *held, const struct alert *report, time_ns now)
{
    time_ns earliest_new = MIN(held->ends_at.t, sub_saturated(now, ALERT_EVALUATION_DELAY_MAX));
    return !alert_is_resolution(report) &&
           report->starts_at.t <= MAX(held->starts_at.t, earliest_new);
}

// Initializes `u`, which takes over the reference to `next` and adds one to `known`. end_update
// releases both.
static void begin_update(struct alerts *s, struct alert_update *u, struct alert *known,
                         struct alert *next, time_ns now)
{
    if (known && known->updated_at > now && known->updated_at > env_now(s->opt.env))
        follow_clock_back(known, now);
    const struct alert_merge_state *stored =
        !known || known->has_merge_state ? alert_merge_states_find(&s->merge_states, next->labels)
                                         : NULL;
    u->known = known ? alert_ref(known) : NULL;
    u->merge_state = stored ? *stored : alert_merge_state_implied(known);
    u->next = next;
    u->given_start = next->starts_at.t;
    u->waited = 0;
    u->may_be_delayed = false;
    u->now = now;
    u->expired_until = s->expired_until;
    if (known && alerts_is_held(s, known, now) && continues_held(known, next, now))
        u->expired_until = MIN(u->expired_until, known->ends_at.t - 1);
}

static void end_update(struct alert_update *u)
{
    alert_unref((struct alert *)u->known);
    alert_unref(u->next);
}

static void save_merge_state(struct alerts *s, struct alert *a, const struct alert_update *u)
{
    a->has_merge_state = !alert_merge_state_is_implied(&u->merge_state, a);
    if (a->has_merge_state)
        alert_merge_states_put(&s->merge_states, a->labels, &u->merge_state);
    else if (!u->known || u->known->has_merge_state)
        alert_merge_states_remove(&s->merge_states, a->labels);
}

// Copies the time at which the alert began to fire, or resolved, from the stored alert to the new
// version if both are in the same state. The exception is a peer's firing copy with a later
// startsAt: it is a new period of firing, and keeps the time that the peer has sent.
static void keep_changed_at(const struct alert_update *u)
{
    bool is_firing = alert_update_is_firing(u, u->next);
    bool is_later_episode = u->next->is_replica && u->next->starts_at.t > u->known->starts_at.t;
    if (is_firing == alert_update_is_firing(u, u->known) && !(is_firing && is_later_episode))
        alert_set_changed_at(u->next, alert_changed_at(u->known, is_firing ? TIME_MIN : u->now));
}

static bool has_second_start(const struct alert_update *u)
{
    time_ns start = u->next->starts_at.t;
    return (u->given_start > start && u->given_start < u->next->updated_at) ||
           (u->known->has_second_start && u->known->starts_at.t == start);
}

// Reserves memory budget for a merge state for each alert that has none yet. An alert needs one
// when it resolves, and after an alert storm all alerts resolve at once.
static void reserve_merge_states(struct alerts *s)
{
    size_t with_state = s->merge_states.items.count - s->merge_states.tombstone_count;
    uint64_t bytes = (s->alerts.count - MIN(s->alerts.count, with_state)) * ALERT_MERGE_STATE_BYTES;
    budget_set_reserved(s->quota.budget, &s->reserved_bytes, bytes);
}

// Returns false if the limit per name rejects the alert.
static bool store_update(struct alerts *s, const struct alert_update *u)
{
    struct alert *a = u->next, *known = (struct alert *)u->known;
    if (!is_admitted(s, a, u->now))
        return false;
    save_merge_state(s, a, u);
    s->stats.unconfirmed += a->is_restored;
    if (known) {
        keep_changed_at(u);
        a->has_second_start = has_second_start(u);
        if (!has_same_texts(a, known)) {
            alert_quota_add(&s->quota, a);
            alert_quota_remove(&s->quota, known);
        }
        tally_subtract(s->stats.unconfirmed, known->is_restored);
        labels_map_set(&s->alerts, a->labels, alert_ref(a));
        s->stats.merged++;
    } else {
        insert(s, a);
        s->stats.created++;
    }
    reserve_merge_states(s);
    if (s->opt.log && !a->is_restored && is_worth_keeping(known, a, u->now))
        alert_log_put(s->opt.log, a);
    report_change(s, u);
    notify_stored(s, a, !known);
    alert_unref(known); // only now, because subscribers compare the old version with the new one
    return true;
}

static bool store_post(struct alerts *s, const struct alert_draft *d, time_ns now, struct err *err)
{
    struct labels *labels = alert_draft_labels(s->opt.labels, d);
    struct alert *known = alerts_find(s, labels);
    defer(end_update) struct alert_update u;
    begin_update(s, &u, known, alert_new_after(known, labels, d, now), now);
    u.waited = d->waited;
    if (known && s->reach.unreachable_until != 0) {
        alert_reach_note_post(&s->reach, known, s->previous_put_at, now);
        u.may_be_delayed = alert_reach_may_have_delayed(&s->reach, known, d->ends_at.t);
    }
    if (!known && !find_room(s, u.next, ORIGIN_SENDER, err))
        return false;
    if (known && !has_same_texts(u.next, known))
        keep_texts_without_room(s, u.next, known);
    bool was_resolved = u.merge_state.phase == PHASE_RESOLVED;
    enum post_effect effect = alert_update_by_post(&u);
    s->stats.contested += was_resolved && u.merge_state.phase == PHASE_FIRING &&
                          u.next->starts_at.t < u.merge_state.resolved_at;
    s->stats.ignored += effect == POST_IGNORED;
    if (effect == POST_IGNORED && known)
        save_merge_state(s, known, &u);
    else if (effect != POST_IGNORED && store_update(s, &u) && s->on_post)
        s->on_post(s->post_owner, known, u.next, effect);
    return true;
}

bool alerts_put(struct alerts *s, const struct alert_draft *drafts, size_t count, time_ns now,
                size_t *ret_done, struct err *err)
{
    if (now != s->last_put_at) { // once per request, since reading the clocks is not cheap
        alerts_follow_clock(s);
        s->previous_put_at = s->last_put_at;
        s->last_put_at = now;
    }
    for (*ret_done = 0; *ret_done < count; ++*ret_done) {
        if (!store_post(s, &drafts[*ret_done], now, err))
            return false;
    }
    return true;
}

bool alerts_restore(struct alerts *s, struct alert *a, struct err *err)
{
    defer(end_update) struct alert_update u;
    begin_update(s, &u, alerts_find(s, a->labels), a, env_now(s->opt.env));
    if (!u.known && !find_room(s, a, ORIGIN_DISK, err))
        return false;
    if (u.known && alert_continues(u.known, a))
        alert_merge(u.known, a, u.now);
    u.merge_state = alert_merge_state_implied(a);
    store_update(s, &u);
    return true;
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
    report_expiry(s, a);
    a->updated_at = a->ends_at.t; // as if a sender had resolved it then
    a->age_ms = 0;
    a->has_expired = true;
    if (a->is_restored)
        container_of(a, struct alert_restored, alert)->promised_end = a->ends_at.t;
    if (s->opt.log)
        alert_log_put(s->opt.log, a);
}

// ---- peers -------------------------------------------------------------------------------------

void alerts_on_post(struct alerts *s, alerts_post_fn *on_post, void *owner)
{
    s->on_post = on_post;
    s->post_owner = owner;
}

static void extend_backlog(struct alerts *s)
{
    mono_ns now = env_mono(s->opt.env);
    if (now >= s->backlog_until)
        s->backlog_began_at = now;
    s->backlog_until = now + BACKLOG_GAP_MAX;
}

bool alerts_merge(struct alerts *s, struct alert *replica,
                  const struct alert_merge_state *merge_state, bool may_take,
                  enum replica_effect *ret)
{
    defer(end_update) struct alert_update u;
    begin_update(s, &u, alerts_find(s, replica->labels), replica, env_now(s->opt.env));
    *ret = alert_update_by_replica(&u, merge_state, may_take);
    if (*ret == REPLICA_KNOWN || (u.known && *ret != REPLICA_TAKEN && *ret != REPLICA_AMENDED))
        return true;
    if (!alert_update_is_firing(&u, u.known) && alert_update_is_firing(&u, u.next) &&
        alert_changed_at(u.next, u.now) < u.now - BACKLOG_AGE_MIN)
        extend_backlog(s);
    return (u.known || find_room(s, u.next, ORIGIN_PEER, NULL)) && store_update(s, &u);
}

void alerts_adopt_restored(struct alerts *s, const struct alert *replica)
{
    if (alerts_find(s, replica->labels) ||
        alert_merge_states_find(&s->merge_states, replica->labels) ||
        !find_room(s, replica, ORIGIN_PEER, NULL))
        return;
    struct alert_restored *copy = alert_restored_copy(replica);
    defer(end_update) struct alert_update u;
    begin_update(s, &u, NULL, &copy->alert, env_now(s->opt.env));
    alert_restored_hold(copy, u.now);
    copy->inhibits_until = copy->promised_end;
    u.merge_state = alert_merge_state_implied(u.next);
    if (store_update(s, &u) && s->opt.log)
        alert_log_put(s->opt.log, u.next);
}

static void move_time(time_ns *t, dur_ns by)
{
    if (*t != TIME_UNSET)
        *t = add_saturated(*t, by);
}

void alerts_follow_clock(struct alerts *s)
{
    time_ns epoch = env_epoch(s->opt.env);
    dur_ns jump = sub_saturated(epoch, s->epoch);
    s->epoch = epoch;
    s->reach.confirmed_until += MIN(jump, 0);
    if (!alerts_are_replicated(s) || jump / CLOCK_TOLERANCE == 0)
        return;
    s->stats.clock_jumps++;
    alert_merge_states_forget_clock_lag(&s->merge_states);
    move_time(&s->expired_until, jump);
    struct alert *a;
    for (size_t i = 0; (a = alerts_next(s, &i)) != NULL;) {
        if (a->is_restored || a->ends_at.t <= a->updated_at)
            continue;
        struct alert_update u = {.known = a, .merge_state = alerts_merge_state_of(s, a)};
        a->ends_at.t = add_saturated(a->ends_at.t, jump);
        move_time(&a->updated_at, jump);
        move_time(&u.merge_state.resolution_seen_at, jump);
        u.merge_state.clock_shift = add_saturated(u.merge_state.clock_shift, jump);
        save_merge_state(s, a, &u);
    }
}

void alerts_believe_expiries(struct alerts *s, time_ns until)
{
    s->expired_until = until;
}

void alerts_confirm_expiries(struct alerts *s, time_ns until)
{
    s->reach.confirmed_until = until;
}

bool alerts_are_replicated(const struct alerts *s)
{
    return s->expired_until != TIME_MAX;
}

void alerts_count_peers(struct alerts *s, size_t count)
{
    alert_reach_count_peers(&s->reach, count);
}

void alerts_set_reach(struct alerts *s, enum peers_reach reach)
{
    alert_reach_set(&s->reach, reach, alerts_are_replicated(s), s->alerts.count);
}

enum peers_reach alerts_reach(const struct alerts *s)
{
    return alert_reach_get(&s->reach);
}

bool alerts_is_held(const struct alerts *s, const struct alert *a, time_ns now)
{
    return s->reach.unasked_until != 0 && alert_reach_holds(&s->reach, a, now);
}

time_ns alerts_confirmed_at(const struct alerts *s, const struct alert *a, time_ns now)
{
    if (a->is_restored || alert_is_resolved(a, now))
        return a->updated_at;
    return MAX(alert_reach_agreed_until(&s->reach, MIN(now, s->expired_until)), a->updated_at);
}

bool alerts_is_over(const struct alerts *s, const struct alert *a, time_ns now)
{
    return alert_is_over(a, now, s->expired_until) && !alerts_is_held(s, a, now);
}

bool alerts_inhibits(const struct alerts *s, const struct alert *a, time_ns now)
{
    return a->is_restored ? !alert_is_resolved(a, now) && now < alert_restored(a)->inhibits_until
                          : !alert_is_over(a, now, s->expired_until);
}

dur_ns alerts_awaits_peers(const struct alerts *s, const struct alert *a, time_ns now)
{
    if (alert_is_resolved(a, now))
        return alert_is_over(a, now, s->expired_until) ? 0 : EXPIRY_RECHECK;
    if (!a->is_replica)
        return 0;
    mono_ns until = MIN(s->backlog_until, s->backlog_began_at + BACKLOG_WAIT_MAX);
    return MAX(until - env_mono(s->opt.env), 0);
}

// ---- reading -----------------------------------------------------------------------------------

struct alert *alerts_next(const struct alerts *s, size_t *cursor)
{
    return labels_map_next(&s->alerts, cursor);
}

struct alert *alerts_at(const struct alerts *s, size_t number)
{
    assert(number < s->alerts.end);
    return s->alerts.items[number];
}

size_t alerts_numbers_end(const struct alerts *s)
{
    return s->alerts.end;
}

// Four bits per value are best for about a dozen labels: the false positive rate is then 1 in 13,
// and with six labels 1 in 100.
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
    stats.tombstones = s->merge_states.tombstone_count;
    stats.tombstones_evicted = s->merge_states.evicted;
    return stats;
}

const struct alert_shedding *alerts_shedding(const struct alerts *s)
{
    return &s->shedding;
}

// ---- garbage collection -------------------------------------------------------------------------

static void drop(struct alerts *s, struct alert *a)
{
    report_expiry(s, a);
    labels_map_set(&s->alerts, a->labels, NULL);
    alert_quota_remove(&s->quota, a);
    if (a->has_merge_state)
        alert_merge_states_drop_alert(&s->merge_states, a, env_now(s->opt.env));
    reserve_merge_states(s);
    tally_subtract(s->stats.unconfirmed, a->is_restored);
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
    if (!alerts_is_over(s, a, now) || alerts_merge_state_of(s, a).remembered_until > now)
        return false;
    list_each (node, &s->subscribers) {
        const struct alerts_subscriber *sub = list_item(node, struct alerts_subscriber, node);
        if (sub->needs && sub->needs(sub->owner, a))
            return false;
    }
    return true;
}

// Garbage-collects up to `count` alerts, and after the last alert the merge states of dropped
// alerts. Returns true when the whole collection is done.
static bool gc_slice(struct alerts *s, size_t count)
{
    time_ns now = env_now(s->opt.env);
    for (size_t i = 0; i < count; i++) {
        struct alert *a = alerts_next(s, &s->gc_cursor);
        if (!a && !alert_merge_states_gc(&s->merge_states, count - i, now))
            return false;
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
    if (s->is_gc_stopped)
        return;
    if (s->gc_cursor == 0) {
        s->gc_started_at = env_mono(s->opt.env);
        alert_limit_gc(&s->limit, env_now(s->opt.env));
        uint64_t bytes = budget_share(s->quota.budget, BUDGET_STATE) / TOMBSTONES_BUDGET_DIVISOR;
        s->merge_states.tombstones_max = MIN(TOMBSTONES_MAX, bytes / ALERT_MERGE_STATE_BYTES + 1);
    }
    mono_ns next = env_mono(s->opt.env);
    if (gc_slice(s, GC_SLICE_ALERTS))
        next = add_saturated(s->gc_started_at, s->opt.gc_interval);
    env_timer_set(s->opt.env, &s->gc_timer, next);
}

void alerts_stop_gc(struct alerts *s)
{
    s->is_gc_stopped = true;
}
