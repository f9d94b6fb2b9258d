// SPDX-License-Identifier: Apache-2.0
// What a request lists if the whole notification does not get through. Every delivery begins with
// the whole one, because a receiver takes each message for the whole group.
//
//                        a destination that takes parts          any other destination
//   413, or no memory    fewer alerts; the others follow         fewer alerts; the others are
//                                                                counted, and settled
//   another rejection    no backlog; after a full flush, a       a minimal message, which counts
//                        minimal message                         the others
//
// Such a rejection may be a passing error, so the whole notification stays owed. It may also come
// from a relay that has delivered the message to all but one of its recipients, so reduced messages
// that fail become rare.
#include "notify/delivery/delivery_internal.h"

// A rejection that may pass by itself, such as a 500, is taken for an outage until this attempt.
#define FAILURE_ATTEMPTS 5

static struct integration_shape shape_of(const struct delivery *d)
{
    return integration_shape(d->opt.integration);
}

// ---- shortening --------------------------------------------------------------------------------

// Keeps the chosen alert and, if that has resolved, one that fires.
static void keep_chosen(const struct delivery *d, struct notify_message *m)
{
    size_t index = 0;
    for (size_t i = 0; i < m->alert_count; i++) {
        if (m->alerts[i].hash == d->retries.chosen || m->alerts[i].role < m->alerts[index].role)
            index = i;
    }
    size_t other = index;
    for (size_t i = 0; i < m->alert_count && m->alerts[other].is_resolved; i++)
        other = m->alerts[i].is_resolved ? other : i;
    notify_message_keep(m, index, other);
    if (m->is_firing && shape_of(d).takes_parts)
        delivery_minimal_remember(m);
}

static size_t affordable_count(struct delivery *d, const struct notify_message *m)
{
    size_t count = delivery_memory_alerts_max(d, m);
    if (count < m->alert_count)
        delivery_report_shortened(d, m->alert_count, count, S("the memory budget"));
    return MIN(count, d->memory.alerts_max ?: SIZE_MAX);
}

// Only a second minimal message shows that the whole one cannot deliver the resolutions.
static enum plan_rest rest_of(const struct delivery *d)
{
    bool is_first = d->retries.form == FORM_MINIMAL && !d->opt.record->rejections.is_whole_owed;
    if (!shape_of(d).takes_parts)
        return is_first ? PLAN_DEFER_RESOLVED : PLAN_COUNT_AS_NOTIFIED;
    // Some receivers close an incident only if the same alerts are listed that opened it.
    return is_first && !d->attempt.plan.is_firing ? PLAN_DEFER_ALL : PLAN_DEFER;
}

void delivery_form_apply(struct delivery *d, struct notify_message *m)
{
    const struct integration_shape shape = shape_of(d);
    struct notify_alerts *alerts = &d->attempt.alerts;
    if (shape.takes_parts && !m->is_firing && d->retries.form == FORM_WHOLE &&
        delivery_minimal_resolve(m))
        plan_leave_out(alerts, m, PLAN_DEFER_ALL);
    notify_message_shorten(m, shape.alerts_max);
    plan_leave_out(alerts, m, shape.takes_parts ? PLAN_DEFER_RESOLVED : PLAN_COUNT_AS_NOTIFIED);

    size_t count = m->alert_count, affordable = affordable_count(d, m);
    bool has_room_for_all = affordable == count + m->truncated_count;
    m->is_plain = d->retries.form == FORM_MINIMAL;
    if (d->retries.form == FORM_MINIMAL)
        keep_chosen(d, m);
    else if (d->retries.form == FORM_SHORTER)
        notify_message_shorten(m, d->retries.alerts_max);
    // A part has its own key. Otherwise a destination that got the part, and whose response was
    // lost, would drop the whole notification as a duplicate.
    m->key = plan_idempotency_key(d->opt.record, m->alerts, m->alert_count, m->mem);
    notify_message_shorten(m, affordable);
    plan_leave_out(alerts, m, rest_of(d));
    if (m->alert_count < count && !shape.takes_parts)
        m->rest = has_room_for_all ? REST_RENDERED : REST_COUNTED;
    d->attempt.hides_firing = shape.takes_parts && m->alert_count == 1 &&
                              m->alerts[0].is_resolved && plan_firing_count(&d->attempt.plan) > 0;
}

// ---- rejections --------------------------------------------------------------------------------

// Returns an alert that has begun to fire since the last reduced message, or NULL.
static const struct notify_alert *find_untried(const struct delivery *d)
{
    const struct notify_alerts *all = &d->attempt.alerts;
    for (const struct notify_alert *a = all->items; a < all->items + all->count; a++) {
        if (a->role == ROLE_NEW_FIRING && a->changed_at > d->opt.record->rejections.reduced_at)
            return a;
    }
    return NULL;
}

// Returns the hash of the alert for a minimal message. The most important changes take turns, since
// one of them may be the cause of the rejection.
static uint64_t choose_alert(const struct delivery *d)
{
    const struct delivery_attempt *at = &d->attempt;
    const struct notify_alert *untried = find_untried(d);
    if (untried)
        return untried->hash;
    enum notify_role role = ROLE_NEW_FIRING;
    while (at->plan.counts[role] == 0)
        role++;
    uint32_t turn = d->opt.record->rejections.reduced_count % at->plan.counts[role];
    for (size_t i = 0; i < at->alerts.count; i++) {
        if (at->alerts.items[i].role == role && turn-- == 0)
            return at->alerts.items[i].hash;
    }
    return 0;
}

