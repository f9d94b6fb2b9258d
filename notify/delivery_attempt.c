// SPDX-License-Identifier: Apache-2.0
// A delivery's attempts: what is sent, what becomes of it, and the log's entry.
#include "notify/delivery_internal.h"

static void note_message(const struct delivery *d, enum decision_kind kind, const struct err *why)
{
    struct decision what = {
        .kind = kind, .reason = d->reason, .attempts = d->attempts, .since = d->now};
    what.firing = (uint32_t)d->in_message.firing_count;
    what.resolved = d->integration->send_resolved ? (uint32_t)d->in_message.resolved_count : 0;
    memcpy(what.muted, d->alerts.muted_by, sizeof(what.muted));
    if (kind == DECISION_TOLD)
        decisions_note_told(
            d->pipeline->opt.decisions, &what,
            &(struct decided_message){d->group, d->integration, &d->alerts, d->reason});
    else
        delivery_note(d, &what, why);
}

// ---- spans -------------------------------------------------------------------------------------

static void trace_attempt(struct delivery *d, size_t alert_count)
{
    if (!d->retries) {
        d->retries = stage_span(d->hooks.span, "notify.RetryStage.Exec", alert_count);
        span_set_text(d->retries, "alerting.group.name", d->integration->receiver);
        span_set_text(d->retries, "alerting.integration.name", d->integration->ops->name);
    }
    d->step = span_child(d->retries, SPAN_CLIENT, "notify.Integration.Notify");
    span_set_text(d->step, "alerting.notify.integration.name", d->integration->ops->name);
    span_set_int(d->step, "alerting.alerts.count", alert_count);
}

static void trace_outcome(struct delivery *d, const struct err *why, bool may_retry)
{
    span_set_bool(d->step, "alerting.notify.error.recoverable", may_retry);
    span_fail(d->step, err_str(why));
    span_end(take(&d->step));
}

static void trace_logging(struct delivery *d)
{
    span_end(take(&d->retries));
    d->step = stage_span(d->hooks.span, "notify.SetNotifiesStage.Exec", d->alerts.count);
    span_set_text(d->step, "alerting.group.key", d->group->group_key);
    span_set_int(d->step, "alerting.alerts.firing.count", d->in_message.firing_count);
    span_set_int(d->step, "alerting.alerts.resolved.count", d->in_message.resolved_count);
}

// ---- logging -----------------------------------------------------------------------------------

static void on_logged(void *owner, const struct err *err)
{
    struct delivery *d = owner;
    d->write = NULL;
    if (err->code == ERR_NONE) {
        delivery_end(d, true, NULL);
        return;
    }
    struct err wrapped = *err;
    err_wrap(&wrapped, "%.*s/%.*s[%u]: the notification was delivered but could not be logged",
             STR(d->integration->receiver), STR(d->integration->ops->name), d->integration->idx);
    delivery_end(d, false, &wrapped);
}

// All alerts that were compared with the log are logged, also those that were not sent because
// send_resolved is off; and what the log knows of others.
static void delivery_log(struct delivery *d, const struct notify_memo *memos, size_t memo_count)
{
    struct notify_log_entry room;
    const struct notify_log_entry *before = delivery_entry(d, &room);
    if (before)
        news_keep_ends(&d->in_message, &d->alerts, before, &d->mem);
    if (d->integration->hears_muted_ends)
        memos = stage_note_muted(&d->alerts, before, memos, &memo_count, &d->mem);
    struct notify_log_entry entry = {
        .firing = d->in_message.firing,
        .resolved = d->in_message.resolved,
        .firing_count = d->in_message.firing_count,
        .resolved_count = d->in_message.resolved_count,
        .memos = memos,
        .memo_count = memo_count,
    };
    const struct notify_log *log = &d->pipeline->opt.log;
    claim_delivered(&d->claim);
    trace_logging(d);
    d->state = DELIVERY_LOGGING;
    env_timer_cancel(d->pipeline->opt.env, &d->deadline_timer);
    d->write = log->write(log->owner, &d->sending.key, &entry,
                          mul_saturated(d->group->repeat_interval, 2), on_logged, d);
    delivery_clear(d);
}

// ---- the outcome -------------------------------------------------------------------------------

