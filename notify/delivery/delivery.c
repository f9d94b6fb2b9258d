// SPDX-License-Identifier: Apache-2.0
// The lifecycle of a delivery, and the changes of its state.
#include "base/core/errors/invariant.h"
#include "base/core/memory/alloc.h"
#include "notify/delivery/delivery_internal.h"
#include "notify/delivery/throttle.h"
#include "notify/ledger/ledger_log.h"

#define NEW_FIRING_ROLES (ROLE_BIT(ROLE_NEW_FIRING) | ROLE_BIT(ROLE_LATE_FIRING))
#define FIRING_ROLES     (NEW_FIRING_ROLES | ROLE_BIT(ROLE_FIRING))

// ---- states ------------------------------------------------------------------------------------

static bool may_have_slot(enum delivery_state state)
{
    return state >= AWAIT_MEMORY && state != LOGGING;
}

static void clear_attempt(struct delivery *d)
{
    struct delivery_attempt *a = &d->attempt;
    assert(!a->request);
    delivery_memory_release(d);
    if (!a->alerts.items)
        return;
    d->opt.group->release(d->opt.group, &a->alerts);
    labels_unref(a->route_labels);
    arena_done(&a->mem);
    *a = (struct delivery_attempt){0};
}

void delivery_enter(struct delivery *d, enum delivery_state state, mono_ns until)
{
    assert((state == LOGGING) == (d->write != NULL));
    // A draining delivery must not go back to waiting. It would then mute alerts with the inhibitor
    // of the old configuration, which has been freed.
    assert(state >= CONNECTING || !d->is_draining);
    bool is_sender = d->opt.record->sender == d;
    // A violation causes at most a duplicate notification.
    invariant(state < AWAIT_RETRY || is_sender);
    if (!invariant(state >= AWAIT_RETRY || (!is_sender && d->claim.state == CLAIM_RELEASED)))
        delivery_stop_being_sender(d);
    if (state_is_waiting(state) || state == LOGGING)
        clear_attempt(d);
    if (!may_have_slot(state))
        slot_release(&d->opt.pipeline->slots, &d->slot);
    d->state = state;
    until = state < CONNECTING && !state_is_queued(state) ? MIN(until, d->opt.deadline) : until;
    if (until == MONO_NEVER)
        env_timer_cancel(delivery_env(d), &d->timer);
    else
        env_timer_set(delivery_env(d), &d->timer, until);
}

void delivery_wake(void *delivery)
{
    struct delivery *d = delivery;
    if (invariant(state_is_waiting(d->state)))
        delivery_enter(d, d->state, env_mono(delivery_env(d)));
}

void delivery_stop_being_sender(struct delivery *d)
{
    struct ledger_record *r = d->opt.record;
    claim_end(&d->claim);
    if (r->sender != d)
        return;
    r->sender = NULL;
    ledger_intent_end(r);
    list_each (node, &r->deliveries) {
        struct delivery *other = list_item(node, struct delivery, in_record);
        if (other != d && other->state == AWAIT_EARLIER)
            delivery_wake(other);
    }
}

// ---- lifecycle ----------------------------------------------------------------------------------

// Returns whether a delivery of this group will still be trying at the next flush.
static bool is_under_way(const struct delivery_options *opt, bool is_catch_up)
{
    mono_ns next_flush =
        add_saturated(env_mono(opt->pipeline->opt.env), opt->group->group_interval);
    list_each (node, &opt->record->deliveries) {
        const struct delivery *d = list_item(node, struct delivery, in_record);
        bool has_all_its_time = state_is_queued(d->state) && d->retries.count == 0;
        if (d->opt.group == opt->group && (has_all_its_time || d->opt.deadline > next_flush) &&
            (is_catch_up || !d->scope.is_catch_up) && delivery_is_due(d))
            return true;
    }
    return false;
}

// Returns whether an upstream Alertmanager in the cluster may still contradict the last
// notification. Such a peer reads its alerts before its position wait, so it may send a state that
// is older than that notification.
static bool may_be_contradicted(const struct delivery_options *opt)
{
    dur_ns window = pipeline_stale_send_window(opt->pipeline);
    return window > 0 && sub_saturated(opt->tick, opt->record->last.sent_at) < window;
}

static void interrupt_catch_up(struct delivery *sender)
{
    if (sender && sender->scope.is_catch_up && state_is_waiting(sender->state))
        delivery_wake(sender); // it is no longer due
}

static struct delivery *delivery_new(const struct delivery_options *opt,
                                     const struct notify_alerts *alerts)
{
    struct delivery *d = mem_new(struct delivery);
    d->opt = *opt;
    d->destination = throttle_destination(opt->integration, opt->group, alerts);
    d->slot = (struct slot){
        .owner = d, .destination = d->destination, .flow_key = delivery_flow_key(opt, alerts)};
    d->memory.alert_count = alerts->total;
    d->waiter = (struct waiter){.on_done = delivery_wake, .owner = d};
    d->claim = (struct claim){.all = opt->pipeline->opt.claims,
                              .key = notify_log_key_id(&opt->record->key),
                              .waiter = d->waiter};
    timer_init(&d->timer, delivery_on_timer, d);
    list_append(&opt->pipeline->deliveries, &d->in_pipeline);
    list_append(&opt->record->deliveries, &d->in_record);
    opt->record->refs++;
    return d;
}