// Returns whether this flush is at least `count` flushes after the time `since`.
static bool is_flushes_after(const struct delivery *d, time_ns since, uint32_t count)
{
    dur_ns interval = d->opt.group->group_interval;
    return sub_saturated(d->opt.tick, since) > mul_saturated(interval, count - 1);
}

static bool is_time_to_reduce(const struct delivery *d)
{
    // Indexed by the number of reduced messages that failed.
    static const uint32_t FLUSHES[] = {1, 1, 4, 12};
    const struct ledger_rejections *r = &d->opt.record->rejections;
    size_t step = find_untried(d) ? 0 : MIN(r->reduced_count, ARRAY_LEN(FLUSHES) - 1);
    return is_flushes_after(d, r->reduced_at, FLUSHES[step]);
}

// Returns whether an alert of the backlog has resolved since the last notification.
static bool is_backlog_new(const struct delivery *d)
{
    const struct notify_alerts *all = &d->attempt.alerts;
    for (const struct notify_alert *a = all->items; a < all->items + all->count; a++) {
        if (a->role == ROLE_LATE_FIRING && a->changed_at > d->opt.record->last.sent_at)
            return true;
    }
    return false;
}

static bool may_be_minimal(const struct delivery *d)
{
    const struct plan_input in = delivery_plan_input(&d->opt);
    const struct ledger_rejections *r = &in.record->rejections;
    const struct plan *plan = &d->attempt.plan;
    if (in.integration->ops->has_no_text && d->attempt.alert_count == 1)
        return false; // it would be the same request
    if (plan->reason == NOTIFY_REPEAT && r->is_whole_owed && !plan_is_repeat_due(&in))
        return false; // it has been accepted already
    if (!shape_of(d).takes_parts)
        return true;
    // Otherwise each flush would page about one more alert that is over.
    bool has_change = plan->counts[ROLE_LATE_FIRING] == 0 || is_backlog_new(d);
    return has_change && is_flushes_after(d, r->since, 1);
}

// Upstream has no backlog, so that must not hold back a page. Resolutions may close the incident,
// and pass it only after its minimal message.
static bool may_omit_backlog(const struct delivery *d)
{
    const uint32_t *n = d->attempt.plan.counts;
    if (!shape_of(d).takes_parts || n[ROLE_LATE_FIRING] == 0)
        return false;
    bool has_had_turn = d->opt.record->rejections.reduced_count > 0 || !is_backlog_new(d);
    return n[ROLE_NEW_FIRING] > 0 || (n[ROLE_NEW_RESOLVED] > 0 && has_had_turn);
}

static mono_ns follow_with(struct delivery *d, enum delivery_form form)
{
    d->retries.form = form;
    d->retries.omits_backlog |= form == FORM_CURRENT;
    d->retries.reductions++;
    return env_mono(delivery_env(d));
}

static mono_ns on_rejected(struct delivery *d, const struct notify_result *result, mono_ns retry_at)
{
    struct ledger_rejections *r = &d->opt.record->rejections;
    bool is_first = r->since == 0 && !result->is_too_large;
    r->since = r->since ?: d->opt.tick;
    if (d->retries.form >= FORM_CURRENT)
        return d->retries.form == FORM_CURRENT && may_be_minimal(d) ? follow_with(d, FORM_MINIMAL)
                                                                    : MONO_NEVER;
    if (!is_time_to_reduce(d) || !(may_omit_backlog(d) || may_be_minimal(d)))
        return MONO_NEVER;
    if (result->may_retry && d->retries.count < FAILURE_ATTEMPTS && retry_at < d->opt.deadline)
        return MONO_NEVER;
    if (is_first && !result->may_retry)
        return retry_at; // a single rejection may be a passing error
    enum delivery_form form = may_omit_backlog(d) ? FORM_CURRENT : FORM_MINIMAL;
    d->retries.chosen = choose_alert(d);
    r->reduced_at = env_now(delivery_env(d));
    r->reduced_count++;
    return follow_with(d, form);
}

mono_ns delivery_form_failed(struct delivery *d, const struct notify_result *result,
                             mono_ns retry_at)
{
    if (result->is_too_large && d->attempt.alert_count > 1 && d->retries.form != FORM_MINIMAL) {
        d->retries.alerts_max = (d->attempt.alert_count + 1) / 2;
        return follow_with(d, FORM_SHORTER);
    }
    mono_ns at =
        result->is_rejected && !d->is_draining ? on_rejected(d, result, retry_at) : MONO_NEVER;
    // The steps themselves may reach a rate limit, and would never get past it by starting over.
    if (at == MONO_NEVER && result->failure != FAILURE_RATE_LIMITED) {
        d->retries.form = FORM_WHOLE;
        d->retries.omits_backlog = false;
    }
    return at;
}

bool delivery_form_accepted(struct delivery *d)
{
    struct ledger_rejections *r = &d->opt.record->rejections;
    if (d->retries.form < FORM_CURRENT) {
        // Some receivers close the incident if no firing alert is listed. The next flush lists one.
        *r = (struct ledger_rejections){.is_whole_owed = d->attempt.hides_firing};
        return true;
    }
    r->reduced_count = 0;
    const struct plan *plan = &d->attempt.plan; // the group may have shrunk since the rejection
    r->is_whole_owed = !shape_of(d).takes_parts ||
                       d->attempt.alert_count < plan_firing_count(plan) + plan_resolved_count(plan);
    return false;
}