static void delivery_observe(struct delivery *d, const struct notify_result *result)
{
    struct notify_counters *c = delivery_counters(d);
    struct env *env = d->pipeline->opt.env;
    d->attempts++;
    c->requests++;
    if (!result->is_delivered)
        c->requests_failed++;
    if (c->on_latency)
        c->on_latency(c->owner, dur_to_seconds(env_mono(env) - d->attempt_started));
}

static void doubt(struct delivery *d)
{
    if (d->group->doubt)
        d->group->doubt(d->group, &d->alerts);
}

static void note_failure(struct delivery *d, const struct err *why)
{
    struct env *env = d->pipeline->opt.env;
    if (d->is_retired) // whoever tries next notes it
        return;
    time_ns started_at = env_now(env) - (env_mono(env) - d->attempt_started);
    outages_failed(d->pipeline->opt.outages, d->integration, d->group->group_key, started_at, why);
    note_message(d, DECISION_FAILED, why);
}

static void log_attempt(struct delivery *d, const struct notify_result *result)
{
    struct env *env = d->pipeline->opt.env;
    const struct integration *in = d->integration;
    struct buf name = {0};
    buf_printf(&name, "%.*s[%u]", STR(in->ops->name), in->idx);
    struct log log = log_with(&env->log, LOG_STR("receiver", in->receiver));
    log = log_with(&log, LOG_STR("integration", buf_str(&name)));
    log = log_with(&log, LOG_STR("aggrGroup", d->group->group_key));
    dur_ns took = env_mono(env) - d->attempt_started;
    if (!result->is_delivered)
        log_warn(&log, "Notify attempt failed, will retry later", LOG_INT("attempts", d->attempts),
                 LOG_ERR(&result->err));
    else if (d->attempts > 1)
        log_info(&log, "Notify success", LOG_INT("attempts", d->attempts),
                 LOG_DUR("duration", took), LOG_INT("numAlerts", d->alerts.count));
    else
        log_debug(&log, "Notify success", LOG_INT("attempts", d->attempts),
                  LOG_DUR("duration", took), LOG_INT("numAlerts", d->alerts.count));
    buf_done(&name);
}

// Nothing was sent: looks again, at once.
static void withdraw(struct delivery *d, const struct err *why)
{
    struct env *env = d->pipeline->opt.env;
    d->is_withdrawn = false;
    if (delivery_is_told(d)) {
        delivery_end(d, true, NULL);
        return;
    }
    if (env_mono(env) >= d->deadline) {
        delivery_fail(d, FAILURE_CANCELED, "", why);
        return;
    }
    delivery_clear(d);
    d->state = DELIVERY_WAITING;
    d->turn_at = env_mono(env);
    env_timer_set(env, &d->timer, d->turn_at);
}

static void on_attempted(void *owner, const struct notify_result *result)
{
    struct delivery *d = owner;
    d->attempt = NULL;
    d->notes = 0;
    trace_outcome(d, &result->err, result->may_retry);
    if (d->is_withdrawn) {
        withdraw(d, &result->err);
        return;
    }
    delivery_observe(d, result);
    if (result->is_delivered) {
        log_attempt(d, result);
        outages_delivered(d->pipeline->opt.outages, d->integration, d->group->group_key);
        note_message(d, DECISION_TOLD, NULL);
        delivery_log(d, result->memos, result->memo_count);
        return;
    }
    note_failure(d, &result->err);
    if (result->is_unanswered)
        doubt(d);
    if (!result->may_retry) {
        delivery_fail(d, result->failure, "due to unrecoverable error ", &result->err);
        return;
    }
    if (!str_eq(err_str(&result->err), err_str(&d->last_error)))
        log_attempt(d, result);
    d->last_error = result->err;
    d->last_failure = result->failure;
    d->failures++;
    mono_ns now = env_mono(d->pipeline->opt.env);
    mono_ns wished_at = add_saturated(now, result->retry_after);
    if (result->retry_after && !d->is_retired) // the next flush would ask too early
        d->deadline = MAX(d->deadline, add_saturated(wished_at, FLUSH_TIME_MIN));
    if (now >= d->deadline) {
        delivery_fail(d, result->failure, "", &d->last_error);
        return;
    }
    delivery_clear(d);
    d->state = DELIVERY_WAITING;
    dur_ns pause = retry_pause(d->pipeline->opt.env, d->failures - 1, now - d->attempt_started);
    d->turn_at = claim_failed(&d->claim, MAX(add_saturated(now, pause), wished_at));
    env_timer_set(d->pipeline->opt.env, &d->timer, d->turn_at);
}

