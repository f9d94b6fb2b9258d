// SPDX-License-Identifier: Apache-2.0
// Reports a delivery's progress: metrics, spans, log lines, decisions and receiver failures.
#include "base/core/containers/hash.h"
#include "base/model/builtin_alert.h"
#include "notify/delivery/delivery_internal.h"

// The counters are looked up each time, since a reload may replace them.
static struct notify_counters *counters_of(const struct delivery_options *opt)
{
    const struct pipeline_options *p = &opt->pipeline->opt;
    return p->counters(p->counters_owner, opt->integration);
}

static void record_decision(const struct delivery_options *opt, struct decision what,
                            const struct err *why)
{
    struct notify_log_key key = notify_log_key_of(opt->group, opt->integration);
    what.since = opt->tick;
    decisions_record(opt->pipeline->opt.decisions, &key, opt->group->group_labels, &what, why);
}

// A site's default receiver may be a placeholder that only built-in alerts reach. Their failure
// must raise no further alert, and must not keep the alert about a real failure firing.
static bool has_only_builtin_alerts(const struct notify_alerts *alerts)
{
    for (size_t i = 0; i < alerts->count; i++) {
        if (!builtin_alert_matches(alerts->items[i].labels))
            return false;
    }
    return alerts->count > 0;
}

// ---- before a request --------------------------------------------------------------------------

struct plan delivery_make_plan(const struct delivery_options *opt, const struct plan_input *in,
                               struct notify_alerts *alerts)
{
    struct plan plan = plan_make(in, alerts);
    if (plan.given_up && !builtin_alert_matches(plan.given_up))
        receiver_failures_given_up(opt->pipeline->opt.failures, opt->integration,
                                   labels_value(plan.given_up, S("alertname"), NULL));
    return plan;
}

void delivery_report_plan(const struct delivery_options *opt, const struct plan *plan,
                          const struct notify_alerts *alerts)
{
    const struct span *parent = alerts->count > 0 ? opt->span : NULL;
    struct span *s = pipeline_span(parent, "notify.DedupStage.Exec", alerts->count);
    span_set_text(s, "alerting.group.key", opt->group->group_key);
    span_set_text(s, "alerting.notify.reason",
                  notify_reason_str(notify_reason_as_upstream(plan->reason)));
    span_end(s);
    if (plan->reason != NOTIFY_NONE)
        return;
    delivery_report_nothing_due(opt, plan, alerts);
    receiver_failures_no_longer_owed(opt->pipeline->opt.failures, opt->integration,
                                     opt->group->group_key);
}

void delivery_report_nothing_due(const struct delivery_options *opt, const struct plan *plan,
                                 const struct notify_alerts *alerts)
{
    struct ledger_record *r = opt->record;
    ledger_end_failure(r);
    if (opt->group->put_fallback_reason && r->last.version == 0)
        return; // a fallback that was never needed has nothing to explain
    struct decision what = {.kind = DECISION_NOTHING_NEW,
                            .notified_at = r->last.sent_at ? r->last.sent_at : TIME_UNSET,
                            .acknowledged = plan->acknowledged_count};
    memcpy(what.muted, alerts->muted_by, sizeof(what.muted));
    if (alerts->count == 0 && alerts->muted_count > 0) {
        what.kind = DECISION_MUTED;
    } else if (r->is_log_stale && plan->counts[ROLE_UNWANTED] > 0 && plan_firing_count(plan) == 0) {
        what.kind = DECISION_END_UNWANTED;
        what.reason = NOTIFY_ALL_RESOLVED;
        counters_of(opt)->notifications++; // upstream counts it, although nothing is sent
    }
    record_decision(opt, what, NULL);
}

void delivery_report_wait(const struct delivery *d)
{
    struct decision what = {0};
    if (d->state == AWAIT_CLUSTER)
        what.kind = DECISION_WAITS_FOR_CLUSTER;
    else if (d->state == AWAIT_POSITION && d->position.position > 0)
        what = (struct decision){.kind = DECISION_WAITS_FOR_TURN, .turn = d->position.position};
    else if (d->state == AWAIT_EARLIER && d->opt.record->sender->state >= CONNECTING)
        what.kind = DECISION_WAITS_FOR_RESPONSE;
    else if (d->state == AWAIT_PEER_CLAIM)
        what.kind = DECISION_WAITS_FOR_MEMBER;
    else if (d->state == AWAIT_SLOT && !d->retries.error && slot_is_gated(&d->slot))
        what.kind = DECISION_WAITS_FOR_LIMIT;
    else
        return;
    record_decision(&d->opt, what, NULL);
}