struct delivery *delivery_start(const struct delivery_options *opt, struct notify_alerts *alerts)
{
    const struct plan_input in = delivery_plan_input(opt);
    struct plan plan = delivery_make_plan(opt, &in, alerts);
    delivery_report_plan(opt, &plan, alerts);
    // After an edit of the route, the record may be under the former group key. If a notification
    // is due, such a record gets no amendment in the log. Peers would conclude from the amendment
    // that the incident under the former key is closed, and would also notify under the new key.
    if (plan.reason == NOTIFY_NONE || str_eq(opt->record->key.group_key, opt->group->group_key))
        ledger_log_amendment(opt->record, opt->group);
    delivery_lend_urgency(opt, &plan, alerts);
    bool is_idle = plan.reason == NOTIFY_NONE && !may_be_contradicted(opt);
    if (is_idle ? !delivery_catch_up_is_owed(opt, alerts) || is_under_way(opt, true)
                : plan.reason != NOTIFY_NONE && !plan.has_changed && is_under_way(opt, false))
        return NULL;
    struct delivery *d = delivery_new(opt, alerts);
    if (pipeline_stale_send_window(opt->pipeline) > 0)
        delivery_set_scope(d, alerts, FIRING_ROLES,
                           ROLE_BIT(ROLE_NEW_RESOLVED) | ROLE_BIT(ROLE_RESENT) |
                               ROLE_BIT(ROLE_OMITTED));
    else
        delivery_set_scope(d, alerts, NEW_FIRING_ROLES, ROLE_BIT(ROLE_NEW_RESOLVED));
    d->scope.is_repeat = plan_is_repeat_due(&in);
    d->scope.remind_at = plan.remind_at;
    d->slot.urgency = delivery_urgency(&plan, opt->record);
    if (is_idle)
        delivery_catch_up_begin(d);
    else
        interrupt_catch_up(opt->record->sender);
    delivery_begin_waits(d);
    return d;
}

bool delivery_has_request(const struct ledger_record *r)
{
    return r->sender && r->sender->state >= CONNECTING;
}

mono_ns delivery_retry_at(const struct ledger_record *r)
{
    const struct delivery *d = r->sender;
    if (!d)
        return MONO_NEVER;
    if (d->state != AWAIT_RETRY) // an attempt is queued or under way, and may end at any moment
        return TIME_MIN;
    return MIN(d->retries.next_at, d->opt.deadline);
}

bool delivery_may_overtake(const struct ledger_record *r, const struct ledger_episode *e)
{
    return r->sender && r->sender->attempt.request &&
           (r->sender->attempt.plan.made_at < e->at || e->state == EPISODE_UNSENT);
}

void delivery_move_record(struct ledger_record *to, struct ledger_record *from)
{
    if (!invariant(!to->sender || !from->sender))
        return;
    if (from->sender) {
        to->sender = take(&from->sender);
        to->has_intent = from->has_intent;
        from->has_intent = false;
    }
    for (struct list *node; (node = list_take_first(&from->deliveries)) != NULL;) {
        struct delivery *d = list_item(node, struct delivery, in_record);
        d->opt.record = to;
        if (d->state < CONNECTING) {
            claim_end(&d->claim);
            d->claim.key = notify_log_key_id(&to->key);
        }
        if (d->state == AWAIT_PEER_CLAIM)
            delivery_wake(d);
        list_append(&to->deliveries, node);
        to->refs++;
        from->refs--;
    }
    ledger_move(to, from);
}

void delivery_cancel(struct delivery *d)
{
    if (!d)
        return;
    delivery_attempt_cancel(d);
    clear_attempt(d);
    slot_release(&d->opt.pipeline->slots, &d->slot);
    delivery_stop_being_sender(d);
    env_timer_cancel(delivery_env(d), &d->timer);
    list_remove(&d->waiter.node);
    list_remove(&d->in_pipeline);
    list_remove(&d->in_record);
    d->opt.record->refs--;
    span_end(d->report.step);
    span_end(d->report.retries);
    mem_free(d->scope.firing);
    mem_free(d->retries.error);
    mem_free(d);
}

void delivery_end(struct delivery *d, const struct err *err)
{
    struct delivery_options opt = d->opt;
    delivery_cancel(d);
    opt.on_done(opt.owner, err);
}

void delivery_fail(struct delivery *d, const char *how)
{
    const struct integration *in = d->opt.integration;
    str why = d->retries.error ? str_c(d->retries.error) : S("context deadline exceeded");
    struct err err = ERR_INIT;
    err_set(&err, ERR_INVALID, "%.*s/%.*s[%u]: notify retry canceled %safter %u attempts: %.*s",
            STR(in->receiver), STR(in->ops->name), in->idx, how, d->retries.count, STR(why));
    span_fail(d->report.retries, why);
    delivery_report_failure(d);
    delivery_end(d, &err);
}