// The attempt has had its time.
void delivery_cut_off(struct delivery *d)
{
    d->integration->ops->cancel(d->attempt);
    d->attempt = NULL;
    d->attempts++;
    delivery_counters(d)->requests++;
    delivery_counters(d)->requests_failed++;
    trace_outcome(d, &d->last_error, true);
    note_failure(d, &d->last_error);
    if (d->has_left)
        doubt(d);
}

// ---- sending -----------------------------------------------------------------------------------

static const struct notify_memo *copy_memos(struct arena *mem, const struct notify_log_entry *e)
{
    struct notify_memo *memos = arena_array(mem, struct notify_memo, e->memo_count + 1);
    for (size_t i = 0; i < e->memo_count; i++) {
        memos[i].key = arena_str(mem, e->memos[i].key);
        memos[i].value = arena_str(mem, e->memos[i].value);
    }
    return memos;
}

// What goes on the wire: without resolved alerts where they are not wanted.
static size_t select_alerts(struct delivery *d, const struct notify_alert **ret)
{
    const struct notify_alerts *a = &d->alerts;
    *ret = a->items;
    if (d->integration->send_resolved)
        return a->count;
    struct notify_alert *chosen = arena_array(&d->mem, struct notify_alert, a->count + 1);
    size_t count = 0;
    for (size_t i = 0; i < a->count; i++) {
        if (!a->items[i].is_resolved)
            chosen[count++] = a->items[i];
    }
    *ret = chosen;
    return count;
}

static dur_ns answer_time(const struct delivery *d)
{
    return add_saturated(ANSWER_TIME, d->integration->timeout);
}

// Waiting for a place, for an address and a connection takes time, and more if the process is
// paused there. Meanwhile another member may have told it.
static bool is_wanted(void *owner)
{
    struct delivery *d = owner;
    d->is_withdrawn = d->is_withdrawn || delivery_has_slept_since(d, d->attempt_started) ||
                      delivery_is_told(d) ||
                      claim_is_beaten(&d->claim, &d->in_message, d->turn_at, d->deadline);
    d->has_left = !d->is_withdrawn;
    if (d->has_left)
        d->pauses = 0;
    return d->has_left;
}

void delivery_attempt(struct delivery *d, enum notify_reason reason,
                      const struct notify_log_entry *entry)
{
    struct env *env = d->pipeline->opt.env;
    mono_ns now = env_mono(env);
    d->answer_by = MAX(add_saturated(now, answer_time(d)), d->deadline);
    struct notify_message message = {
        .group = d->group,
        .reason = reason,
        .route_labels = d->route_labels,
        .deadline = d->answer_by,
        .mem = &d->mem,
        .is_wanted = is_wanted,
        .wanted_owner = d,
    };
    message.alert_count = select_alerts(d, &message.alerts);
    d->reason = reason;
    message.key = message_key(&d->sending.key, entry, message.alerts, message.alert_count, &d->mem);
    if (entry && reason != NOTIFY_FIRST) {
        message.memos = copy_memos(&d->mem, entry);
        message.memo_count = entry->memo_count;
    }
    if (!d->is_counted) {
        d->is_counted = true;
        delivery_counters(d)->notifications++;
    }
    if (message.alert_count == 0) { // only resolved ones, and nobody wants to hear of them
        note_message(d, DECISION_END_UNWANTED, NULL);
        delivery_log(d, message.memos, message.memo_count);
        return;
    }
    d->state = DELIVERY_ATTEMPTING;
    sending_begin(d->pipeline->sendings, &d->sending);
    d->attempt_started = now;
    d->has_left = false;
    trace_attempt(d, message.alert_count);
    message.span = d->step;
    d->attempt = d->integration->ops->start(d->integration, &message, on_attempted, d);
}

// Whoever takes over waits for this answer, so it gets no more time than it needs.
bool delivery_retire(struct delivery *d)
{
    struct env *env = d->pipeline->opt.env;
    if (!d->attempt && !d->write)
        return false;
    d->is_retired = true;
    d->deadline = env_mono(env);
    d->answer_by = MIN(d->answer_by, add_saturated(d->attempt_started, answer_time(d)));
    if (d->attempt)
        env_timer_set(env, &d->deadline_timer, d->answer_by);
    return true;
}