// ---- requests ----------------------------------------------------------------------------------

void delivery_report_shortened(const struct delivery *d, size_t alert_count, size_t kept, str why)
{
    const struct integration *in = d->opt.integration;
    log_warn(&delivery_env(d)->log, "Shortening a notification that is too large",
             LOG_STR("receiver", in->receiver), LOG_STR("integration", in->ops->name),
             LOG_STR("aggrGroup", d->opt.group->group_key), LOG_INT("numAlerts", alert_count),
             LOG_INT("kept", kept), LOG_STR("reason", why));
}

void delivery_report_attempt(struct delivery *d)
{
    struct delivery_report *report = &d->report;
    const struct integration *in = d->opt.integration;
    size_t alert_count = d->attempt.alert_count;
    if (!report->is_counted) {
        report->is_counted = true;
        counters_of(&d->opt)->notifications++;
        report->retries = pipeline_span(d->opt.span, "notify.RetryStage.Exec", alert_count);
        span_set_text(report->retries, "alerting.group.name", in->receiver);
        span_set_text(report->retries, "alerting.integration.name", in->ops->name);
    }
    report->step = span_child(report->retries, SPAN_CLIENT, "notify.Integration.Notify");
    span_set_text(report->step, "alerting.notify.integration.name", in->ops->name);
    span_set_int(report->step, "alerting.alerts.count", alert_count);
}

static bool is_reduced(const struct delivery *d)
{
    return d->retries.reductions > 0 && d->retries.form != FORM_WHOLE;
}

static void log_result(const struct delivery *d, const struct notify_result *result, dur_ns took)
{
    const struct integration *in = d->opt.integration;
    defer(buf_done) struct buf name = {0};
    buf_printf(&name, "%.*s[%u]", STR(in->ops->name), in->idx);
    struct log log = log_with(&delivery_env(d)->log, LOG_STR("receiver", in->receiver));
    log = log_with(&log, LOG_STR("integration", buf_str(&name)));
    log = log_with(&log, LOG_STR("aggrGroup", d->opt.group->group_key));
    uint32_t attempts = d->retries.count;
    if (result->is_delivered && is_reduced(d))
        log_warn(&log, "The receiver rejected a notification and accepted a reduced one",
                 LOG_INT("numAlerts", d->attempt.alert_count),
                 LOG_C("text", d->retries.form == FORM_MINIMAL ? "fallback" : "template"),
                 LOG_C("err", d->retries.error));
    if (result->is_delivered)
        log_write(&log, attempts > 1 ? LOG_INFO : LOG_DEBUG, LOG_WHERE, S("Notify success"),
                  LOG_ATTRS(LOG_INT("attempts", attempts), LOG_DUR("duration", took),
                            LOG_INT("numAlerts", d->attempt.alert_count)));
    else
        log_write(&log,
                  receiver_failures_find(d->opt.pipeline->opt.failures, in) ? LOG_DEBUG : LOG_WARN,
                  LOG_WHERE,
                  result->may_retry ? S("Notify attempt failed, will retry later")
                                    : S("Notify attempt failed"),
                  LOG_ATTRS(LOG_INT("attempts", attempts), LOG_ERR(&result->err)));
}

static struct decision decision_of(const struct delivery *d, enum decision_kind kind)
{
    const struct plan *plan = &d->attempt.plan;
    struct decision what = {.kind = kind,
                            .reason = plan->reason,
                            .firing = (uint32_t)plan_firing_count(plan),
                            .resolved = (uint32_t)plan_resolved_count(plan),
                            .attempts = d->retries.count,
                            .listed = (uint32_t)d->attempt.alert_count};
    memcpy(what.muted, d->attempt.alerts.muted_by, sizeof(what.muted));
    return what;
}

static void report_delivered(struct delivery *d)
{
    const struct delivery_options *opt = &d->opt;
    const struct notify_alerts *alerts = &d->attempt.alerts;
    struct decision what = decision_of(d, DECISION_NOTIFIED);
    ledger_end_failure(opt->record);
    receiver_failures_delivered(opt->pipeline->opt.failures, opt->integration,
                                opt->group->group_key);
    record_decision(opt, what, NULL);
    span_end(d->report.retries);
    struct span *s = pipeline_span(opt->span, "notify.SetNotifiesStage.Exec", alerts->count);
    span_set_text(s, "alerting.group.key", opt->group->group_key);
    span_set_int(s, "alerting.alerts.firing.count", what.firing);
    span_set_int(s, "alerting.alerts.resolved.count", alerts->count - what.firing);
    d->report = (struct delivery_report){.step = s};
}

static struct attempt_report report_of(const struct delivery *d, const struct notify_result *result)
{
    const struct ledger_record *r = d->opt.record;
    return (struct attempt_report){
        .group = d->opt.group,
        .integration = d->opt.integration,
        .alerts = &d->attempt.alerts,
        .reason = d->attempt.plan.reason,
        .key = d->attempt.key,
        .notification_id = hash_mix(notify_log_key_id(&r->key),
                                    (uint64_t)(r->last.version ^ d->attempt.plan.missed_since)),
        .number = d->retries.count,
        .began_at = d->attempt.plan.made_at,
        .result = result,
    };
}

static void report_outcome(const struct delivery *d, const struct notify_result *result)
{
    const struct delivery_observer *o = &d->opt.pipeline->opt.observer;
    // The failures of its reduced forms would count one failed notification several times.
    if (!o->on_attempt || (!result->is_delivered && is_reduced(d)))
        return;
    const struct attempt_report report = report_of(d, result);
    o->on_attempt(o->owner, &report);
}

static void report_failed(const struct delivery *d, const struct err *why)
{
    const struct delivery_options *opt = &d->opt;
    ledger_note_failure(opt->record, d->attempt.plan.made_at);
    if (d->is_draining) // after a reload, the new configuration reports its own attempt
        return;

    struct decision what = decision_of(d, DECISION_FAILED);
    what.failing_since = opt->record->failing_since;
    if (!has_only_builtin_alerts(&d->attempt.alerts)) {
        struct receiver_failures *failures = opt->pipeline->opt.failures;
        receiver_failures_attempt_failed(failures, opt->integration, opt->group->group_key,
                                         d->attempt.plan.made_at, why);
        receiver_failures_group_failing_since(failures, opt->integration, what.failing_since);
    }
    record_decision(opt, what, why);
}

void delivery_report_result(struct delivery *d, const struct notify_result *result)
{
    struct notify_counters *c = counters_of(&d->opt);
    dur_ns took = env_mono(delivery_env(d)) - d->attempt.started_at;
    c->requests++;
    c->requests_failed += !result->is_delivered;
    if (c->on_latency)
        c->on_latency(c->owner, dur_to_seconds(took));
    span_set_bool(d->report.step, "alerting.notify.error.recoverable", result->may_retry);
    span_fail(d->report.step, err_str(&result->err));
    span_end(take(&d->report.step));
    log_result(d, result, took);
    report_outcome(d, result);
    if (result->is_delivered)
        report_delivered(d);
    else
        report_failed(d, &result->err);
}

static bool is_hanging(const struct delivery *d, mono_ns now)
{
    if (!d->attempt.request || now - d->attempt.started_at < DELIVERY_HANGS_AFTER)
        return false;
    // Another peer may have delivered the notification meanwhile, even with an earlier request.
    return d->opt.record->last.version == d->attempt.plan.follows;
}

void delivery_visit_hanging(const struct pipeline *p, hanging_request_fn *visit, void *owner)
{
    mono_ns now = env_mono(p->opt.env);
    list_each (node, &p->deliveries) {
        const struct delivery *d = list_item(node, const struct delivery, in_pipeline);
        if (!is_hanging(d, now))
            continue;
        time_ns began_at = d->attempt.plan.made_at;
        visit(owner, &(struct hanging_request){
                         .group_key = d->opt.group->group_key,
                         .integration = d->opt.integration,
                         .failing_since = d->opt.record->failing_since ?: began_at,
                         .hangs_from = add_saturated(began_at, DELIVERY_HANGS_AFTER),
                     });
    }
}

void delivery_report_cut_off(const struct delivery *d)
{
    const struct delivery_observer *o = &d->opt.pipeline->opt.observer;
    if (is_hanging(d, env_mono(delivery_env(d))))
        ledger_note_failure(d->opt.record, d->attempt.plan.made_at);
    if (!o->on_cut_off || d->state != SENDING)
        return;
    struct notify_result result = {.may_retry = true, .has_no_response = true, .err = ERR_INIT};
    err_set(&result.err, ERR_CANCELED, "the request was cut off by a shutdown or a reload");
    const struct attempt_report report = report_of(d, &result);
    o->on_cut_off(o->owner, &report);
}

void delivery_report_failure(struct delivery *d)
{
    if (d->report.is_counted)
        counters_of(&d->opt)->failed[d->retries.error ? d->retries.failure : FAILURE_DEADLINE]++;
    d->report.is_counted = false;
    span_end(take(&d->report.retries));
}
